#include "clients/ctl/load/pair_file.h"

#include <gtest/gtest.h>

#include <map>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "common/base/random.h"
#include "common/base/text_test_util.h"

namespace tinykv::ctl {
namespace {

// A pipe cannot seek.
class Pipe : public std::streambuf {
 public:
  explicit Pipe(std::string& bytes) {
    setg(bytes.data(), bytes.data(), bytes.data() + bytes.size());
  }
};

struct Loaded {
  std::string result;  // a dump, or the error
  std::string notes;
};

// Reads the pairs twice, as load does.
Loaded LoadFrom(std::istream& in, const FileOptions& options) {
  std::ostringstream notes;
  PairFile file(in, "f", options, notes);
  absl::Status status = file.Open();
  std::string dump;
  for (const bool is_last : {false, true}) {
    dump.clear();
    const auto add = [&](const KeyValue& pair) {
      dump += TsvLine(pair);
      return absl::OkStatus();
    };
    if (status.ok()) status = file.Read(add, is_last);
  }
  return {status.ok() ? dump : std::string(MessageOf(status)), notes.str()};
}

Loaded LoadText(std::string bytes, const FileOptions& options = {}) {
  std::istringstream file(bytes);
  Pipe buffer(bytes);
  std::istream pipe(&buffer);
  Loaded loaded = LoadFrom(file, options);
  EXPECT_EQ(LoadFrom(pipe, options).result, loaded.result);
  return loaded;
}

std::string InUtf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char c : ascii) bytes += {c, '\0'};
  return bytes;
}

TEST(PairFile, GivesTheSamePairsHoweverTheyWereSaved) {
  for (const std::string text :
       {"a\t1\nb\tx, y\n", "\na\t1\n\t\n  \nb\tx, y", "key,value\na,1\nb,\"x, y\"\n",
        "a,1\nb,\"x, y\"\n", "Our users;;\n;;\nValue;Key;Note\n1;a;\nx, y;b;new\n",
        "key\tvalue\na\t1\nb\tx, y\n", "Key\tValue\na\t1\n\nb\t\"x, y\"\n",
        "value\tkey\n1\ta\nx, y\tb\n", "Our users\t\nkey\tvalue\na\t1\nb\tx, y\n",
        "sep=;\na;1\nb;x, y\n", "key, value\na, 1\nb, \"x, y\"\n",
        "Export\nkey\tvalue\n\"a\"\t\"1\"\nb\t\"x, y\"\n", "a|1|\nb|x, y|\n",
        "{\"key\":\"a\",\t\"value\":1}\n\n{\"value\":\"x, y\",\"more\":[{}],\"key\":\"b\"}\n",
        "[\n\t{\"key\": \"a\", \"value\": \"1\"},\n\t{\"key\": \"b\", \"value\": \"x, y\"}\n]",
        (R"({"header":{"revision":3},"kvs":[{"key":"YQ==","value":"MQ=="},)"
         R"({"key":"Yg==","version":1,"value":"eCwgeQ=="}],"count":2})")}) {
    for (const char* end : {"\n", "\r\n"}) {
      const std::string saved = absl::StrReplaceAll(text, {{"\n", end}});
      for (const std::string& bytes : {saved, "\xef\xbb\xbf" + saved, InUtf16(saved)}) {
        EXPECT_EQ(LoadText(bytes).result, "a\t1\nb\tx, y\n") << Escape(bytes);
      }
    }
  }
}

TEST(PairFile, ReadsEveryDumpAndEveryCsvFileUnchanged) {
  const std::vector<std::string> parts = {"\"", ",", ";",   "\t",    "\n",   "\r", "\\", " ",
                                          "{",  "[", "key", "value", "sep=", "é",  "PK"};
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    Random random(seed);
    const auto draw = [&](uint64_t least) {
      std::string text = random.OneIn(100) ? std::string(70'000, 'x') : "";
      for (uint64_t i = random.Between(least, 3); i > 0; --i)
        text += parts[random.Uniform(parts.size())];
      return text;
    };
    const auto quoted = [](const std::string& cell) {
      return '"' + absl::StrReplaceAll(cell, {{"\"", "\"\""}}) + '"';
    };
    std::map<std::string, std::string> stored;
    std::string csv = "key,value\r\n";
    std::string dump_of_csv;
    for (uint64_t i = random.Between(1, 4); i > 0; --i) {
      const KeyValue pair = {draw(1).substr(0, 4096), draw(0)};
      stored[pair.key] = pair.value;
      csv += Concat(quoted("k" + pair.key), ",", quoted(pair.value), "\r\n");
      dump_of_csv += "k" + TsvLine(pair);
    }
    if (random.OneIn(2)) stored["key"] = "value";
    std::string dump;
    for (const auto& [key, value] : stored) dump += TsvLine({key, value});
    ASSERT_EQ(LoadText(dump, {.format = "dump"}).result, dump) << "seed " << seed;
    const std::string result = LoadText(dump).result;
    const bool is_refused = result.starts_with("f:") && result.contains(" --");
    ASSERT_TRUE(result == dump || is_refused) << "seed " << seed << ": " << result;
    ASSERT_EQ(LoadText(dump + "\\xff\t\n").result, dump + "\\xff\t\n") << "seed " << seed;
    ASSERT_EQ(LoadText(csv).result, dump_of_csv) << "seed " << seed;
  }
}

