// These tests run the commands of tinykv-ctl for transactions, with a real server.
#include <sys/stat.h>

#include <chrono>
#include <cstdint>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <grpcpp/generic/generic_stub.h>

#include "common/base/proto_text.h"
#include "common/base/text_test_util.h"
#include "common/client/connection.h"
#include "common/client/scheduler_connection.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/security/access_policy.h"
#include "common/storage/timestamp.h"
#include "common/transport/wire_bytes.h"
#include "graders/process/tinykv_ctl_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv::ctl {
namespace {

class TxnCtl : public TinyKvCtl {
 protected:
  Result Command(std::vector<std::string> words, std::string_view in = "") {
    words.insert(words.begin(), {"--address", address_, "--deadline", "60s"});
    return Run(std::move(words), in);
  }

  // Runs a session that scans a range and writes, while another client writes into that range.
  // Returns the errors of the session.
  std::string CommitAfterAPhantom(const std::string& isolation, const std::string& begin) {
    const TemporaryDirectory folder;
    const ChildProcess::Options files = {.input_file = Concat(folder.path(), "/in"),
                                         .error_file = Concat(folder.path(), "/err")};
    EXPECT_EQ(mkfifo(files.input_file.c_str(), 0600), 0);
    std::fstream typed(files.input_file);  // This also opens it for reading, so it does not block.
    std::vector<std::string> words = {
        ProgramPath("tinykv-ctl"), "--address", address_, "--deadline", "60s", "txn"};
    if (!isolation.empty()) words.push_back("--isolation=" + isolation);
    const auto session = ChildProcess::StartWith(files, words).value();
    typed << begin << "\nhelp" << std::endl;  // There is output even if the first line fails.
    EXPECT_TRUE(session->ReadLine().value().starts_with("began at "));
    EXPECT_EQ(Command({"put", "room/bob", "1"}).exit, 0);
    typed << "scan room/ room0\nput room/ann 1\ncommit\nquit" << std::endl;
    const int status = session->Wait();
    std::string errors = ReadFile(files.error_file);
    EXPECT_EQ(status, errors.empty() ? 0 : 2);
    return errors;
  }

