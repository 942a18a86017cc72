// PostgreSQL is called with prepared statements and binary values, in pipelines. So a transaction
// takes two round trips: BEGIN with the reads, and the writes with COMMIT. The manual describes the
// messages in the chapter "Frontend/Backend Protocol".
#include <initializer_list>
#include <utility>

#include "benchmarks/apps/socket.h"
#include "benchmarks/apps/system.h"
#include "common/base/status.h"
#include "common/env/wait_for.h"

namespace tinykv::bench::apps {
namespace {

constexpr uint32_t kProtocolVersion = 3 << 16;
constexpr uint32_t kByteaType = 17;
constexpr uint32_t kBigintType = 20;
constexpr size_t kPostgresHeaderBytes = 5;

// The free space in each page lets an update leave the index alone.
constexpr char kCreateTable[] =
    "CREATE TABLE records (key bigint PRIMARY KEY, value bytea NOT NULL) WITH (fillfactor = 90)";

constexpr std::pair<const char*, const char*> kStatements[] = {
    {"snapshot", "BEGIN ISOLATION LEVEL REPEATABLE READ"},
    {"serializable", "BEGIN ISOLATION LEVEL SERIALIZABLE"},
    {"begin", "BEGIN"},
    {"commit", "COMMIT"},
    {"rollback", "ROLLBACK"},
    {"get", "SELECT key, value FROM records WHERE key = $1"},
    {"get_all", "SELECT key, value FROM records WHERE key = ANY($1)"},
    {"lock_all",
     "SELECT key, value FROM records WHERE key = ANY($1) ORDER BY key FOR NO KEY UPDATE"},
    {"scan", "SELECT key, value FROM records WHERE key >= $1 AND key < $2 ORDER BY key LIMIT $3"},
    {"update", "UPDATE records SET value = $2 WHERE key = $1"},
    {"increment",
     "UPDATE records SET value = (encode(value, 'escape')::bigint + 1)::text::bytea WHERE key = "
     "$1"},
    {"update_all",
     "UPDATE records SET value = given.value FROM unnest($1::bigint[], $2::bytea[]) "
     "AS given (key, value) WHERE records.key = given.key"},
    {"insert_all", "INSERT INTO records SELECT * FROM unnest($1::bigint[], $2::bytea[])"}};

template <size_t Size>
std::string BigEndian(uint64_t number) {
  std::string bytes(Size, '\0');
  for (size_t i = Size; i > 0; number >>= 8) bytes[--i] = static_cast<char>(number);
  return bytes;
}

uint64_t OfBigEndian(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

// Returns the beginning of an array with one dimension and no nulls.
std::string ArrayHeader(uint32_t type, size_t size) {
  return Concat(BigEndian<4>(1), BigEndian<4>(0), BigEndian<4>(type), BigEndian<4>(size),
                BigEndian<4>(1));
}

std::string KeyArray(const std::vector<Key>& keys) {
  std::string array = ArrayHeader(kBigintType, keys.size());
  for (const Key key : keys) array.append(BigEndian<4>(sizeof(key))).append(BigEndian<8>(key));
  return array;
}

// Converts the fields of an ErrorResponse. Each has a letter and a text.
absl::Status PostgresError(std::string_view fields) {
  std::map<char, std::string_view> texts;
  for (size_t end = fields.find('\0'); end != 0 && end < fields.size(); end = fields.find('\0')) {
    texts[fields[0]] = fields.substr(1, end - 1);
    fields.remove_prefix(end + 1);
  }
  const std::string message = Concat("PostgreSQL: ", texts['M'], " (", texts['C'], ")");
  const bool is_conflict = texts['C'] == "40001" || texts['C'] == "40P01";
  return is_conflict ? absl::AbortedError(message) : Internal(message);
}

// Adds a DataRow with a key and a value.
absl::Status AddDataRow(std::string_view row, Records& records) {
  constexpr size_t kKeyOffset = 2 + 4;
  constexpr size_t kValueOffset = kKeyOffset + sizeof(Key) + 4;
  if (row.size() < kValueOffset) return Internal("PostgreSQL has sent an unexpected row");
  records.push_back(
      {OfBigEndian(row.substr(kKeyOffset, sizeof(Key))), std::string(row.substr(kValueOffset))});
  return absl::OkStatus();
}

class PostgresSession final : public Session {
 public:
  PostgresSession(Socket socket, const bool& is_serializable)
      : socket_(std::move(socket)), is_serializable_(is_serializable) {}

  static absl::StatusOr<std::unique_ptr<PostgresSession>> Open(const std::string& address,
                                                               const bool& is_serializable) {
    TKV_ASSIGN_OR_RETURN(Socket socket, Socket::Connect(address));
    const std::string hello =
        Concat(BigEndian<4>(kProtocolVersion), "user", '\0', "postgres", '\0', '\0');
    TKV_RETURN_IF_ERROR(socket.Send(BigEndian<4>(hello.size() + 4) + hello));
    auto session = std::make_unique<PostgresSession>(std::move(socket), is_serializable);
    TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), session->ReadAnswers()).status());
    return session;
  }