TEST(PairFile, RefusesEveryDumpThatIsCutWithinALine) {
  for (const std::string dump : {"ann\t1000\nbob\t1200\n", "a\t\\x00\\\\\nb\\xff\t\\xfe\n"}) {
    for (size_t size = 1; size < dump.size(); ++size) {
      if (dump[size - 1] == '\n') continue;
      for (const char* format : {"", "dump"}) {
        const std::string result = LoadText(dump.substr(0, size), {.format = format}).result;
        EXPECT_TRUE(result.starts_with("f:")) << size << ": " << result;
      }
    }
  }
}

TEST(PairFile, NamesTheFlagsThatDecideBetweenTwoReadings) {
  struct Case {
    std::string text;
    std::string error;
    FileOptions options;
    std::string result;  // with these options
  };
  const FileOptions tsv = {.format = "tsv"};
  const FileOptions dump = {.format = "dump"};
  const FileOptions json = {.format = "json"};
  const FileOptions header = {.has_header = true};
  const FileOptions no_header = {.has_header = false};
  const std::string etcd = R"({"header":{"revision":3},"kvs":[{"key":"YQ==")";
  for (const Case& one : std::vector<Case>{
           {"key\tvalue\r\na\tD:\\temp\r\n", "--format tsv keeps", tsv, "a\tD:\\\\temp\n"},
           {"key\tvalue\r\na\t1\\n\r\n",
            "--format dump --header",
            {.format = "dump", .has_header = true},
            "a\t1\\x0a\n"},
           {"a\t\\\\host\n", "f:1: the backslashes", dump, "a\t\\\\host\n"},
           {"b\t1\na\t\\x00\n", "f:2: the backslashes", dump, "b\t1\na\t\\x00\n"},
           {"a\t\"{\"\"n\"\": 1}\"\n", "--format tsv reads", tsv, "a\t{\"n\": 1}\n"},
           {"a\t1\r\nb\t\"x\"\r\n", "f:2: the quotes", dump, "a\t1\nb\t\"x\"\n"},
           {"key\tvalue\na\t\"x\"\n", "f:2: the quotes", tsv, "a\tx\n"},
           {"key\tvalue\na\t\"1\nb\t2\"\n", "f:2: the quotes", tsv, "a\t1\\x0ab\\x092\n"},
           {"a,1\nkey,value\nz,3\n", "f:2: this row may", no_header, "a\t1\nkey\tvalue\nz\t3\n"},
           {"Year,2026\nkey,value\nz,3\n", "--header", header, "z\t3\n"},
           {"key\tvalue\nuser\t1\n", "f:1: this row may", header, "user\t1\n"},
           {"name,age\nann,31\n", "f:1: this row may", header, "ann\t31\n"},
           {"sku,price_2024\na1,9\n", "f:1: this row may", header, "a1\t9\n"},
           {"name\tcity\nann\tRome\n", "--no-header", no_header, "name\tcity\nann\tRome\n"},
           {"Name\tAge\nann\t31\n", "f:1: this row may", header, "ann\t31\n"},
           {"Our users\t\na\t1\n", "f:1: this row may", header, "a\t1\n"},
           {"key,value\na,1\nkey,value\n", "f:3: this row looks", header, "a\t1\nkey\tvalue\n"},
           {"a\t1\nb\t10", "f:2: the last line has no end", tsv, "a\t1\nb\t10\n"},
           {"sep=\t\nz\t1\n", "--format tsv", tsv, "z\t1\n"},
           {InUtf16("a\t1\n").substr(2), "--encoding UTF-16LE", {.encoding = "UTF-16LE"}, "a\t1\n"},
           {"a\t\xeb\n", "f:1: the text is not UTF-8", dump, "a\t\\xeb\n"},
           {etcd + "}]}", "--keys-only", json, "a\t\n"},
           {etcd + R"(,"value":"MQ==","lease":7}]})",
            "a key has a lease",
            {.drops_leases = true},
            "a\t1\n"}}) {
    EXPECT_TRUE(Contains(LoadText(one.text).result, one.error));
    EXPECT_EQ(LoadText(one.text, one.options).result, one.result) << Escape(one.text);
  }
}

TEST(PairFile, ReadsATupleOnlyIfTheFileIsNamedADump) {
  const std::string text = "\\(\"a\")\t1\n";
  EXPECT_TRUE(LoadText(text).result.contains("--format dump"));
  EXPECT_EQ(LoadText(text, {.format = "dump"}).result, "\\x06a\\x00\\x01\t1\n");
  EXPECT_EQ(LoadText("\\(1)\t1\n", {.format = "tsv"}).result, "\\\\(1)\t1\n");
}

