// Config binds the settings of a program to the fields of a plain struct.
//
//   Config config;
//   config.Add("listen", &settings.listen, "where to serve", CheckAddress);
//   config.AddSize("engine.memtable_bytes", &settings.memtable_bytes, {1 << 20, 1 << 30}, "…");
//
// A key is a name with dots. In a TOML file, the parts before the last one are tables
// (common/config/config_file.h). On the command line, the second key above is
// --engine.memtable-bytes (common/config/config_flags.h). The default of a key is the value of its
// field when the key is added.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"

namespace tinykv {

class Config {
 public:
  enum class Type { kText, kBool, kCount, kSize, kDuration };

  // Range includes both ends.
  template <typename T>
  struct Range {
    T min;
    T max;
  };

  // Returns OK, or an error whose message quotes `text` and says what is wrong with it.
  using Check = std::function<absl::Status(std::string_view text)>;

  struct Key {
    std::string name;
    Type type;
    std::string help;
    std::string default_text;  // in the format that `set` accepts
    // Sets the field. After an error, the field is unchanged. Errors: kInvalidArgument. The message
    // says what would be right, but does not name the key.
    std::function<absl::Status(std::string_view text)> set;
  };

  // Add a key. `field` must outlive the config. REQUIRES: `name` is not in use.
  void Add(std::string name, std::string* field, std::string help, Check check = {});
  void Add(std::string name, bool* field, std::string help);
  // Adds a plain number, such as 4096.
  void AddCount(std::string name, uint64_t* field, Range<uint64_t> range, std::string help);
  // Adds a number of bytes, such as 67108864 or "64MiB". Units: KiB, MiB, GiB.
  void AddSize(std::string name, uint64_t* field, Range<uint64_t> range, std::string help);
  // Adds a duration, such as "5s". ParseDuration() reads it.
  void AddDuration(std::string name, Duration* field, Range<Duration> range, std::string help);

  // Returns all keys in the order in which they were added.
  const std::vector<Key>& keys() const { return keys_; }

  // Returns the key with this name, or null. The pointer is valid until another key is added.
  const Key* Find(std::string_view name) const;

  // Returns whether the key has got a value, even if that is its default.
  bool WasSet(std::string_view name) const { return set_names_->contains(std::string(name)); }

 private:
  void AddKey(Key key);

  std::vector<Key> keys_;
  // The `set` functions of the keys share this, because they may be copied.
  std::shared_ptr<std::set<std::string>> set_names_ = std::make_shared<std::set<std::string>>();
};

// Returns a Check that accepts only the texts in `choices`.
Config::Check OneOf(std::vector<std::string> choices);

// Returns a text that suggests the most similar of `names`, or "" if none is similar. For "lisen",
// the text is '; did you mean "listen"?'.
std::string DidYouMean(std::string_view wrong, const std::vector<std::string>& names);

// Parses a time such as "500ms", "1.5h", "1h30m" or "7d", for all settings and flags. Only 0 needs
// no unit. Errors: kInvalidArgument, also if the time is not in `range`.
absl::StatusOr<Duration> ParseDuration(std::string_view text,
                                       Config::Range<Duration> range = {Duration::zero(),
                                                                        Duration::max()});

// Formats a number of bytes with the largest unit that gives a whole number: 67108864 becomes
// "64MiB", and 1000 becomes "1000".
std::string FormatSize(uint64_t bytes);
// Formats a duration in the same way, such as "5s".
std::string FormatDuration(Duration duration);

// Returns an error message if `path` is a URL such as s3://bucket, and "" otherwise. Every setting
// or option that names a file or a folder needs this check, or it would use a local folder "s3:".
std::string RefuseUrl(const std::string& path);

}  // namespace tinykv
