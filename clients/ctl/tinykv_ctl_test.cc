// These tests run the program tinykv-ctl with a toy store, as a shell would.
#include <gtest/gtest.h>

#include <filesystem>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "common/base/text_test_util.h"
#include "graders/fakes/toy_store.h"
#include "graders/process/tinykv_ctl_test_util.h"

namespace tinykv::ctl {
namespace {

TEST_F(TinyKvCtl, ExitsWith0WhenFoundAnd1WhenNot) {
  Result r = Run({"raw", "put", "hello", "world"});
  EXPECT_EQ(r.exit, 0);
  EXPECT_EQ(r.out, "ok\n");
  r = Run({"raw", "get", "hello"});
  EXPECT_EQ(r.exit, 0);
  EXPECT_EQ(r.out, "world\n");
  EXPECT_EQ(r.err, "");
  EXPECT_EQ(Run({"raw", "delete", "hello"}).exit, 0);
  r = Run({"raw", "get", "hello"});
  EXPECT_EQ(r.exit, 1);
  EXPECT_EQ(r.out, "");
  EXPECT_EQ(r.err, "not found\n");
}

// This store has no transactions.
TEST_F(TinyKvCtl, UsesRawKeysByDefault) {
  EXPECT_EQ(Run({"put", "hello", "world"}).out, "ok\n");
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("hello"), "world");
  EXPECT_EQ(Run({"get", "hello"}).out, "world\n");
  EXPECT_TRUE(Contains(Run({"get", "hello", "--at", "5m"}).err, "raw keys have no past"));
  EXPECT_EQ(Run({"delete", "hello"}).exit, 0);
  EXPECT_EQ(Run({"scan"}).out, "");
}

TEST_F(TinyKvCtl, AcceptsNamesOfCommandsAsKeysAndValues) {
  EXPECT_EQ(Run({"put", "get", "load"}).out, "ok\n");
  EXPECT_EQ(Run({"raw", "put", "scan", "txn"}).out, "ok\n");
  EXPECT_EQ(Run({}, "scan get\nget scan\n").out, "get\tload\nscan\ttxn\ntxn\n");
}

TEST_F(TinyKvCtl, ExitsWith2OnErrors) {
  const std::string nobody = ToyStore().address();  // This store no longer runs.
  const std::vector<std::vector<std::string>> wrong = {
      {"raw"},
      {"raw", "get"},
      {"raw", "look", "a"},
      {"look"},
      {"raw", "put", "k"},
      {"raw", "put", "k", "v", "w"},
      {"raw", "put", "k", "v", "--value-file", "f"},
      {"raw", "get", "\\q"},
      {"raw", "get", "k", "--cf", "nonesuch"},
      {"raw", "scan", "--limit", "x"},
      {"--deadline", "5", "raw", "get", "k"},
      {"--deadline", "0s", "raw", "get", "k"},
      {"--address", "nowhere", "raw", "get", "k"},
      {"--address", "", "raw", "get", "k"},
      {"--address", "localhost:1,nowhere", "cluster"},
      {"--address", nobody, "--deadline", "20ms", "raw", "get", "k"},
      {"load", "/nonexistent/file"},
      {"dump", "/nonexistent/file"},
      {"raw", "put", "k", "--value-file", "/nonexistent/file"},
      {"raw", "put", "k", "--value-file", "/"},
  };
  for (const auto& arguments : wrong) {
    const Result r = Run(arguments);
    EXPECT_EQ(r.exit, 2) << arguments.back();
    EXPECT_EQ(r.out, "") << arguments.back();
    EXPECT_EQ(r.err.find("tinykv-ctl: "), 0u) << r.err;
    EXPECT_EQ(r.err.find('\n'), r.err.size() - 1) << r.err;
  }
  store_.Follow({.failing = 1, .failure = ToyStore::Failure::kRefusal});
  const Result r = Run({"--json", "raw", "get", "k"});
  EXPECT_EQ(r.exit, 2);
  EXPECT_EQ(r.out, "{\"error\":\"the toy says no\",\"code\":\"UNKNOWN\"}\n");
}

TEST_F(TinyKvCtl, HelpsWithoutAStore) {
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--help"}, {"help"}, {"raw", "--help"}, {"raw", "put", "-h"}}) {
    const Result r = Run(arguments);
    EXPECT_EQ(r.exit, 0);
    EXPECT_NE(r.out.find("Usage:"), std::string::npos);
  }
}

