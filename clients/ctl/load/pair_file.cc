#include "clients/ctl/load/pair_file.h"

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace tinykv::ctl {
namespace {

bool LooksLikeJson(const std::string& head) {
  const auto text = absl::StripLeadingAsciiWhitespace(head);
  if (text.empty() || (text[0] != '{' && text[0] != '[')) return false;
  // The key of a dump may begin like JSON, but a tab follows it.
  const std::string line = head.substr(0, head.find_first_of("\r\n", head.size() - text.size()));
  if (absl::StrContains(line, '\t')) {
    return !line.ends_with('\t') && absl::StrContains(line, "\"key\"") &&
           nlohmann::json::accept(line);
  }
  const auto rest = absl::StripLeadingAsciiWhitespace(text.substr(1));
  return rest.find_first_of("\"{}[]") == 0;
}

}  // namespace

bool IsSameTitle(const std::string& a, const std::string& b) {
  return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(a), absl::StripAsciiWhitespace(b));
}

absl::Status PairFile::Open() {
  const std::string& format = options_.format;
  TKV_RETURN_IF_ERROR(text_.Open(options_.encoding, /*may_be_binary=*/format == "dump"));
  const bool is_json =
      format.empty() ? LooksLikeJson(text_.head()) : format == "json" || format == "scan";
  TKV_ASSIGN_OR_RETURN(read_,
                       is_json ? OpenJson(text_, options_) : OpenTable(text_, options_, notes_));
  return text_.status();
}

absl::Status PairFile::Read(KeyAccess::PairSink sink, bool is_last) {
  text_.Rewind(is_last);
  TKV_RETURN_IF_ERROR(read_([&](const KeyValue& pair) {
    if (pair.key.empty()) return text_.Error("the key is empty");
    if (pair.key.size() + pair.value.size() <= kValueBytesMax) return sink(pair);
    return text_.Error("the record is larger than the limit of a request, 16 MiB");
  }));
  return text_.status();
}

}  // namespace tinykv::ctl