  const std::string address_ = Local(FreePort());
  // Some tests create locks that are an hour old. Garbage collection must not remove them.
  StoreProcess server_{{"--data", Path("data"), "--listen", address_, "--status-listen",
                        Local(FreePort()), "--cluster.store-id", "1", "--cluster.stores",
                        "1=" + address_, "--cluster.new", "true", "--txn.keep-versions", "24h"},
                       Path("errors")};
};

TEST_F(TxnCtl, ReadsAndWritesNowAndInThePast) {
  const Result put = Command({"--json", "txn", "put", "city", "Hangzhou"});
  ASSERT_EQ(put.exit, 0) << put.out;
  const std::string first = ParseJsonLines(put.out).at(0)["committed"];
  EXPECT_EQ(Command({"txn", "put", "city", "Suzhou"}).exit, 0);
  EXPECT_EQ(Command({"txn", "get", "city"}).out, "Suzhou\n");
  EXPECT_EQ(Command({"txn", "get", "city", "--at", first}).out, "Hangzhou\n");
  EXPECT_EQ(Command({"txn", "get", "city", "--at", "1m"}).exit, 1);
  EXPECT_TRUE(Contains(Command({"txn", "get", "city", "--at", "soon"}).err, "is no time"));

  EXPECT_EQ(Command({"txn", "put", "a\\x00b", "1"}).exit, 0);
  EXPECT_EQ(Command({"txn", "scan"}).out, "a\\x00b\t1\ncity\tSuzhou\n");
  const Result one = Command({"txn", "scan", "--limit", "1"});
  EXPECT_EQ(one.out, "a\\x00b\t1\n");
  EXPECT_TRUE(Contains(one.err, "there are more"));
  EXPECT_EQ(Command({"txn", "scan", "--at", first}).out, "city\tHangzhou\n");
  EXPECT_EQ(Command({"txn", "delete", "city"}).exit, 0);
  EXPECT_EQ(Command({"txn", "get", "city"}).exit, 1);
}

// The cluster stores transactions, so these commands need not say that they use them.
TEST_F(TxnCtl, UsesTransactionsByDefault) {
  WriteFile(Path("value"), "two\nlines");
  EXPECT_TRUE(
      Command({"put", "file", "--value-file", Path("value")}).out.starts_with("committed at "));
  EXPECT_EQ(Command({"get", "file"}).out, "two\\x0alines\n");
  EXPECT_TRUE(Contains(Command({"put", "", "1"}).err, "the key is empty"));

  std::string lines;
  for (int i = 100; i < 700; ++i) lines += Concat("k", i, "\t", i, '\n');
  EXPECT_TRUE(Contains(Command({"load", "-"}, lines).err, "loaded 600 records"));
  const std::string loaded =
      ParseJsonLines(Command({"--json", "put", "last", "1"}).out).at(0)["committed"];
  EXPECT_EQ(Command({"delete", "k100"}).exit, 0);
  EXPECT_EQ(Command({"dump", "--start", "k", "--end", "l", "--at", loaded}).out, lines);
  EXPECT_EQ(Command({"scan", "k", "--limit", "1"}).out, "k101\t101\n");
  const Result wrong = Command({"load", "-"}, "a\t1\nb 2\n");
  EXPECT_TRUE(Contains(wrong.err, "standard input:2: no tab")) << wrong.err;
  EXPECT_TRUE(Contains(wrong.err, "nothing was written")) << wrong.err;
}

TEST_F(TxnCtl, ListsAllPairsAndVersionsForAProgram) {
  std::string lines;
  for (int i = 1000; i < 3500; ++i) lines += Concat("k", i, "\tv\n");
  ASSERT_EQ(Command({"load", "-"}, lines).exit, 0);
  EXPECT_TRUE(Command({"txn"}, "begin\nscan\n").out.ends_with(lines));

  std::string puts;
  for (int i = 0; i < 101; ++i) puts += "put often 1\n";
  ASSERT_EQ(Command({}, puts).exit, 0);
  EXPECT_GE(ParseJsonLines(Command({"--json", "mvcc", "often"}).out).size(), 101u);
  EXPECT_TRUE(Contains(Command({"mvcc", "often", "--limit", "100"}).err, "there are more"));
}

TEST_F(TxnCtl, WritesOnlyIfTheKeyIsAsExpected) {
  EXPECT_EQ(Command({"put", "k", "1", "--if-value", ""}).err,
            "not written: the key does not exist\n");
  EXPECT_EQ(Command({"put", "k", "1", "--if-missing"}).exit, 0);
  const Result second = Command({"--json", "put", "k", "2", "--if-missing"});
  EXPECT_EQ(second.exit, 1);
  EXPECT_EQ(second.out, R"({"key":"k","ok":false,"value":"1"})" + std::string("\n"));
  EXPECT_EQ(Command({"delete", "k", "--if-value", "2"}).err, "not written: the value is 1\n");
  EXPECT_EQ(Command({"put", "k", "3", "--if-value", "1"}).exit, 0);
  EXPECT_TRUE(Contains(Command({"put", "k", "4", "--ttl", "5s"}).err, "only raw keys can expire"));
  EXPECT_EQ(Command({"get", "k"}).out, "3\n");
}

TEST_F(TxnCtl, PrintsTheChangesAfterATimestamp) {
  const auto commit = [&](std::vector<std::string> words) -> std::string {
    words.insert(words.begin(), "--json");
    return ParseJsonLines(Command(std::move(words)).out).at(0)["committed"];
  };
  const std::string first = commit({"put", "b", "1"});
  const std::string second = commit({"put", "b", "2"});
  commit({"put", "c", "3"});
  const std::string last = commit({"delete", "b"});
  EXPECT_EQ(Command({"watch", "b", "--end", "c", "--after", first, "--no-follow"}).out,
            Concat(second, "\tput\tb\t2\n", last, "\tdelete\tb\n"));
  const auto lines =
      ParseJsonLines(Command({"--json", "watch", "--after", "1m", "--no-follow"}).out);
  ASSERT_EQ(lines.size(), 5u);
  EXPECT_EQ(Command({"watch", "--after", lines[4]["complete"], "--no-follow"}).out, "");
}

TEST_F(TxnCtl, ShowsTheRecordsOfAKey) {
  const std::string value(300, 'v');
  ASSERT_EQ(Command({"txn", "put", "k", value}).exit, 0);
  ASSERT_EQ(Command({"txn", "delete", "k"}).exit, 0);
  const std::vector<Json> records = ParseJsonLines(Command({"--json", "mvcc", "k"}).out);
  ASSERT_EQ(records.size(), 2u);
  EXPECT_EQ(records[0]["kind"], "delete");
  EXPECT_EQ(records[1]["value"], value);
  EXPECT_TRUE(Contains(Command({"mvcc", "k"}).out, "write   "));
  EXPECT_EQ(Command({"mvcc", "x"}).out, "no records\n");
  EXPECT_EQ(Command({"locks"}).out, "no locks\n");
}

TEST_F(TxnCtl, RunsASession) {
  const Result session = Command({"txn"},
                                 "get a\nbegin\nput a 1\nget a\ncommit\nbegin\nput b 2\nrollback\n"
                                 "begin\nscan\nlock a\ncommit\nput a\nnonsense\nquit\n");
  EXPECT_EQ(session.exit, 2);
  EXPECT_TRUE(Contains(session.out, "\n1\ncommitted at ")) << session.out;
  EXPECT_TRUE(Contains(session.out, "rolled back\n")) << session.out;
  EXPECT_TRUE(Contains(session.out, "\na\t1\ncommitted at ")) << session.out;
  EXPECT_TRUE(Contains(session.err, "there is no transaction; write begin")) << session.err;
  EXPECT_TRUE(Contains(session.err, "write: put KEY VALUE")) << session.err;
  EXPECT_TRUE(Contains(session.err, "there is no command \"nonsense\"")) << session.err;
}

TEST_F(TxnCtl, ChoosesTheLevelOfASessionOrOfOneTransaction) {
  EXPECT_TRUE(Contains(CommitAfterAPhantom("", "begin"), "room/bob"));
  EXPECT_TRUE(Contains(CommitAfterAPhantom("snapshot", "begin serializable"), "room/bob"));
  EXPECT_TRUE(Contains(CommitAfterAPhantom("serializable", "begin"), "room/bob"));
  EXPECT_TRUE(Contains(Command({"txn"}, "begin strict\nput room/ann 1\ncommit\n").err, "no level"));
  EXPECT_EQ(Command({"txn", "--isolation", "strict"}).exit, 2);
  EXPECT_EQ(Command({"get", "room/ann"}).exit, 1);
  EXPECT_EQ(CommitAfterAPhantom("snapshot", "begin"), "");
  EXPECT_EQ(CommitAfterAPhantom("serializable", "begin snapshot"), "");
}

TEST_F(TxnCtl, AddsToCountersAndDeletesRanges) {
  const Result added = Command({"txn"}, "begin\nput a x\nput b x\nadd n 5\nadd n -7\ncommit\n");
  EXPECT_TRUE(Contains(added.out, "\n5\n-2\ncommitted at ")) << added.out << added.err;
  for (const char* line : {"add n 1.5", "add a 1", "delete-range a", "delete-range n a"}) {
    EXPECT_EQ(Command({"txn"}, Concat("begin\nput z 1\n", line, "\ncommit\n")).exit, 2) << line;
  }
  EXPECT_EQ(Command({"txn"}, "begin\nput c x\ndelete-range b n\ncommit\n").exit, 0);
  EXPECT_EQ(Command({"scan"}).out, "a\tx\nn\t-2\n");
}

// Tuples sort before the text "--prefix", so as an end it would include all later tenants.
TEST_F(TxnCtl, TakesNoFlagForTheEndOfARange) {
  ASSERT_EQ(Command({"txn"}, "begin\nput \\x01a 1\nput \\x02b 2\ncommit\n").exit, 0);
  EXPECT_EQ(Command({"txn"}, "begin\ndelete-range \\x01 --prefx\ncommit\n").exit, 2);
  EXPECT_EQ(Command({"txn"}, "begin\ndelete-range \"\" --prefix\ncommit\n").exit, 2);
  EXPECT_EQ(Command({"txn"}, "begin\ndelete-range \\x01 --prefix\ncommit\n").exit, 0);
  EXPECT_EQ(Command({"scan"}).out, "\\x02b\t2\n");
}

TEST_F(TxnCtl, CommitsNoHalfOfAScript) {
  for (const char* script :
       {"begin\nput ann 90\nput bob 110 coins\ncommit\n",
        "begin\nput bob \"110\nput ann 90\ncommit\n",
        "begin\nput bob 110\nbegin\nput ann 90\ncommit\n", "begin\nput ann 90\n"}) {
    EXPECT_EQ(Command({"txn"}, script).exit, 2) << script;
    EXPECT_EQ(Command({}, script).exit, 2) << script;
    EXPECT_EQ(Command({"scan"}).out, "") << script;
  }
  EXPECT_EQ(Command({"txn"},
                    "\xef\xbb\xbf"
                    "begin\r\n\r\nput ann 90\r\ncommit\r\nquit\r\n")
                .exit,
            0);
  EXPECT_EQ(Command({"scan"}).out, "ann\t90\n");
}

// LockingClient sends the requests of transactions one by one, and never ends them by itself.
class LockingClient {
 public:
  explicit LockingClient(const std::string& address,
                         std::shared_ptr<const Credentials> credentials = {})
      : connection_(*Connection::Open({.address = address,
                                       .credentials = std::move(credentials),
                                       .deadline = std::chrono::minutes(1)})) {}