TEST_F(TinyKvCtl, PrintsTheHelpOfAllCommandsAtOnce) {
  const Result r = Run({"help", "--all"});
  EXPECT_EQ(r.exit, 0);
  for (const char* part : {"Exit status:", "Usage: tinykv-ctl region split ", "--if-missing"}) {
    EXPECT_NE(r.out.find(part), std::string::npos) << part;
  }
}

TEST_F(TinyKvCtl, ReadsEscapesUnlessToldNotTo) {
  EXPECT_EQ(Run({"raw", "put", "a\\x00b", "tab\\t\xff"}).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at(std::string("a\0b", 3)), "tab\t\xff");
  EXPECT_EQ(Run({"raw", "get", "a\\x00b"}).out, "tab\\x09\\xff\n");
  EXPECT_EQ(Run({"raw", "get", "--raw", "a\\x00b"}).exit, 1);

  EXPECT_EQ(Run({"raw", "put", "--raw", "c:\\new", "\\x00"}).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("c:\\new"), "\\x00");
  EXPECT_EQ(Run({"raw", "get", "--raw", "c:\\new"}).out, "\\x00\n");
  EXPECT_EQ(Run({"raw", "get", "c:\\\\new"}).out, "\\\\x00\n");

  EXPECT_EQ(Run({"raw", "put", "--", "--dash", "-"}, "from in").exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("--dash"), "from in");
  EXPECT_EQ(Run({"raw", "put", "k", "--raw", "--", "-"}).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("k"), "-");
}

TEST_F(TinyKvCtl, MovesValuesThroughFilesUnchanged) {
  std::string value;
  for (int i = 0; i < 1024; ++i) value += static_cast<char>(i);
  WriteFile(Path("value"), value);
  EXPECT_EQ(Run({"raw", "put", "file", "--value-file", Path("value")}).exit, 0);
  EXPECT_EQ(Run({"raw", "put", "in", "--value-file", "-"}, value).exit, 0);
  EXPECT_EQ(Run({"raw", "put", "dash", "-", "--cf", "lock"}, value).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("file"), value);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("in"), value);
  EXPECT_EQ(store_.contents(ColumnFamily::kLock).at("dash"), value);

  EXPECT_EQ(Run({"raw", "get", "file", "--value-file", "-"}).out, value);
  EXPECT_EQ(Run({"raw", "get", "file", "--value-file", Path("got")}).out, "");
  EXPECT_EQ(ReadFile(Path("got")), value);
}

TEST_F(TinyKvCtl, ScansARangeUpToALimit) {
  for (const char* key : {"a", "b", "c", "d"}) Run({"raw", "put", key, "1"});
  EXPECT_EQ(Run({"raw", "scan"}).out, "a\t1\nb\t1\nc\t1\nd\t1\n");
  EXPECT_EQ(Run({"raw", "scan", "b", "--end", "d"}).out, "b\t1\nc\t1\n");
  Result r = Run({"raw", "scan", "--limit", "3"});
  EXPECT_EQ(r.out, "a\t1\nb\t1\nc\t1\n");
  EXPECT_EQ(r.err, "there are more; --limit 0 lists all\n");
  EXPECT_EQ(Run({"raw", "scan", "--limit", "4"}).err, "");
  EXPECT_EQ(Run({"raw", "scan", "--limit", "0"}).out, "a\t1\nb\t1\nc\t1\nd\t1\n");
  r = Run({"raw", "scan", "x"});
  EXPECT_EQ(r.exit, 0);
  EXPECT_EQ(r.out, "");
}

TEST_F(TinyKvCtl, ScansCountsAndDeletesByPrefix) {
  Run({"load", "-"}, "a\t1\nb\t2\nb\\xff\t3\nb\\xffx\t4\nc\t5\n");
  EXPECT_EQ(Run({"scan", "--prefix", "b\\xff", "--keys-only"}).out, "b\\xff\nb\\xffx\n");
  EXPECT_EQ(Run({"scan", "b", "--count"}).out, "4\n");
  EXPECT_EQ(Run({"delete", "", "--prefix"}).exit, 2);
  EXPECT_EQ(Run({"delete", "a", "--end", ""}).exit, 2);
  EXPECT_EQ(Run({"delete", "b", "--prefix"}).out, "deleted 3 keys\n");
  EXPECT_EQ(Run({"delete", "a", "--end", "c"}).out, "deleted 1 key\n");
  EXPECT_EQ(Run({"--address", "http://" + store_.address() + "/", "scan"}).out, "c\t5\n");
}

