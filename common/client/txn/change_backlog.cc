#include "common/client/txn/change_backlog.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <string>

#include "common/base/status.h"
#include "common/env/file_system.h"

namespace tinykv {
namespace {

constexpr size_t kBacklogRunsMax = 1 << 16;

// The result is more than the change needs in the file.
size_t BytesOf(const Change& change) {
  return sizeof(change) + change.key.size() + (change.value ? change.value->size() : 0);
}

}  // namespace

void ChangeBacklog::Add(Change change) {
  if (change.timestamp > until_) return;
  memory_bytes_ += BytesOf(change);
  commits_[change.timestamp].push_back(std::move(change));
  const auto is_full = [this] { return memory_bytes_ > memory_bytes_max_ && commits_.size() > 1; };
  if (is_full() && file_bytes_left_ > 0) WriteRun();
  while (is_full()) {
    const auto last = commits_.extract(std::prev(commits_.end()));
    for (const Change& dropped : last.mapped()) memory_bytes_ -= BytesOf(dropped);
    until_ = last.key() - 1;
  }
}

absl::StatusOr<std::vector<Change>> ChangeBacklog::Take() {
  std::vector<Change> changes;
  for (size_t bytes = 0; taken_until() < until_ && (bytes == 0 || bytes < memory_bytes_max_);) {
    const uint64_t timestamp = taken_until() + 1;
    const size_t first = changes.size();
    while (!heads_.empty() && heads_.begin()->second.timestamp == timestamp) {
      TKV_ASSIGN_OR_RETURN(Change change, ReadHead());
      changes.push_back(std::move(change));
    }
    if (const auto commit = commits_.extract(timestamp)) {
      std::ranges::move(commit.mapped(), std::back_inserter(changes));
    }
    for (size_t i = first; i < changes.size(); ++i) bytes += BytesOf(changes[i]);
  }
  return changes;
}

uint64_t ChangeBacklog::taken_until() const {
  uint64_t taken = until_;
  if (!commits_.empty()) taken = std::min(taken, commits_.begin()->first - 1);
  if (!heads_.empty()) taken = std::min(taken, heads_.begin()->second.timestamp - 1);
  return taken;
}

void ChangeBacklog::OpenFile() {
  const char* const chosen = std::getenv("TMPDIR");
  const std::string folder = chosen == nullptr || *chosen == 0 ? "/tmp" : chosen;
  // Unlike a FileSystem, this creates a file that other users cannot open.
  std::string path = JoinPath(folder, "tinykv-changes-XXXXXX");
  if (const int descriptor = mkostemp(path.data(), O_CLOEXEC); descriptor >= 0) {
    if (unlink(path.c_str()) == 0) file_.reset(fdopen(descriptor, "w"));
    if (file_ == nullptr) close(descriptor);
  }
  const uint64_t free_bytes = file_ == nullptr ? 0 : FreeBytes(folder).value_or(0);
  file_bytes_left_ = std::min(file_bytes_left_, free_bytes / 2);
}

void ChangeBacklog::WriteRun() {
  if (file_ == nullptr) OpenFile();
  const uint64_t bytes_left = std::exchange(file_bytes_left_, 0);
  if (memory_bytes_ > bytes_left || heads_.size() == kBacklogRunsMax) return;
  const uint64_t start = file_bytes_;
  const auto write = [this](const void* data, size_t size) {
    file_bytes_ += std::fwrite(data, 1, size, file_.get());
  };
  const auto header_of = [](const Change& change) {
    return Header{change.timestamp, change.key.size(), change.value ? change.value->size() : 0,
                  change.value ? 1U : 0U};
  };
  for (const auto& [timestamp, changes] : commits_) {
    for (const Change& change : changes) {
      const Header header = header_of(change);
      write(&header, sizeof(header));
      write(change.key.data(), change.key.size());
      if (change.value) write(change.value->data(), change.value->size());
    }
  }
  const Header end;
  write(&end, sizeof(end));
  if (std::fflush(file_.get()) != 0 || std::ferror(file_.get()) != 0) return;
  const Header first = header_of(commits_.begin()->second.front());
  heads_[{first.timestamp, start + sizeof(Header)}] = first;
  file_bytes_left_ = bytes_left - (file_bytes_ - start);
  commits_.clear();
  memory_bytes_ = 0;
}

absl::StatusOr<Change> ChangeBacklog::ReadHead() {
  const auto head = heads_.extract(heads_.begin());
  const uint64_t offset = head.key().second;
  const Header& header = head.mapped();
  std::string bytes(header.key_bytes + header.value_bytes + sizeof(Header), '\0');
  if (pread(fileno(file_.get()), bytes.data(), bytes.size(), static_cast<off_t>(offset)) !=
      std::ssize(bytes)) {
    return DataLoss("cannot read the temporary file of a change stream in TMPDIR");
  }
  Header next;
  std::memcpy(&next, bytes.data() + bytes.size() - sizeof(next), sizeof(next));
  heads_[{next.timestamp, offset + bytes.size()}] = next;
  Change change = {.timestamp = header.timestamp, .key = bytes.substr(0, header.key_bytes)};
  if (header.has_value != 0) change.value = bytes.substr(header.key_bytes, header.value_bytes);
  return change;
}

}  // namespace tinykv