  // Locks some keys. The first one is the primary key.
  void Lock(uint64_t start, uint64_t ttl_ms, const std::vector<std::string>& keys,
            bool skips_primary = false) {
    kvrpcpb::PrewriteRequest request;
    request.set_start_version(start);
    request.set_lock_ttl(ttl_ms);
    request.set_primary_lock(keys.front());
    for (const std::string& key : keys) request.add_mutations()->set_key(key);
    if (skips_primary) request.mutable_mutations()->DeleteSubrange(0, 1);
    EXPECT_TRUE(connection_->Call(&Connection::Rpcs::KvPrewrite, request)->errors().empty());
  }
  void Commit(uint64_t start, uint64_t commit, const std::string& key) {
    kvrpcpb::CommitRequest request;
    request.set_start_version(start);
    request.set_commit_version(commit);
    request.add_keys(key);
    EXPECT_FALSE(connection_->Call(&Connection::Rpcs::KvCommit, request)->has_error());
  }
  void RollBack(uint64_t start, const std::string& key) {
    kvrpcpb::BatchRollbackRequest request;
    request.set_start_version(start);
    request.add_keys(key);
    EXPECT_FALSE(connection_->Call(&Connection::Rpcs::KvBatchRollback, request)->has_error());
  }
  void Resolve(uint64_t start, uint64_t commit) {
    kvrpcpb::ResolveLockRequest claim;
    claim.set_start_version(start);
    claim.set_commit_version(commit);
    EXPECT_TRUE(connection_->Call(&Connection::Rpcs::KvResolveLock, claim).ok());
  }
  // Claims that all locks have expired.
  kvrpcpb::CheckTxnStatusResponse CheckStatus(uint64_t start, const std::string& key) {
    kvrpcpb::CheckTxnStatusRequest claim;
    claim.set_lock_ts(start);
    claim.set_primary_key(key);
    claim.set_current_ts(~uint64_t{0});
    return connection_->Call(&Connection::Rpcs::KvCheckTxnStatus, claim).value();
  }
  // Returns the error of a prewrite.
  std::string Refusal(uint64_t start, const std::string& key) {
    kvrpcpb::PrewriteRequest request;
    request.set_start_version(start);
    request.set_primary_lock(key);
    request.add_mutations()->set_key(key);
    return ProtoText(connection_->Call(&Connection::Rpcs::KvPrewrite, request).value());
  }