TEST_F(TinyKvCtl, PrintsUtf8OnlyOnRequest) {
  Run({"put", "k", "é\\x1b\\xe2\\x80\\xae\\xff"});
  EXPECT_EQ(Run({"get", "k"}).out, "\\xc3\\xa9\\x1b\\xe2\\x80\\xae\\xff\n");
  EXPECT_EQ(Run({"get", "k", "--utf8"}).out, "é\\x1b\\xe2\\x80\\xae\\xff\n");
}

TEST_F(TinyKvCtl, SuggestsWhatWasMeant) {
  EXPECT_TRUE(Contains(Run({"del", "a"}).err, "did you mean \"delete\"?"));
  EXPECT_TRUE(Contains(Run({"gte", "a"}).err, "did you mean \"get\"?"));
  EXPECT_TRUE(Contains(Run({"store", "lst"}).err, "did you mean \"list\"?"));
  EXPECT_TRUE(Contains(Run({"scan", "--prefx"}).err, "did you mean \"--prefix\"?"));
}

TEST_F(TinyKvCtl, StopsReadingAtTheLimit) {
  EXPECT_TRUE(Contains(Run({"put", "k", "--value-file", "/dev/zero"}).err, "16 MiB"));
  WriteFile(Path("huge"), "");
  std::filesystem::resize_file(Path("huge"), uint64_t{3} << 30);
  EXPECT_TRUE(Contains(Run({"--token-file", Path("huge"), "get", "k"}).err, "16 MiB"));
}

TEST_F(TinyKvCtl, RefusesAUrlInPlaceOfAFile) {
  for (const auto& words :
       std::vector<std::vector<std::string>>{{"dump", "s3://bucket/x"},
                                             {"load", "https://host/x"},
                                             {"get", "k", "--value-file", "file:///x"},
                                             {"--token-file", "gs://bucket/x", "get", "k"}}) {
    const Result r = Run(words);
    EXPECT_EQ(r.exit, 2);
    EXPECT_TRUE(Contains(r.err, "is a URL"));
  }
}

TEST_F(TinyKvCtl, KeepsADumpPrivate) {
  using std::filesystem::perms;
  EXPECT_EQ(Run({"dump", Path("d")}).exit, 0);
  EXPECT_EQ(std::filesystem::status(Path("d")).permissions(),
            perms::owner_read | perms::owner_write);
}

TEST_F(TinyKvCtl, PrintsTheJsonThatIsDocumented) {
  const auto out = [this](std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "--json");
    return Run(std::move(arguments)).out;
  };
  EXPECT_EQ(out({"raw", "put", "a", "1"}), "{\"key\":\"a\",\"cf\":\"default\",\"ok\":true}\n");
  EXPECT_EQ(out({"raw", "get", "a"}),
            "{\"key\":\"a\",\"cf\":\"default\",\"found\":true,\"value\":\"1\"}\n");
  EXPECT_EQ(out({"raw", "get", "a", "--cf", "write"}),
            "{\"key\":\"a\",\"cf\":\"write\",\"found\":false}\n");
  EXPECT_EQ(out({"raw", "scan"}), "{\"key\":\"a\",\"value\":\"1\"}\n");
  EXPECT_EQ(out({"raw", "delete", "a"}), "{\"key\":\"a\",\"cf\":\"default\",\"ok\":true}\n");
  // The flag may also come after the command.
  EXPECT_EQ(Run({"raw", "get", "a", "--json"}).out,
            "{\"key\":\"a\",\"cf\":\"default\",\"found\":false}\n");
}

