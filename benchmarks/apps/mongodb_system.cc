// MongoDB gets the commands of its drivers, in OP_MSG. They have no pipelines, so a transaction
// takes three round trips: find, one command with all writes, and commitTransaction.
#include <utility>

#include "benchmarks/apps/bson.h"
#include "benchmarks/apps/socket.h"
#include "benchmarks/apps/system.h"
#include "common/base/coding.h"
#include "common/base/status.h"
#include "common/env/wait_for.h"

namespace tinykv::bench::apps {
namespace {

constexpr uint32_t kOpMsg = 2013;
// The header has the length, two ids, the opcode, the flags, and the kind of the only section.
constexpr size_t kMongoHeaderBytes = 5 * 4 + 1;
constexpr char kUuidSubtype = 4;
constexpr int64_t kWriteConflict = 112;
constexpr int64_t kBulkWriteWireVersion = 25;  // MongoDB 8.0
constexpr char kDatabase[] = "bench";
constexpr char kCollection[] = "records";

// A Reply is valid until the next command of its session.
using Reply = std::vector<BsonField>;

absl::Status StatusOfReply(const Reply& reply) {
  if (FieldOf(reply, "ok").Number() != 1) {
    const int64_t code = FieldOf(reply, "code").Number();
    const std::string text = Concat("MongoDB: ", FieldOf(reply, "errmsg").content, " (", code, ")");
    return code == kWriteConflict ? absl::AbortedError(text) : Internal(text);
  }
  for (const char* name : {"writeErrors", "writeConcernError"}) {
    const BsonField error = FieldOf(reply, name);
    if (error.type != 0) return Internal("MongoDB: ", name, ": ", Quote(error.content, 400));
  }
  if (FieldOf(reply, "nErrors").Number() == 0) return absl::OkStatus();
  return Internal("MongoDB: bulkWrite: ", Quote(FieldOf(reply, "cursor").content, 400));
}

absl::StatusOr<Records> RecordsOfReply(const Reply& reply) {
  TKV_ASSIGN_OR_RETURN(const auto cursor, ParseBson(FieldOf(reply, "cursor").content));
  TKV_ASSIGN_OR_RETURN(const auto batch, ParseBson(FieldOf(cursor, "firstBatch").content));
  Records records;
  for (const BsonField& document : batch) {
    TKV_ASSIGN_OR_RETURN(const auto fields, ParseBson(document.content));
    records.push_back({static_cast<Key>(FieldOf(fields, "_id").Number()),
                       std::string(FieldOf(fields, "value").content)});
  }
  return records;
}

Bson FindCommand(const std::vector<Key>& keys) {
  Bson command = Bson().Text("find", kCollection).Bool("singleBatch", true);
  if (keys.size() == 1) {
    return command.Document("filter", Bson().Int("_id", keys[0])).Int("limit", 1);
  }
  Bson list;
  for (const Key key : keys) list.Int(list.NextIndex(), key);
  return command.Document("filter", Bson().Document("_id", Bson().Array("$in", list)));
}

// Returns one command, in which inserts are upserts.
Bson UpdateCommand(const Writes& writes) {
  Bson updates;
  for (const Records* records : {&writes.updates, &writes.inserts}) {
    for (const Record& record : *records) {
      updates.Push(Bson()
                       .Document("q", Bson().Int("_id", record.key))
                       .Document("u", Bson().Document("$set", Bson().Bytes("value", record.value)))
                       .Bool("upsert", records == &writes.inserts));
    }
  }
  return Bson().Text("update", kCollection).Array("updates", updates).Text("$db", kDatabase);
}

// Returns one command with real inserts.
Bson BulkWriteCommand(const Writes& writes) {
  Bson operations;
  for (const Record& record : writes.updates) {
    const Bson change = Bson().Document("$set", Bson().Bytes("value", record.value));
    operations.Push(Bson()
                        .Int("update", 0)
                        .Document("filter", Bson().Int("_id", record.key))
                        .Document("updateMods", change));
  }
  for (const Record& record : writes.inserts) {
    const Bson document = Bson().Int("_id", record.key).Bytes("value", record.value);
    operations.Push(Bson().Int("insert", 0).Document("document", document));
  }
  return Bson()
      .Int("bulkWrite", 1)
      .Array("ops", operations)
      .Array("nsInfo", Bson().Push(Bson().Text("ns", Concat(kDatabase, ".", kCollection))))
      .Bool("errorsOnly", true)
      .Text("$db", "admin");
}

Bson CommitCommand() {
  return Bson()
      .Int("commitTransaction", 1)
      .Document("writeConcern", Bson().Text("w", "majority").Bool("j", true))
      .Text("$db", "admin");
}

Bson ScanCommand(KeyRange range) {
  const Bson bounds = Bson().Int("$gte", range.start).Int("$lt", range.end);
  return Bson()
      .Text("find", kCollection)
      .Document("filter", Bson().Document("_id", bounds))
      .Document("sort", Bson().Int("_id", 1))
      .Int("limit", range.limit)
      .Int("batchSize", range.limit)
      .Bool("singleBatch", true)
      .Text("$db", kDatabase);
}

// Only the first member may become the primary. The others replicate directly from it.
Bson InitiateCommand(const Addresses& addresses) {
  Bson members;
  for (size_t i = 0; i < addresses.size(); ++i) {
    members.Push(Bson().Int("_id", i).Text("host", addresses[i]).Int("priority", i == 0 ? 1 : 0));
  }
  const Bson config = Bson()
                          .Text("_id", "bench")
                          .Array("members", members)
                          .Document("settings", Bson().Bool("chainingAllowed", false));
  return Bson().Document("replSetInitiate", config).Text("$db", "admin");
}

class MongoSession final : public Session {
 public:
  // `number` must differ from that of all other sessions.
  MongoSession(Socket socket, uint64_t number, bool has_bulk_write)
      : socket_(std::move(socket)), has_bulk_write_(has_bulk_write) {
    id_.Bytes("id", TextOfKey(number), kUuidSubtype);
  }

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    ++transaction_;
    has_started_ = false;
    Values values;
    if (!work.changed.empty()) {
      Bson find = FindCommand(work.AllKeys()).Text("$db", kDatabase);
      TKV_CO_ASSIGN_OR_RETURN(const Reply found, co_await RunInTransaction(std::move(find)));
      TKV_CO_ASSIGN_OR_RETURN(Records records, RecordsOfReply(found));
      for (Record& record : records) values[record.key] = std::move(record.value);
    }
    TKV_CO_ASSIGN_OR_RETURN(const Writes writes, work.compute(values));
    Bson write = has_bulk_write_ && !writes.inserts.empty() ? BulkWriteCommand(writes)
                                                            : UpdateCommand(writes);
    absl::StatusOr<Reply> reply = co_await RunInTransaction(std::move(write));
    if (reply.ok()) reply = co_await RunInTransaction(CommitCommand());
    co_return reply.status();
  }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    TKV_CO_ASSIGN_OR_RETURN(const Reply reply, co_await Run(ScanCommand(range)));
    co_return RecordsOfReply(reply);
  }

