// PairFile reads the keys and values in a file for `load`. docs/reference/files.md has the formats.
//
// If a file has two readings that give different data, the error names the line, and the option
// that decides.
//
// Thread-safety: none.
#pragma once

#include <functional>

#include "clients/ctl/arguments.h"
#include "clients/ctl/key_access.h"
#include "clients/ctl/load/text_file.h"

namespace tinykv::ctl {

// A PairReader reads all pairs of a file that was just rewound.
using PairReader = std::function<absl::Status(KeyAccess::PairSink)>;

// Find out how to read `text`. The first two arguments must outlive the result. `notes` learns
// which rows and columns are left out. Errors: kInvalidArgument.
absl::StatusOr<PairReader> OpenTable(TextFile& text, const FileOptions& options,
                                     std::ostream& notes);
absl::StatusOr<PairReader> OpenJson(TextFile& text, const FileOptions& options);

// Returns whether two titles of columns are equal, apart from case and surrounding blanks.
bool IsSameTitle(const std::string& a, const std::string& b);

class PairFile {
 public:
  // Both streams must outlive this object. `name` is for messages.
  PairFile(std::istream& in, std::string name, FileOptions options, std::ostream& notes)
      : text_(in, std::move(name)), options_(std::move(options)), notes_(notes) {}

  // Finds the format. Errors: kInvalidArgument, with the line and the cause.
  absl::Status Open();
  // Calls `sink` with each pair. It may be called again, unless `is_last`. Errors: as above.
  absl::Status Read(KeyAccess::PairSink sink, bool is_last = false);

  // Return the line of the current pair, and about how much of the file was read.
  uint64_t line() const { return text_.record_line(); }
  uint64_t bytes() const { return text_.bytes(); }

 private:
  TextFile text_;
  const FileOptions options_;
  std::ostream& notes_;
  PairReader read_;
};

}  // namespace tinykv::ctl