TEST_F(TinyKvCtl, PrintsValidJsonWhateverTheBytes) {
  const std::string key("\0\xff\xc3(\"\\\n", 7);
  ASSERT_EQ(Run({"raw", "put", Escape(key), Escape("v" + key)}).exit, 0);
  const auto objects = ParseJsonLines(Run({"--json", "raw", "scan"}).out);
  ASSERT_EQ(objects.size(), 1u);
  std::string bytes;
  ASSERT_TRUE(Unescape(objects[0]["key"].get<std::string>(), &bytes));
  EXPECT_EQ(bytes, key);
  ASSERT_TRUE(Unescape(objects[0]["value"].get<std::string>(), &bytes));
  EXPECT_EQ(bytes, "v" + key);
  // The error message contains the argument, which is not valid UTF-8.
  const auto errors = ParseJsonLines(Run({"--json", "load", "/nonexistent/\xff"}).out);
  ASSERT_EQ(errors.size(), 1u);
  EXPECT_EQ(errors[0]["code"], "NOT_FOUND");
}

TEST_F(TinyKvCtl, ListsAllKeysForAProgram) {
  std::string lines;
  for (int i = 100; i < 400; ++i) lines += Concat(i, "\tv\n");
  ASSERT_EQ(Run({"load", "-"}, lines).exit, 0);
  EXPECT_EQ(Run({"scan"}).out, lines);
  EXPECT_EQ(Run({}, "raw scan\n").out, lines);
  EXPECT_EQ(ParseJsonLines(Run({"--json", "scan"}).out).size(), 300u);
}

TEST_F(TinyKvCtl, ReadsTimesAsTheSettingsDo) {
  for (const char* time : {"1m30s", "1.5h", "1d", "9500ms"})
    EXPECT_EQ(Run({"--deadline", time, "scan"}).exit, 0) << time;
  EXPECT_TRUE(Contains(Run({"put", "k", "v", "--ttl", "5"}).err, "\"5\" is not a time"));
}

TEST_F(TinyKvCtl, FailsIfAStandardStreamFails) {
  const auto run = [&](const ChildProcess::Options& streams, std::vector<std::string> words) {
    words.insert(words.begin(), {ProgramPath("tinykv-ctl"), "--address", store_.address()});
    return ChildProcess::StartWith(streams, words).value()->Wait();
  };
  const ChildProcess::Options unreadable = {.input_file = directory_.path(),
                                            .error_file = Path("err")};
  EXPECT_EQ(run(unreadable, {"load", "-"}), 2);
  EXPECT_EQ(run(unreadable, {"put", "k", "-"}), 2);
  EXPECT_EQ(run(unreadable, {}), 2);
  EXPECT_TRUE(store_.contents(ColumnFamily::kDefault).empty());
  Run({"put", "k", "v"});
  for (const char* command : {"scan", "--help"})
    EXPECT_EQ(run({.output_file = "/dev/full", .error_file = Path("err")}, {command}), 2);
}

TEST_F(TinyKvCtl, LoadsWhatItDumped) {
  std::string lines;
  for (int i = 0; i < 256; ++i) {
    const char byte = static_cast<char>(i);
    lines += Concat(Escape(std::string(2, byte)), '\t',
                    Escape(std::string({byte, '\t', '\n', byte})), '\n');
  }
  Result r = Run({"load", "-", "--cf", "write", "--format", "dump"}, lines);
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_EQ(r.err.find("loaded 256 records"), 0u) << r.err;
  const auto loaded = store_.contents(ColumnFamily::kWrite);
  EXPECT_EQ(loaded.size(), 256u);
  EXPECT_EQ(loaded.at(std::string(2, '\0')), std::string("\0\t\n\0", 4));

  r = Run({"dump", Path("dump.tsv"), "--cf", "write"});
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_EQ(r.err.find("dumped 256 records"), 0u) << r.err;
  EXPECT_EQ(Run({"load", Path("dump.tsv")}).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault), loaded);

  EXPECT_EQ(Run({"dump", "--cf", "default"}).out, ReadFile(Path("dump.tsv")));
  EXPECT_EQ(Run({"dump", "--cf", "default", "--start", "a", "--end", "b"}).out,
            "aa\ta\\x09\\x0aa\n");
}