  asio::awaitable<absl::StatusOr<Reply>> Run(Bson command) {
    std::string body;
    command.AppendTo(body);
    std::string message;
    PutFixed32(&message, kMongoHeaderBytes + body.size());
    PutFixed32(&message, ++requests_);
    PutFixed32(&message, 0);
    PutFixed32(&message, kOpMsg);
    message.resize(kMongoHeaderBytes);
    TKV_CO_RETURN_IF_ERROR(socket_.Send(message.append(body)));
    TKV_CO_RETURN_IF_ERROR(co_await socket_.Receive(kMongoHeaderBytes));
    const size_t size = DecodeFixed32(socket_.received().data());
    if (size < kMongoHeaderBytes) co_return Internal("MongoDB's answer is too short");
    TKV_CO_RETURN_IF_ERROR(co_await socket_.Receive(size));
    const std::string_view answer = socket_.received().substr(0, size);
    socket_.Consume(size);
    TKV_CO_ASSIGN_OR_RETURN(Reply reply, ParseBson(answer.substr(kMongoHeaderBytes)));
    TKV_CO_RETURN_IF_ERROR(StatusOfReply(reply));
    co_return reply;
  }

 private:
  asio::awaitable<absl::StatusOr<Reply>> RunInTransaction(Bson command) {
    command.Document("lsid", id_).Int("txnNumber", transaction_).Bool("autocommit", false);
    if (!std::exchange(has_started_, true)) {
      command.Bool("startTransaction", true);
      command.Document("readConcern", Bson().Text("level", "snapshot"));
    }
    return Run(std::move(command));
  }

  Socket socket_;
  const bool has_bulk_write_;
  Bson id_;
  uint32_t requests_ = 0;
  uint64_t transaction_ = 0;
  bool has_started_ = false;
};

class MongoSystem final : public System {
 public:
  explicit MongoSystem(Addresses addresses) : addresses_(std::move(addresses)) {}

  absl::Status Prepare() override {
    for (const std::string& address : addresses_) {
      TKV_RETURN_IF_ERROR(Socket::Connect(address).status());
    }
    if (!is_initiated_)
      TKV_RETURN_IF_ERROR(Ask(addresses_[0], InitiateCommand(addresses_)).status());
    is_initiated_ = true;
    const Bson hello = Bson().Int("hello", 1).Text("$db", "admin");
    TKV_ASSIGN_OR_RETURN(wire_version_, Ask(addresses_[0], hello, "maxWireVersion"));
    for (const std::string& address : addresses_) {
      const char* role = address == addresses_[0] ? "isWritablePrimary" : "secondary";
      TKV_ASSIGN_OR_RETURN(const int64_t has_role, Ask(address, hello, role));
      if (has_role == 0) return Unavailable(address, " has not joined the replica set");
    }
    const Bson create = Bson()
                            .Text("create", kCollection)
                            .Document("writeConcern", Bson().Int("w", addresses_.size()))
                            .Text("$db", kDatabase);
    return Ask(addresses_[0], create).status();
  }

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    TKV_ASSIGN_OR_RETURN(Socket socket, Socket::Connect(addresses_[0]));
    return std::make_unique<MongoSession>(std::move(socket), ++sessions_,
                                          wire_version_ >= kBulkWriteWireVersion);
  }

 private:
  // Runs a command, and returns a number of its reply.
  static absl::StatusOr<int64_t> Ask(const std::string& address, const Bson& command,
                                     std::string_view field = "ok") {
    TKV_ASSIGN_OR_RETURN(Socket socket, Socket::Connect(address));
    MongoSession session(std::move(socket), 0, /*has_bulk_write=*/false);
    TKV_ASSIGN_OR_RETURN(const Reply reply, WaitFor(InlineExecutor(), session.Run(command)));
    return FieldOf(reply, field).Number();
  }

  const Addresses addresses_;
  bool is_initiated_ = false;
  int64_t wire_version_ = 0;
  uint64_t sessions_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenMongoDb(const Addresses& addresses) {
  return std::make_unique<MongoSystem>(addresses);
}

}  // namespace tinykv::bench::apps