 private:
  const std::unique_ptr<Connection> connection_;
};

TEST_F(TxnCtl, ShowsHowTheTransactionsOfLocksStand) {
  constexpr uint64_t kHourMs = 60 * 60 * 1000;
  const Json put = ParseJsonLines(Command({"--json", "put", "k", "1"}).out).at(0);
  const uint64_t now = std::stoull(put["committed"].get<std::string>());
  const uint64_t old = now - (kHourMs << kLogicalBits);
  LockingClient client(address_);
  client.Lock(now, kHourMs, {"new"});
  client.Lock(old, 2 * kHourMs, {"slow"});
  client.Lock(old + 1, 1, {"dead"});
  client.Lock(old + 2, 1, {"primary-1", "committed"});
  client.Commit(old + 2, old + 3, "primary-1");
  client.Lock(old + 4, 1, {"primary-2", "failed"});
  client.RollBack(old + 4, "primary-2");

  std::map<std::string, std::string> states;
  for (const Json& lock : ParseJsonLines(Command({"--json", "locks"}).out)) {
    states[lock["key"]] = lock["transaction"];
  }
  EXPECT_TRUE(states["committed"].starts_with("committed at "));
  states.erase("committed");
  const std::map<std::string, std::string> others = {
      {"new", "running"}, {"slow", "running"}, {"dead", "expired"}, {"failed", "rolled back"}};
  EXPECT_EQ(states, others);

  const std::string older = Command({"locks", "--older", "30m"}).out;
  EXPECT_TRUE(Contains(older, "\"dead\"")) << older;
  EXPECT_FALSE(Contains(older, "\"new\"")) << older;
  EXPECT_EQ(Command({"locks", "--older", "2h"}).out, "no locks\n");
  EXPECT_TRUE(Contains(Command({"locks", "--older", "soon"}).err, "is no time")) << older;
}

// A hand-out refuses raw writes, and the database keeps them apart.
TEST_F(TxnCtl, RawWritesCannotChangeRecords) {
  Command({"raw", "put", R"(k\0\0\0\0\0\0\0\xf8)", "no lock", "--cf", "lock"});
  EXPECT_EQ(Command({"put", "k", "1"}).exit, 0);
  EXPECT_EQ(Command({"locks"}).out, "no locks\n");
  EXPECT_EQ(Command({"raw", "scan", "--records", "--cf", "write", "--count"}).out, "1\n");
}

// TiKV's clients raise the safe point, and expect the stores to do the rest.
TEST_F(TinyKvCtl, StoreDeletesVersionsWhileAClientKeepsRaisingTheSafePoint) {
  const std::string address = Local(FreePort());
  const StoreProcess server({"--data", Path("data"), "--listen", address, "--status-listen",
                             Local(FreePort()), "--cluster.store-id", "1", "--cluster.stores",
                             "1=" + address, "--cluster.new", "true", "--txn.keep-versions", "10s"},
                            Path("errors"));
  const auto ask = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"--address", address, "--deadline", "60s", "--json"});
    return Run(std::move(words)).out;
  };
  const auto put = [&]() -> std::string {
    return ParseJsonLines(ask({"put", "k", "1"})).at(0)["committed"];
  };
  const auto timers = MakeThreadExecutor({.threads = 1, .name = "timers"});
  const auto scheduler = SchedulerConnection::Open(
      {.address = address, .clock = &SystemClock(), .executor = timers.get()});
  ASSERT_TRUE(scheduler.ok()) << scheduler.status();
  const auto raise = [&](uint64_t safe_point) {
    schedulerpb::UpdateGCSafePointRequest request;
    request.set_safe_point(safe_point);
    return WaitFor(InlineExecutor(),
                   (*scheduler)->Call(&SchedulerConnection::Rpcs::UpdateGCSafePoint, request))
        .status();
  };

  const std::string first = put();
  ASSERT_TRUE(Contains(ask({"mvcc", "k"}), first));
  const Duration end = SystemClock().Now() + kTimeout;
  while (Contains(ask({"mvcc", "k"}), first)) {
    ASSERT_LT(SystemClock().Now(), end) << "the first version was not deleted";
    ASSERT_TRUE(raise(std::stoull(put())).ok());
  }
  EXPECT_TRUE(Contains(MessageOf(raise(~uint64_t{0})), "is in the future"));
  EXPECT_EQ(ParseJsonLines(ask({"get", "k"})).at(0)["value"], "1");
}