TEST_F(TinyKvCtl, KeepsTheOldFileIfADumpFails) {
  for (const char* key : {"a", "b"}) Run({"raw", "put", key, "v"});
  ASSERT_EQ(Run({"dump", Path("dump.tsv")}).exit, 0);
  const std::string nobody = ToyStore().address();  // This store no longer runs.
  EXPECT_EQ(Run({"dump", Path("dump.tsv"), "--cf", "nonesuch"}).exit, 2);
  EXPECT_EQ(Run({"dump", Path("dump.tsv"), "--start", "\\q"}).exit, 2);
  EXPECT_EQ(Run({"--address", nobody, "--deadline", "20ms", "dump", Path("dump.tsv")}).exit, 2);
  // Let the store fail after the question for an unfinished restore, and the first page.
  store_.LimitPages(1);
  store_.Follow({.healthy = 2, .failing = 100, .failure = ToyStore::Failure::kRefusal});
  const Result r = Run({"dump", Path("dump.tsv"), "--without", "column-families,ttl"});
  EXPECT_EQ(r.exit, 2);
  EXPECT_TRUE(Contains(r.err, "failed after 1 records"));
  EXPECT_EQ(ReadFile(Path("dump.tsv")), "a\tv\nb\tv\n");
  for (const auto& file : std::filesystem::directory_iterator(directory_.path()))
    EXPECT_NE(file.path().extension(), ".tmp");
}

TEST_F(TinyKvCtl, DoesNotLoadTheOutputOfAFailedDump) {
  for (const char* key : {"a", "b"}) Run({"raw", "put", key, "v"});
  store_.LimitPages(1);
  store_.Follow({.healthy = 2, .failing = 1, .failure = ToyStore::Failure::kRefusal});
  const Result dumped = Run({"dump", "--without", "column-families,ttl"});
  EXPECT_EQ(dumped.exit, 2);
  EXPECT_TRUE(Contains(Run({"load", "-", "--cf", "lock"}, dumped.out).err, "cut off"));
  EXPECT_TRUE(store_.contents(ColumnFamily::kLock).empty());
}

TEST_F(TinyKvCtl, DumpsThroughLinksAndTouchesNoOtherFile) {
  Run({"raw", "put", "a", "new"});
  WriteFile(Path("old"), "a\told\n");
  WriteFile(Path("old.tmp"), "mine");
  for (const std::string target : {"old", "missing"}) {
    const std::string link = Path(target + "-link");
    std::filesystem::create_symlink(target, link);
    EXPECT_EQ(Run({"dump", link}).exit, 0);
    EXPECT_TRUE(std::filesystem::is_symlink(link));
    EXPECT_EQ(ReadFile(Path(target)), "a\tnew\n");
  }
  EXPECT_EQ(ReadFile(Path("old.tmp")), "mine");
  std::filesystem::create_symlink("/proc/self/fd/1", Path("stdout"));
  EXPECT_EQ(Run({"dump", Path("stdout")}).out, "a\tnew\n");
}

TEST_F(TinyKvCtl, NamesTheLineThatCannotBeLoaded) {
  WriteFile(Path("bad.tsv"), "a\t1\nb\t2\nc 3\nd\t4\n");
  Result r = Run({"load", Path("bad.tsv")});
  EXPECT_EQ(r.exit, 2);
  EXPECT_NE(r.err.find(Path("bad.tsv") + ":3: no tab"), std::string::npos) << r.err;
  EXPECT_TRUE(store_.contents(ColumnFamily::kDefault).empty());

  r = Run({"load", "--no-check", Path("bad.tsv")});
  EXPECT_NE(r.err.find("2 records were acknowledged"), std::string::npos) << r.err;
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).size(), 2u);

  r = Run({"--json", "load", "-"}, "x\t1\n\\n\t2\n");
  EXPECT_EQ(r.exit, 2);
  const Json object = ParseJsonLines(r.out).at(0);
  EXPECT_EQ(object["records"], 0);
  EXPECT_EQ(object["error"].get<std::string>().find("standard input:2: "), 0u);
  EXPECT_EQ(object["code"], "INVALID_ARGUMENT");
}

TEST_F(TinyKvCtl, SaysHowFarALoadCameThatTheStoreStopped) {
  store_.Follow({.healthy = 1, .failing = 100, .failure = ToyStore::Failure::kRefusal});
  const Result r = Run({"--json", "load", "-"}, "a\t1\nb\t2\n");
  EXPECT_EQ(r.exit, 2);
  const Json object = ParseJsonLines(r.out).at(0);
  EXPECT_EQ(object["records"], 1);
  EXPECT_EQ(object["error"].get<std::string>().find("put of \""), 0u);
}

