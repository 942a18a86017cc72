#include "graders/lsm/damage.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/match.h"
#include "common/base/strings.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "lsm/db.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm::grading {
namespace {

FileName NameOf(const std::string& path) {
  return ParseFileName(std::string_view(path).substr(kDirectory.size() + 1)).value_or(FileName());
}

// DamagedDatabase collects what a damaged database returns.
//
// Thread-safety: none.
class DamagedDatabase {
 public:
  DamagedDatabase(const Files& files, const Setup& setup)
      : files_(files), options_(OptionsOf(setup)), keys_(KeysOf(setup)) {
    options_.file_system = &disk_;
    options_.background = &background_;
    disk_.CreateDirectories(kDirectory).IgnoreError();
    for (const auto& [path, content] : files) {
      if (path.starts_with(kDirectory + '/')) (*disk_.Create(path))->Append(content).IgnoreError();
    }
  }

  // Opens, reads and compacts the database. Describes the engine's first mistake, or returns "".
  std::string Use() {
    for (int start = 0; start < 2; ++start) {
      const auto db = DB::Open(options_, kDirectory);
      if (!db.ok()) {
        Allow(db.status());
        if (absl::IsDataLoss(db.status()) && start == 0) CheckFilesAreUnchanged();
        break;
      }
      ReadAll(**db);
      for (ColumnFamilyId id = 0; id < kColumnFamilies && start == 0; ++id) {
        Allow((*db)->Compact(id, {}));
      }
      ReadAll(**db);
    }
    return wrong_;
  }

  // Returns the values that were read.
  const Reading& reading() const { return reading_; }

 private:
  void Fail(std::string what) {
    if (wrong_.empty()) wrong_ = std::move(what);
  }

  // Fails if `status` is an error that names no file.
  void Allow(const absl::Status& status) {
    if (status.ok() || absl::StrContains(status.message(), kDirectory + "/")) return;
    Fail(Concat("an error that names no file: ", status.ToString()));
  }

  // Fails if an earlier call has returned another value for this key.
  void Note(ColumnFamilyId id, std::string_view key, std::optional<std::string> value) {
    const auto [it, is_new] = reading_.try_emplace({id, std::string(key)}, value);
    if (!is_new && it->second != value) {
      Fail(Concat("the value of ", ShowKey(key), " in column family ", id, " was ",
                  ShowValue(it->second), " and is now ", ShowValue(value)));
    }
  }

  void ReadAll(DB& db) {
    for (ColumnFamilyId id = 0; id < kColumnFamilies; ++id) {
      const auto it = db.NewIterator({}, id);
      for (it->SeekToFirst(); it->Valid(); it->Next())
        Note(id, it->key(), std::string(it->value()));
      Allow(it->status());
      // An error ends the forward scan. The backward scan returns the entries after the damage.
      for (it->SeekToLast(); it->Valid(); it->Prev()) Note(id, it->key(), std::string(it->value()));
      Allow(it->status());
      for (const std::string& key : keys_) {
        auto value = db.Get({}, id, key);
        Allow(value.status());
        if (value.ok()) Note(id, key, *std::move(value));
      }
    }
  }

  void CheckFilesAreUnchanged() {
    for (const auto& [path, content] : disk_.contents()) {
      const auto before = files_.find(path);
      const bool same = before != files_.end() && before->second == content;
      if (!same && path != LockPath(kDirectory)) Fail(Concat("Open() failed, but changed ", path));
    }
  }

  const Files& files_;
  Options options_;
  const Keys keys_;
  sim::SimFileSystem disk_;
  sim::SimClock clock_;
  sim::SimExecutor background_{clock_};
  Reading reading_;
  std::string wrong_;
};

// Damages the file `path`, and returns a description.
std::string DamageFile(const Damage& damage, const std::string& path, const std::string& other,
                       Files* files) {
  std::string& content = files->at(path);
  const uint64_t bit = damage.place % (content.size() * 8);
  switch (damage.kind) {
    case Damage::Kind::kFlipBit:
      content[bit / 8] = static_cast<char>(content[bit / 8] ^ (1 << bit % 8));
      return Concat("has a flipped bit ", bit % 8, " at offset ", bit / 8);
    case Damage::Kind::kCut:
      content.resize(bit / 8);
      return Concat("was cut to ", bit / 8, " bytes");
    case Damage::Kind::kRemove:
      files->erase(path);
      return "was removed";
    case Damage::Kind::kReplace:
      content = files->at(other);
      return Concat("was replaced by ", other);
  }
  return "";
}

}  // namespace

std::vector<std::string> Targets(const Files& files) {
  std::vector<std::string> paths;
  for (const auto& [path, content] : files) {
    if (path.starts_with(kDirectory + '/') && !content.empty()) paths.push_back(path);
  }
  std::stable_sort(paths.begin(), paths.end(), [](const std::string& a, const std::string& b) {
    const auto log_number = [](const FileName& name) {
      return name.type == FileType::kLog ? name.number : 0;
    };
    return log_number(NameOf(a)) < log_number(NameOf(b));
  });
  return paths;
}

std::string CheckDamage(const Damage& damage, Files files, const Setup& setup, const Model& model) {
  const std::vector<std::string> targets = Targets(files);
  if (targets.empty()) return "";
  const std::string& path = targets[damage.file % targets.size()];
  const std::string& other = targets[damage.place % targets.size()];
  const std::string what = DamageFile(damage, path, other, &files);
  // A cut can remove the end of the newest log or of the manifest without a trace. After other
  // damage, later records or the manifest show that data is missing.
  const bool is_newest_log = path == targets.back() && NameOf(path).type == FileType::kLog;
  const bool is_manifest = NameOf(path).type == FileType::kManifest;
  const bool tail_is_lost = (is_newest_log || is_manifest) && damage.kind == Damage::Kind::kCut;

  DamagedDatabase database(files, setup);
  std::string wrong = database.Use();
  if (wrong.empty()) wrong = model.CheckDamaged(database.reading(), tail_is_lost).value_or("");
  return wrong.empty() ? "" : Concat("after damage (", path, ' ', what, "): ", wrong);
}

}  // namespace tinykv::lsm::grading