TEST(PairFile, NeedsNoFlagForAFileWithOneReading) {
  for (const auto& [text, result] : std::vector<std::pair<std::string, std::string>>{
           {"key\tvalue\r\nuser\tC:\\Users\r\n", "user\tC:\\\\Users\n"},
           {"key\tvalue\na\t\"say \"\"hi\"\"\"", "a\tsay \"hi\"\n"},
           {"\"key\"\t\"value\"\r\n\"a\"\t\"x\"\r\n", "a\tx\n"},
           {"a\t\"Hi\", she said\n", "a\t\"Hi\", she said\n"},
           {"key\tvalue\nz\t\\x00\n", "key\tvalue\nz\t\\x00\n"},
           {"ann\tRome\nbob\tOslo\n", "ann\tRome\nbob\tOslo\n"},
           {"key,value\na,", "a\t\n"},
           {R"({"header":{"revision":3}})", ""}}) {
    const Loaded loaded = LoadText(text);
    EXPECT_EQ(loaded.result, result);
    EXPECT_EQ(loaded.notes, "");
  }
}

TEST(PairFile, ReadsTabsAndLineBreaksInQuotesWithEverySeparator) {
  for (const std::string value : {"1\t2", "1\n2", "\n1\n\n2"}) {
    for (const char separator : {'\t', ',', ';'}) {
      for (const char* end : {"\n", "\r\n"}) {
        const std::string text = Concat("key", separator, "value", end, "a", separator, '"', value,
                                        '"', end, "b", separator, "3", end);
        EXPECT_EQ(LoadText(text).result, TsvLine({"a", value}) + "b\t3\n") << Escape(text);
      }
    }
  }
}

TEST(PairFile, NamesTheLineAndTheCause) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {"a\t1\n\n\t2\n", "f:3: the key is empty"},
           {"key,value,note\ra,1,x\r", "f:1: a carriage return"},
           {"a\t1\rb\t2\r", "f:1: a carriage return"},
           {"key,value\na,\"1\nb,2\n", "f:2: a quote is not closed"},
           {"key,value\na,\"1\n2\"\nb,Lee, Di\n", "f:4: the row has 3 columns"},
           {"a;1,5\nb;2,5\n", "--separator"},
           {"key;value\r\na;Zo\xeb\r\n", "f:2: the text is not UTF-8"},
           {"{\"key\":\"a\",\"value\":1}\n{\"key\":\"b\",\"val", "f:2: this is not valid JSON"},
           {R"({"key":"a","value":null})", "null"},
           {R"({"key":"a","value":"\\x00"})", "--format scan"},
           {R"({"kvs":[],"more":true})", "without --limit"},
           {"a\tLee, Di\tNY\n", "3 columns"},
           {"a\t1\r\nkey\tvalue\r\n", "--no-header"},
           {R"({"header":"h","value":"2"})", "has no \"key\""},
           {"[[1,2]]", "must be an object"},
           {"PK\3\4", "save the sheet as CSV"},
           {InUtf16("a\t1\nb\t2\n") + "x", "f:3: a character is not valid"}}) {
    EXPECT_TRUE(Contains(LoadText(text).result, error));
  }
}

TEST(PairFile, FollowsTheOptions) {
  EXPECT_EQ(LoadText("a\t\"\"\"1\"\"\"\n", {.format = "tsv"}).result, "a\t\"1\"\n");
  EXPECT_EQ(LoadText("a\tC:\\new\n", {.keeps_backslashes = true}).result, "a\tC:\\\\new\n");
  EXPECT_EQ(LoadText("a;\xeb\n", {.encoding = "windows-1252"}).result, "a\t\\xc3\\xab\n");
  EXPECT_EQ(LoadText("id,\"long\nz,name\"\na,1\n", {.has_header = true}).result, "a\t1\n");
  EXPECT_EQ(LoadText("x,n,id\n0,1,a\n", {.key_column = "id", .value_column = "n"}).result,
            "a\t1\n");
  EXPECT_EQ(LoadText(R"({"key":"a","value":"\\x00"})", {.format = "scan"}).result, "a\t\\x00\n");
  EXPECT_TRUE(Contains(LoadText("a\t\\u00eb\n", {.format = "dump"}).result, "--raw"));
}

TEST(PairFile, KeepsTheDigitsOfNestedJson) {
  EXPECT_EQ(LoadText(R"({"key":7,"value":{"a": [1.10, null, {}, ":"], "key": true}})").result,
            "7\t{\"a\":[1.10,null,{},\":\"],\"key\":true}\n");
}

TEST(PairFile, RefusesALineWithoutAnEnd) {
  std::ifstream zeros("/dev/zero");
  EXPECT_EQ(LoadFrom(zeros, {.encoding = "UTF-8"}).result,
            "f:1: the record is longer than the limit of 64 MiB");
}

}  // namespace
}  // namespace tinykv::ctl