TEST_F(TinyKvCtl, NoticesAFullDisk) {
  ASSERT_EQ(Run({"raw", "put", "k", "v"}).exit, 0);
  const Result r = Run({"dump", "/dev/full"});
  EXPECT_EQ(r.exit, 2);
  EXPECT_NE(r.err.find("No space left"), std::string::npos) << r.err;
}

TEST_F(TinyKvCtl, ReadsCommandsFromAPipe) {
  Result r = Run({},
                 "put \"two words\" \"\"\n"
                 "\n"
                 "raw get \"two words\"\n"
                 "put a \\x00\n"
                 "get a --json\n"
                 "scan\n"
                 "get none\n"
                 "quit\n"
                 "put never 1\n");
  EXPECT_EQ(r.exit, 2);  // The lines of a session cannot contain --json.
  EXPECT_EQ(r.out, "ok\n\nok\na\t\\x00\ntwo words\t\n");
  EXPECT_NE(r.err.find("--json"), std::string::npos);
  EXPECT_NE(r.err.find("not found\n"), std::string::npos);
  EXPECT_FALSE(store_.contents(ColumnFamily::kDefault).contains("never"));
}

TEST_F(TinyKvCtl, GoesOnAfterAnErrorInASession) {
  Result r = Run({"--json"}, "look\nput \"a\nput k -\nload -\nraw\nget none\nput k v");
  EXPECT_EQ(r.exit, 2);
  const auto objects = ParseJsonLines(r.out);
  ASSERT_EQ(objects.size(), 7u);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(objects[i]["code"], "INVALID_ARGUMENT") << objects[i];
  EXPECT_EQ(objects[5]["found"], false);
  EXPECT_EQ(objects[6]["ok"], true);
  EXPECT_EQ(r.err, "");

  r = Run({}, "get none\nhelp\nhelp scan\n");
  EXPECT_EQ(r.exit, 0);
  EXPECT_NE(r.out.find("  scan      List"), std::string::npos) << r.out;
  EXPECT_NE(r.out.find("--limit"), std::string::npos) << r.out;
}

TEST_F(TinyKvCtl, ReadsAndPrintsTuples) {
  const std::string lines = R"-(put \("a b", 10) x
put "\("a b", 9)" y
put \("a bc") z
put (7) text
put --raw \(7 literal
)-";
  EXPECT_EQ(Run({}, lines).exit, 0);
  EXPECT_EQ(Run({"scan", R"(\("a b"))", "--prefix"}).out,
            "\\(\"a b\", 9)\ty\n\\(\"a b\", 10)\tx\n");
  EXPECT_EQ(Run({}, R"(scan --count --end=\("a b", 10))").out, "1\n");
  EXPECT_EQ(Run({"scan", "(", "--keys-only"}).out, "(7)\n\\\\(7\n");
  const auto objects = ParseJsonLines(Run({"--json", "get", R"(\("a bc"))"}).out);
  EXPECT_EQ(objects.at(0)["key"], R"(\x06a bc\x00\x01)");
  EXPECT_TRUE(Contains(Run({"dump", "-"}).out, "\\x06a bc\\x00\\x01\tz\n"));
}

TEST_F(TinyKvCtl, KeepsNothingOfALineForTheNextOne) {
  const Result r = Run({},
                       "put a 1 --cf lock\nput a 2\nput b 3\nscan a --prefix --keys-only\n"
                       "scan --count --wrong\nscan\nget\nget b\n");
  EXPECT_EQ(r.out, "ok\nok\nok\na\na\t2\nb\t3\n3\n");
  EXPECT_TRUE(Contains(r.err, "KEY is required"));
}

TEST_F(TinyKvCtl, FindsWhatUpHasStartedHereOrAbove) {
  folder_ = Path("checkout/deep/inside");
  std::filesystem::create_directories(folder_);
  std::filesystem::create_directories(Path("checkout/.tinykv"));
  const std::string file = Path("checkout/.tinykv/cluster.json");
  WriteFile(file, Concat(R"({"stage":3,"members":[{"name":"scheduler-1","address":"127.0.0.1:1"},)",
                         R"({"address":""},{"address":")", store_.address(), R"("}]})"));
  EXPECT_EQ(Run({"raw", "put", "k", "v"}).exit, 0);
  EXPECT_EQ(store_.contents(ColumnFamily::kDefault).at("k"), "v");

  for (const char* damaged : {"", "{", "[]", R"({"members":7})"}) {
    WriteFile(file, damaged);
    const Result r = Run({"raw", "get", "k"});
    EXPECT_EQ(r.exit, 2);
    EXPECT_TRUE(Contains(r.err, file + " is not what ./tinykv up writes"));
  }
  EXPECT_EQ(Run({"--address", store_.address(), "raw", "get", "k"}).exit, 0);
}

