// This file reads JSON: objects with a key and a value, one after the other or in a list, and the
// output of `etcdctl get -w json`. Only one record is in memory at a time.
#include <iterator>
#include <optional>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "clients/ctl/load/pair_file.h"

namespace tinykv::ctl {
namespace {

// ByteIterator lets the parser read a TextFile. It equals the end when nothing is left.
struct ByteIterator : std::iterator_traits<std::istreambuf_iterator<char>> {
  explicit ByteIterator(TextFile& file) : text(&file) {}
  char operator*() const { return static_cast<char>(text->Peek()); }
  ByteIterator& operator++() {
    text->Skip();
    return *this;
  }
  bool operator==(const ByteIterator&) const { return text->Peek() == EOF; }

  TextFile* text;
};

// RecordFinder gets the parts of one JSON document, and passes on its records. A value that is no
// string becomes JSON without blanks, whose numbers keep their digits.
class RecordFinder final : public nlohmann::json::json_sax_t {
 public:
  // Source says what has become the pair. kStrings also stands for numbers.
  enum class Source { kStrings, kNested, kEtcd };
  using Sink = absl::FunctionRef<absl::Status(KeyValue& pair, Source source)>;

  RecordFinder(TextFile& text, const FileOptions& options, Sink sink)
      : text_(text), options_(options), sink_(sink) {}

  const absl::Status& status() const { return status_; }

  bool null() override { return depth_ == record_depth_ || Add("null"); }
  bool boolean(bool is_true) override {
    if (is_etcd_ && member_ == "more" && is_true)
      return Fail("etcd has more keys than this export; make it without --limit");
    return Add(is_true ? "true" : "false");
  }
  bool number_integer(int64_t number) override { return Add(std::to_string(number)); }
  bool number_unsigned(uint64_t number) override { return Add(std::to_string(number)); }
  bool number_float(double, const std::string& digits) override { return Add(digits); }
  bool binary(binary_t&) override { return false; }
  bool string(std::string& value) override {
    return Add(depth_ > record_depth_ ? nlohmann::json(value).dump() : value);
  }
  bool key(std::string& name) override {
    if (depth_ == 2 && member_ == "header" && name == "revision") has_etcd_header_ = true;
    if (depth_ > record_depth_) return Add(nlohmann::json(name).dump() + ':');
    member_ = name;

    target_ = IsSameTitle(name, options_.key_column)     ? &key_
              : IsSameTitle(name, options_.value_column) ? &value_
                                                         : nullptr;
    if (is_etcd_ && name == "lease" && !options_.drops_leases)
      return Fail("a key has a lease; --without ttl loads such keys, which then never expire");
    return target_ == nullptr || !target_->has_value() ||
           Fail("the object has ", Quote(name), " twice");
  }
  bool start_object(size_t) override {
    if (++depth_ > record_depth_) return Add("{");
    text_.BeginRecord();
    is_plain_ = true;
    return true;
  }
  bool start_array(size_t) override {
    const bool has_kvs = depth_ == 1 && record_depth_ == 1 && member_ == "kvs";
    is_etcd_ = is_etcd_ || has_kvs;
    if (++depth_ == 1 || has_kvs) {
      record_depth_ = depth_ + 1;
      return true;
    }
    return depth_ > record_depth_ ? Add("[") : Fail("a record must be an object, and not a list");
  }
  bool end_array() override {
    if (depth_-- > record_depth_) return Close(']');
    record_depth_ = 1;
    return true;
  }
  bool end_object() override {
    if (depth_-- > record_depth_) return Close('}');
    if (depth_ == 0 && (is_etcd_ || has_etcd_header_) && !key_ && !value_) return true;
    return EndRecord();
  }
  bool parse_error(size_t, const std::string&, const nlohmann::json::exception& error) override {
    // The parser counts lines from the beginning of the document, so leave them out.
    const std::string_view what = error.what();
    const size_t colon = what.find(": ");
    return Fail("this is not valid JSON: ",
                Escape(what.substr(colon == what.npos ? 0 : colon + 2, 200)));
  }

 private:
  template <typename... Parts>
  bool Fail(const Parts&... parts) {
    status_ = text_.Error(parts...);
    return false;
  }