// Roles runs a server without TLS that has a user for each role. The user has the name of the role.
class Roles : public TinyKvCtl {
 protected:
  Result As(const std::string& user, std::vector<std::string> words) {
    words.insert(words.begin(),
                 {"--address", address_, "--deadline", "60s", "--token-file", TokenFile(user)});
    return Run(std::move(words));
  }

  std::shared_ptr<const Credentials> CredentialsOf(const std::string& user) const {
    return *Credentials::Load({}, TokenFile(user));
  }

  // Returns the first user whom the server allows to call `method`. The requests are malformed, so
  // that they have no effect.
  std::string LowestUserFor(const std::string& method) const {
    for (const std::string user : {"stranger", "read", "write", "admin", "store"}) {
      grpc::GenericStub stub(
          Credentials::MakeChannel(CredentialsOf(user).get(), address_, grpc::ChannelArguments()));
      grpc::ClientContext context;
      const grpc::ByteBuffer request = ToByteBuffer("\xff");
      grpc::ByteBuffer response;
      std::promise<absl::Status> done;
      stub.UnaryCall(&context, method, grpc::StubOptions(), &request, &response,
                     [&](const grpc::Status& status) { done.set_value(FromGrpc(status)); });
      const absl::Status status = done.get_future().get();
      if (!absl::IsUnauthenticated(status) && !absl::IsPermissionDenied(status)) return user;
    }
    return "none";
  }