  absl::Status PrepareStatements() {
    for (const auto& [name, text] : kStatements) AddParse(name, text);
    return WaitFor(InlineExecutor(), Exchange()).status();
  }

  // Runs a statement without parameters, and blocks until it has ended.
  absl::StatusOr<Records> Query(std::string_view text) {
    AddParse("", text);
    AddCall("");
    return WaitFor(InlineExecutor(), Exchange());
  }

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    const absl::Status status = co_await Attempt(work);
    if (!absl::IsAborted(status)) co_return status;
    AddCall("rollback");
    const absl::StatusOr<Records> ended = co_await Exchange();
    co_return ended.ok() ? status : ended.status();
  }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    AddCall("scan",
            {BigEndian<8>(range.start), BigEndian<8>(range.end), BigEndian<8>(range.limit)});
    return Exchange();
  }

 private:
  asio::awaitable<absl::Status> Attempt(const Work& work) {
    if (work.counter) {  // A single statement commits by itself, in one round trip.
      AddCall("increment", {BigEndian<8>(*work.counter)});
      const absl::StatusOr<Records> added = co_await Exchange();
      co_return added.status();
    }
    AddReads(work);
    Values values;
    if (!work.changed.empty()) {
      TKV_CO_ASSIGN_OR_RETURN(Records records, co_await Exchange());
      for (Record& record : records) values[record.key] = std::move(record.value);
    }
    TKV_CO_ASSIGN_OR_RETURN(const Writes writes, work.compute(values));
    AddWrites(writes);
    const absl::StatusOr<Records> committed = co_await Exchange();
    co_return committed.status();
  }

  // A transaction with several keys locks them, as applications of PostgreSQL do. So it waits for
  // other transactions, and is never repeated. A serializable one is repeated after such a wait. It
  // still locks its keys in order, because PostgreSQL takes a second to find a deadlock.
  void AddReads(const Work& work) {
    if (work.changed.size() == 1 && work.unchanged.empty()) {
      AddCall(is_serializable_ ? "serializable" : "snapshot");
      AddCall("get", {BigEndian<8>(work.changed[0])});
      return;
    }
    AddCall(is_serializable_ ? "serializable" : "begin");
    if (!work.unchanged.empty()) AddCall("get_all", {KeyArray(work.unchanged)});
    if (!work.changed.empty()) AddCall("lock_all", {KeyArray(work.changed)});
  }

  void AddWrites(const Writes& writes) {
    if (writes.updates.size() == 1) {
      AddCall("update", {BigEndian<8>(writes.updates[0].key), writes.updates[0].value});
    } else {
      AddCallForAll("update_all", writes.updates);
    }
    AddCallForAll("insert_all", writes.inserts);
    AddCall("commit");
  }

  void AddCallForAll(std::string_view statement, const Records& records) {
    if (records.empty()) return;
    std::vector<Key> keys;
    std::string values = ArrayHeader(kByteaType, records.size());
    for (const Record& record : records) {
      keys.push_back(record.key);
      values.append(BigEndian<4>(record.value.size())).append(record.value);
    }
    AddCall(statement, {KeyArray(keys), values});
  }

  // Adds the messages Bind and Execute.
  void AddCall(std::string_view statement, std::initializer_list<std::string_view> values = {}) {
    const std::string all_binary = BigEndian<2>(1) + BigEndian<2>(1);
    std::string bind = Concat('\0', statement, '\0', all_binary, BigEndian<2>(values.size()));
    for (const std::string_view value : values) bind.append(BigEndian<4>(value.size())) += value;
    AddMessage('B', bind.append(all_binary));
    AddMessage('E', Concat('\0', BigEndian<4>(0)));
  }

  void AddParse(std::string_view name, std::string_view text) {
    AddMessage('P', Concat(name, '\0', text, '\0', BigEndian<2>(0)));
  }

  void AddMessage(char type, std::string_view body) {
    pipeline_.append(1, type).append(BigEndian<4>(body.size() + 4)).append(body);
  }

  // Sends the pipeline with one Sync. Returns the rows of all its statements, or the first error.
  asio::awaitable<absl::StatusOr<Records>> Exchange() {
    AddMessage('S', "");
    const absl::Status sent = socket_.Send(pipeline_);
    pipeline_.clear();
    if (!sent.ok()) co_return sent;
    co_return co_await ReadAnswers();
  }

  // Reads messages up to ReadyForQuery.
  asio::awaitable<absl::StatusOr<Records>> ReadAnswers() {
    Records records;
    absl::Status status;
    while (true) {
      const std::string_view bytes = socket_.received();
      size_t size = kPostgresHeaderBytes;
      if (bytes.size() >= size) size = std::max(size, 1 + OfBigEndian(bytes.substr(1, 4)));
      if (bytes.size() < size) {
        const absl::Status received = co_await socket_.Receive(size);
        if (!received.ok()) co_return status.ok() ? received : status;
        continue;
      }
      socket_.Consume(size);
      const std::string_view body = bytes.substr(0, size).substr(kPostgresHeaderBytes);
      if (bytes[0] == 'D') status.Update(AddDataRow(body, records));
      if (bytes[0] == 'E') status.Update(PostgresError(body));
      if (bytes[0] == 'R' && OfBigEndian(body) != 0) co_return Internal("a password is needed");
      if (bytes[0] == 'Z') break;
    }
    if (!status.ok()) co_return status;
    co_return records;
  }

  Socket socket_;
  const bool& is_serializable_;  // belongs to the system
  std::string pipeline_;
};