  // Adds a part of the current member's value.
  bool Add(const std::string& part) {
    if (depth_ < record_depth_) return Fail("a record must be an object");
    if (target_ == nullptr) return true;
    if (!target_->has_value()) {
      *target_ = part;
      return true;
    }
    std::string& json = **target_;
    is_plain_ = false;
    if (!absl::StrContains("{[:", json.back())) json += ',';
    json += part;
    return true;
  }
  bool Close(char bracket) {
    if (target_ != nullptr) **target_ += bracket;
    return true;
  }

  bool EndRecord() {
    if (is_etcd_ && !value_) value_ = "";  // etcd leaves out an empty value.
    if (!key_)
      return Fail("the object has no ", Quote(options_.key_column),
                  "; --key-column names another member");
    if (!value_)
      return Fail("the object has no ", Quote(options_.value_column),
                  ", or it is null; --value-column names another member");
    KeyValue pair = {*std::exchange(key_, {}), *std::exchange(value_, {})};
    target_ = nullptr;
    for (std::string* bytes : {&pair.key, &pair.value}) {
      if (is_etcd_ && !absl::Base64Unescape(std::string(*bytes), bytes))
        return Fail("a key or value of etcd's export is not Base64");
    }
    status_ = sink_(pair, is_etcd_    ? Source::kEtcd
                          : is_plain_ ? Source::kStrings
                                      : Source::kNested);
    return status_.ok();
  }

  TextFile& text_;
  const FileOptions& options_;
  const Sink sink_;
  absl::Status status_;
  size_t depth_ = 0;         // the number of open brackets
  size_t record_depth_ = 1;  // the same inside a record
  bool has_etcd_header_ = false;
  bool is_etcd_ = false;

  std::string member_;
  std::optional<std::string> key_;
  std::optional<std::string> value_;
  std::optional<std::string>* target_ = nullptr;  // one of these two, or null for another member
  bool is_plain_ = true;                          // Neither is an object or a list.
};

absl::Status ReadDocuments(TextFile& text, const FileOptions& options, RecordFinder::Sink sink) {
  while (true) {
    while (text.Peek() != EOF && absl::ascii_isspace(text.Peek())) text.Skip();
    if (text.Peek() == EOF) return text.status();
    text.BeginRecord();
    RecordFinder finder(text, options, sink);
    nlohmann::json::sax_parse(ByteIterator(text), ByteIterator(text), &finder,
                              nlohmann::json::input_format_t::json, /*strict=*/false);
    TKV_RETURN_IF_ERROR(finder.status());
  }
}

// Returns an error if the file has a second reading: if its strings have backslashes, and all of
// them could come from `--json scan`, or if etcd may have left out the values.
absl::Status CheckReadings(TextFile& text, const FileOptions& options) {
  using Source = RecordFinder::Source;
  absl::Status doubt;
  bool may_be_scan = !options.keeps_backslashes;
  bool is_etcd = false;
  bool has_values = false;
  TKV_RETURN_IF_ERROR(ReadDocuments(text, options, [&](KeyValue& pair, Source source) {
    is_etcd = source == Source::kEtcd;
    has_values = has_values || !pair.value.empty();
    for (const std::string* string : {&pair.key, &pair.value}) {
      if (!may_be_scan || !absl::StrContains(*string, '\\')) continue;
      std::string bytes;
      may_be_scan = source == Source::kStrings && Unescape(*string, &bytes) &&
                    (Escape(bytes) == *string || ReadableText(bytes) == *string);
      if (doubt.ok())
        doubt = text.Error(
            "the backslashes may be escapes of --json scan; --format scan reads them, and --format "
            "json keeps them");
    }
    return absl::OkStatus();
  }));
  if (is_etcd && !has_values) {
    return text.Error(
        "no key has a value, as after --keys-only; --format json stores empty values");
  }
  return may_be_scan ? doubt : absl::OkStatus();
}

}  // namespace

absl::StatusOr<PairReader> OpenJson(TextFile& text, const FileOptions& options) {
  if (options.format.empty()) TKV_RETURN_IF_ERROR(CheckReadings(text, options));
  return PairReader([&](KeyAccess::PairSink sink) {
    return ReadDocuments(text, options, [&](KeyValue& pair, RecordFinder::Source) {
      for (std::string* bytes : {&pair.key, &pair.value}) {
        if (options.format == "scan" && !Unescape(std::string(*bytes), bytes))
          return text.Error("a string has a bad escape; --format json keeps backslashes");
      }
      return sink(pair);
    });
  });
}

}  // namespace tinykv::ctl
