#include "graders/fuzz/memory_files.h"

#include "common/base/status.h"

namespace tinykv::fuzz {
namespace {

// OpenFile keeps the content of a file, even if the file is removed.
class OpenFile final : public WritableFile, public RandomAccessFile {
 public:
  explicit OpenFile(std::shared_ptr<std::string> content) : content_(std::move(content)) {}

  absl::Status Append(std::string_view data) override {
    content_->append(data);
    return absl::OkStatus();
  }
  void MakeTemporary() override {}
  absl::Status Sync() override { return absl::OkStatus(); }
  absl::Status Close() override { return absl::OkStatus(); }

  absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size, char* buffer) const override {
    if (offset >= content_->size()) return std::string_view();
    return std::string_view(buffer, content_->copy(buffer, size, offset));
  }
  absl::StatusOr<uint64_t> Size() const override { return content_->size(); }

 private:
  const std::shared_ptr<std::string> content_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<WritableFile>> MemoryFiles::Create(const std::string& path) {
  Put(path, "");
  return std::make_unique<OpenFile>(files_[path]);
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> MemoryFiles::Open(const std::string& path) {
  TKV_ASSIGN_OR_RETURN(auto content, Find(path));
  return std::make_unique<OpenFile>(std::move(content));
}

absl::Status MemoryFiles::Rename(const std::string& from, const std::string& to) {
  const std::vector<std::string> children = *List(from);
  for (const std::string& name : children) {
    TKV_RETURN_IF_ERROR(Rename(JoinPath(from, name), JoinPath(to, name)));
  }
  if (!children.empty()) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(files_[to], Find(from));
  return Remove(from);
}

absl::Status MemoryFiles::Link(const std::string& from, const std::string& to) {
  TKV_ASSIGN_OR_RETURN(auto content, Find(from));
  if (files_.emplace(to, std::move(content)).second) return absl::OkStatus();
  return MakeStatus(absl::StatusCode::kAlreadyExists, to);
}

absl::Status MemoryFiles::Remove(const std::string& path) {
  return files_.erase(path) > 0 ? absl::OkStatus() : Find(path).status();
}

absl::Status MemoryFiles::Truncate(const std::string& path, uint64_t size) {
  TKV_ASSIGN_OR_RETURN(const auto content, Find(path));
  content->resize(size);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> MemoryFiles::List(const std::string& path) {
  const std::string folder = path + '/';
  std::vector<std::string> names;
  for (const auto& [name, content] : files_) {
    if (name.starts_with(folder)) names.push_back(name.substr(folder.size()));
  }
  return names;
}

absl::StatusOr<uint64_t> MemoryFiles::FileSize(const std::string& path) {
  TKV_ASSIGN_OR_RETURN(const auto content, Find(path));
  return content->size();
}

bool MemoryFiles::Exists(const std::string& path) {
  return files_.contains(path) || !List(path)->empty();
}

absl::StatusOr<std::shared_ptr<std::string>> MemoryFiles::Find(const std::string& path) const {
  const auto found = files_.find(path);
  if (found == files_.end()) return MakeStatus(absl::StatusCode::kNotFound, path);
  return found->second;
}

}  // namespace tinykv::fuzz