  std::string TokenFile(const std::string& user) const {
    if (!PosixFileSystem().Exists(Path(user))) WriteFile(Path(user), kTokenStart + user);
    return Path(user);
  }
  std::string UsersFile() const {
    std::string text;
    for (const std::string user : {"read", "write", "admin"}) {
      text += Concat(user, " ", user, " ", HashOfToken(kTokenStart + user), "\n");
    }
    WriteFile(Path("users"), text);
    return Path("users");
  }

  static constexpr char kTokenStart[] = "the-long-token-of-";
  const std::string address_ = Local(FreePort());
  StoreProcess server_{
      {"--data", Path("data"), "--listen", address_, "--status-listen", Local(FreePort()),
       "--cluster.store-id", "1", "--cluster.stores", "1=" + address_, "--cluster.new",
       "--security.users-file", UsersFile(), "--security.secret-file", TokenFile("store")},
      Path("errors")};
};

TEST_F(Roles, DecideWhichCommandsWork) {
  EXPECT_EQ(As("write", {"put", "k", "1"}).exit, 0);
  EXPECT_EQ(As("read", {"get", "k"}).out, "1\n");
  EXPECT_TRUE(Contains(As("stranger", {"get", "k"}).err, "no user has this token"));
  const std::string refusal = As("read", {"put", "k", "2"}).err;
  EXPECT_TRUE(Contains(refusal, "needs the role write, but user \"read\" has the role read"));
  EXPECT_TRUE(Contains(As("write", {"backup", "monday"}).err, "needs the role admin"));
  EXPECT_EQ(As("admin", {"backup", "monday"}).exit, 0);
}

