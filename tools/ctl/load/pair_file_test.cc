#include "tools/ctl/load/pair_file.h"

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
    for (const char* end : {"\n", "\r\n", "\r"}) {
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
    ASSERT_EQ(LoadText(dump).result, dump) << "seed " << seed;
    ASSERT_EQ(LoadText(csv).result, dump_of_csv) << "seed " << seed;
  }
}

TEST(PairFile, LeavesOutTitlesUnlessDumpCanHaveWrittenTheFile) {
  const std::string titles = "key\tvalue\n";
  const std::string sorted = Concat("user:1\t", std::string(200'000, 'x'), "\nuser:2\t\\xff\n");
  const Loaded dump = LoadText(titles + sorted);
  EXPECT_EQ(dump.result, titles + sorted);
  EXPECT_TRUE(Contains(dump.notes, "f:1: note: this row looks like titles, but is loaded"));
  EXPECT_EQ(LoadText(titles + sorted, {.has_header = true}).result, sorted);
  for (const std::string rest : {"user:10\tAnn\n", "user:2\tAnn\n", "user:3\tZoë\n", "\n",
                                 "user:3\tAnn", "user:3\ta\\tb\n", "user:3\tAnn\r\n"}) {
    const std::string rows = sorted + rest;
    const Loaded table = LoadText(titles + rows);
    EXPECT_EQ(table.result, LoadText(rows).result) << rest;
    EXPECT_TRUE(Contains(table.notes, "f:1: note: this row is left out as titles"));
    EXPECT_EQ(LoadText(titles + rows, {.has_header = false}).result, titles + table.result);
  }
  EXPECT_EQ(LoadText(titles + "a\t1\n", {.format = "dump"}).result, titles + "a\t1\n");
  EXPECT_EQ(LoadText("z\t1\n" + titles).result, "z\t1\n" + titles);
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
  EXPECT_EQ(LoadText("key\tvalue\na\t\"1\nb\t2\"\n").result, "a\t\"1\nb\t2\"\n");
}

TEST(PairFile, WarnsIfAnExportHasNoValues) {
  const std::string etcd = R"({"header":{"revision":3},)";
  for (const std::string& text : {etcd + R"("kvs":[{"key":"YQ=="},{"key":"Yg=="}],"count":2})",
                                  std::string("key,value\na,\nb,\n")}) {
    const Loaded loaded = LoadText(text);
    EXPECT_EQ(loaded.result, "a\t\nb\t\n");
    EXPECT_TRUE(Contains(loaded.notes, "f: note: no record has a value"));
  }
  EXPECT_EQ(LoadText(etcd + R"("kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg=="}]})").notes, "");
  EXPECT_EQ(LoadText(R"({"header":{"revision":3}})").notes, "");
}

TEST(PairFile, NamesTheLineAndTheCause) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {"a\t1\n\n\t2\n", "f:3: the key is empty"},
           {"a\t1\nb\t\\u00eb\n", "--raw"},
           {"key,value\na,\"1\nb,2\n", "f:2: a quote is not closed"},
           {"key,value\na,\"1\n2\"\nb,Lee, Di\n", "f:4: the row has 3 columns"},
           {"a;1,5\nb;2,5\n", "--separator"},
           {"key;value\r\na;Zo\xeb\r\n", "f:2: the text is not UTF-8"},
           {"a\t\"1\"\r\nb\t\\x00\r\n", "f:2: the file has quotes and backslashes"},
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

TEST(PairFile, WarnsIfADumpMayBeSomethingElse) {
  EXPECT_EQ(LoadText("a\t\\x00\\\\\n").notes, "");
  EXPECT_TRUE(Contains(LoadText("a\t\"\"\"1\"\"\"\n").notes, "--format tsv"));
  EXPECT_TRUE(Contains(LoadText("a\tC:\\new\n").notes, "--raw"));
  EXPECT_TRUE(Contains(LoadText("key\tvalue\na\t\\\\host\n").notes, "--raw"));
  EXPECT_TRUE(Contains(LoadText("key\tvalue\n").notes, "--header"));
  EXPECT_TRUE(Contains(LoadText("Our users\t\na\t1\n").notes, "heading"));
  EXPECT_TRUE(Contains(LoadText("a\t1\nb\t10").notes, "f:2: note: the last line has no end"));
}

TEST(PairFile, FollowsTheOptions) {
  EXPECT_EQ(LoadText("a\t\"\"\"1\"\"\"\n", {.format = "tsv"}).result, "a\t\"1\"\n");
  EXPECT_EQ(LoadText("a\tC:\\new\n", {.keeps_backslashes = true}).result, "a\tC:\\\\new\n");
  EXPECT_EQ(LoadText("a;\xeb\n", {.encoding = "windows-1252"}).result, "a\t\\xc3\\xab\n");
  EXPECT_EQ(LoadText("id,\"long\nz,name\"\na,1\n", {.has_header = true}).result, "a\t1\n");
  EXPECT_EQ(LoadText("x,n,id\n0,1,a\n", {.key_column = "id", .value_column = "n"}).result,
            "a\t1\n");
  EXPECT_EQ(LoadText(R"({"key":"a","value":"\\x00"})", {.format = "scan"}).result, "a\t\\x00\n");
  EXPECT_TRUE(Contains(LoadText("a\t10", {.format = "dump"}).result, "cut off"));
}

TEST(PairFile, KeepsTheDigitsOfNestedJson) {
  EXPECT_EQ(LoadText(R"({"key":7,"value":{"a": [1.10, null, {}, ":"], "key": true}})").result,
            "7\t{\"a\":[1.10,null,{},\":\"],\"key\":true}\n");
}

TEST(PairFile, RefusesALineWithoutAnEnd) {
  std::ifstream zeros("/dev/zero");
  EXPECT_EQ(LoadFrom(zeros, {}).result, "f:1: the record is longer than the limit of 64 MiB");
}

}  // namespace
}  // namespace tinykv::ctl
