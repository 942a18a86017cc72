// This header defines how tinykv-ctl writes bytes as text and reads them back. It applies to the
// command line, the output, and the files of load and dump.
//
// Escaped text is printable ASCII. "\\" is a backslash, and "\xNN" is the byte NN. Input may also
// contain \n, \r, \t, \0 and \". A line of a TSV file has an escaped key, a tab and an escaped
// value, so no byte of the data can look like the tab or the end of the line. Input may
// begin with a tuple, as in \("acme", 7).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/client/raw_client.h"

namespace tinykv::ctl {

// A request has at most 16 MiB, and an escape has four characters.
inline constexpr size_t kValueBytesMax = 16 << 20;
inline constexpr size_t kLineBytesMax = 4 * kValueBytesMax;

// TextForm says whether text is escaped or literal (--raw).
enum class TextForm { kEscaped, kLiteral };

// Returns the bytes that a command-line argument stands for. Errors: kInvalidArgument if it has an
// unknown or incomplete escape, or a malformed tuple.
absl::StatusOr<std::string> BytesOfText(std::string_view text, TextForm form);

// Returns bytes as escaped text in quotes, for a table. If the text has more than `columns_max`
// characters, "…" replaces its middle, because long keys often differ only at the end.
std::string ShortText(std::string_view bytes, size_t columns_max);

// Does the same for a key, but shows a tuple as such. A tuple may take more columns.
std::string ShortKey(std::string_view key, size_t columns_max);

// Does the inverse of BytesOfText().
std::string TextOfBytes(std::string_view bytes, TextForm form);

// Returns escaped text, in which visible characters of UTF-8 stay as they are.
std::string ReadableText(std::string_view bytes);

// Returns KEY, tab, VALUE and newline. The literal form is for people, and load may not read it.
std::string TsvLine(const KeyValue& pair, TextForm form = TextForm::kEscaped);

}  // namespace tinykv::ctl