// This test asks for all methods in the proto files, so a new one cannot be open by accident.
TEST_F(Roles, AreNeededForEveryMethod) {
  ASSERT_EQ(As("read", {"get", "k"}).exit, 1);  // Wait for the server.
  std::map<std::string, std::set<std::string>> methods;
  for (const char* name : {"tinykvpb.TinyKv", "schedulerpb.Scheduler"}) {
    const auto* service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    for (int i = 0; i < service->method_count(); ++i) {
      const std::string method(service->method(i)->name());
      methods[LowestUserFor(Concat("/", name, "/", method))].insert(method);
    }
  }
  using Names = std::set<std::string>;
  EXPECT_EQ(methods["stranger"], Names());
  EXPECT_EQ(methods["none"], Names());
  EXPECT_EQ(methods["write"].erase("KvCheckReads"), 1u);
  EXPECT_EQ(methods["write"].erase("KvReserve"), 1u);
  EXPECT_EQ(methods["write"],
            Names({"RawPut", "RawPutWithTTL", "RawCompareAndSwap", "RawDelete", "KvPrewrite",
                   "KvCommit", "KvBatchRollback", "KvTxnHeartBeat", "KvLock"}));
  EXPECT_EQ(methods["admin"],
            Names({"Backup", "ChangeRegion", "Check", "KvGC", "MoveRegion", "PutClusterConfig",
                   "ScatterRegion", "SetStoreState", "UpdateGCSafePoint"}));
  EXPECT_EQ(methods["store"],
            Names({"Raft", "RaftBatches", "Snapshot", "AllocID", "AskSplit", "Bootstrap",
                   "PutStore", "RegionHeartbeat", "StoreHeartbeat"}));
}

TEST_F(Roles, LetAReaderResolveLocksButNotDecideTheirEnd) {
  const Json put = ParseJsonLines(As("write", {"--json", "put", "k", "1"}).out).at(0);
  const uint64_t start = std::stoull(put["committed"].get<std::string>()) - (1000 << kLogicalBits);
  LockingClient writer(address_, CredentialsOf("write"));
  writer.Lock(start, 1, {"primary-1", "committed"});
  writer.Commit(start, start + 1, "primary-1");
  writer.Lock(start + 2, 1, {"primary-2", "failed"});
  writer.Lock(start + 4, 1, {"primary-3", "left"});
  writer.Commit(start + 4, start + 5, "primary-3");

  LockingClient liar(address_, CredentialsOf("read"));
  liar.Resolve(start, 0);
  liar.Resolve(start + 2, start + 3);
  EXPECT_EQ(As("read", {"scan"}).out, "committed\t\nk\t1\nleft\t\nprimary-1\t\nprimary-3\t\n");
  EXPECT_EQ(As("read", {"locks"}).out, "no locks\n");
}

TEST_F(Roles, LetAReaderEndOnlyTransactionsThatHaveExpired) {
  constexpr uint64_t kHourMs = 60 * 60 * 1000;
  const Json put = ParseJsonLines(As("write", {"--json", "put", "k", "1"}).out).at(0);
  const uint64_t committed = std::stoull(put["committed"].get<std::string>());
  const uint64_t start = committed - (1000 << kLogicalBits);
  LockingClient writer(address_, CredentialsOf("write"));
  writer.Lock(start, 1, {"primary", "secondary"});
  writer.Commit(start, start + 1, "primary");
  writer.Lock(start + 2, kHourMs, {"slow"});
  writer.Lock(start + 4, 1, {"absent", "orphan"}, /*skips_primary=*/true);

  LockingClient liar(address_, CredentialsOf("read"));
  EXPECT_TRUE(Contains(liar.CheckStatus(start, "secondary").error().abort(), "the primary key"));
  EXPECT_EQ(liar.CheckStatus(start + 2, "slow").lock_ttl(), kHourMs);
  EXPECT_EQ(liar.CheckStatus(start + 6, "later").action(), kvrpcpb::NoAction);
  EXPECT_EQ(liar.CheckStatus(committed, "k").action(), kvrpcpb::NoAction);
  writer.Commit(start + 2, start + 3, "slow");
  writer.Lock(start + 6, 1, {"later"});
  writer.Commit(start + 6, start + 7, "later");
  EXPECT_EQ(As("read", {"scan"}).out, "k\t1\nlater\t\nprimary\t\nsecondary\t\nslow\t\n");
  EXPECT_EQ(As("read", {"locks"}).out, "no locks\n");

  EXPECT_TRUE(Contains(writer.Refusal(committed + (kHourMs << kLogicalBits), "k"), "the future"));
  EXPECT_EQ(As("write", {"put", "k", "2"}).exit, 0);
}

}  // namespace
}  // namespace tinykv::ctl