TEST_F(TinyKvCtl, ShowsTheStoresOfACluster) {
  ToyStore leader;
  kvrpcpb::StoreStatusResponse status = StatusOf(1, "follower", 4, 7);
  AddStore(status, 1, store_.address());
  AddStore(status, 2, leader.address());
  store_.Report(status);
  leader.Report(StatusOf(2, "leader", 5, 10));

  Result r = Run({"cluster"});
  EXPECT_EQ(r.exit, 0) << r.err;
  std::istringstream lines(r.out);
  std::vector<std::string> words((std::istream_iterator<std::string>(lines)), {});
  const std::vector<std::string> expected = {
      "store",    "address", "role",   "term",  "first", "last",   "commit",
      "applied",  "lag",     "region", "epoch", "keys",  "1",      store_.address(),
      "follower", "4",       "3",      "10",    "10",    "7",      "3",
      "1",        "1/2",     "up",     "to",    "\"m\"", "2",      leader.address(),
      "leader",   "5",       "3",      "10",    "10",    "10",     "0",
      "1",        "1/2",     "up",     "to",    "\"m\"", "region", "1:",
      "store",    "2",       "leads",  "it",    "in",    "term",   "5"};
  EXPECT_EQ(words, expected) << r.out;

  r = Run({"--json", "cluster"});
  const auto objects = ParseJsonLines(r.out);
  ASSERT_EQ(objects.size(), 3u);
  EXPECT_EQ(objects[0]["store"], 1);
  EXPECT_EQ(objects[0]["answers"], true);
  EXPECT_EQ(objects[0]["peers"][0]["lag"], 3);
  EXPECT_EQ(objects[0]["peers"][0]["end"], "m");
  EXPECT_EQ(objects[1]["peers"][0]["role"], "leader");
  EXPECT_EQ(objects[2].dump(), "{\"region\":1,\"leader\":2,\"term\":5}");
}

TEST_F(TinyKvCtl, SaysWhereABackupIs) {
  Result r = Run({"backup", "monday"});
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_EQ(r.out, "store 1: /toy/monday, applied up to entry 9, 30 bytes\n");
  r = Run({"--json", "backup", "monday"});
  EXPECT_EQ(r.out, "{\"store\":1,\"directory\":\"/toy/monday\",\"applied\":9,\"bytes\":30}\n");
  EXPECT_EQ(Run({"backup"}).exit, 2);
}

TEST_F(TinyKvCtl, SaysWhatIsWrongWithACluster) {
  kvrpcpb::StoreStatusResponse status = StatusOf(1, "leader", 4, 10);
  AddStore(status, 1, store_.address());
  const std::string gone = ToyStore().address();
  AddStore(status, 2, gone);
  status.set_stopped("a full disk");
  store_.Report(status);
  Result r = Run({"cluster"});
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, gone + "  does not answer: "));
  EXPECT_TRUE(Contains(r.out, "has stopped: a full disk"));
  const auto objects = ParseJsonLines(Run({"--json", "cluster"}).out);
  ASSERT_EQ(objects.size(), 3u);
  EXPECT_EQ(objects[1]["store"], 2);
  EXPECT_EQ(objects[1]["answers"], false);
  EXPECT_EQ(objects[1]["code"], "UNAVAILABLE");

  store_.Report(StatusOf(1, "candidate", 4, 10));
  r = Run({"cluster"});
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "region 1: no store leads it"));

  ToyStore simple;
  r = Run({"--address", simple.address(), "cluster"});
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "does not report its state: the toy knows no regions"));

  kvrpcpb::StoreStatusResponse other = StatusOf(3, "leader", 4, 10);
  other.set_cluster_id(2);
  simple.Report(other);
  r = Run({"--address", Concat(store_.address(), ",", simple.address()), "cluster"});
  EXPECT_EQ(r.exit, 2);
  EXPECT_TRUE(Contains(r.err, "of cluster 1, the one at"));
}

}  // namespace
}  // namespace tinykv::ctl