class PostgresSystem final : public System {
 public:
  explicit PostgresSystem(Addresses addresses) : addresses_(std::move(addresses)) {}

  absl::Status Prepare() override {
    TKV_ASSIGN_OR_RETURN(
        const Records standbys,
        Query("SELECT pid::bigint, state FROM pg_stat_replication WHERE sync_state = 'quorum'"));
    if (standbys.size() + 1 != addresses_.size()) return Unavailable("a standby is missing");
    return Query(kCreateTable).status();
  }

  absl::Status FinishLoad() override { return Query("VACUUM ANALYZE records").status(); }

  absl::Status SetSerializable(bool is_serializable) override {
    is_serializable_ = is_serializable;
    return absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    TKV_ASSIGN_OR_RETURN(auto session, PostgresSession::Open(addresses_[0], is_serializable_));
    TKV_RETURN_IF_ERROR(session->PrepareStatements());
    return session;
  }

 private:
  absl::StatusOr<Records> Query(std::string_view text) {
    TKV_ASSIGN_OR_RETURN(const auto session,
                         PostgresSession::Open(addresses_[0], is_serializable_));
    return session->Query(text);
  }

  const Addresses addresses_;
  bool is_serializable_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenPostgres(const Addresses& addresses) {
  return std::make_unique<PostgresSystem>(addresses);
}

}  // namespace tinykv::bench::apps
