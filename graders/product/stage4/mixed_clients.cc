#include "graders/product/stage4/mixed_clients.h"

#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "graders/cluster/region_clients.h"
#include "graders/stage4/clients/txn_cluster_clients.h"
#include "stage4-txn/product/raw/raw_key_space.h"

namespace tinykv::grading {
namespace {

// SharingClients use the raw keys of stores that also have transactions.
class SharingClients final : public RegionClients {
 public:
  SharingClients(sim::World& world, const RegionsPlan& plan, FindStore find_store,
                 MixedCounts& counts)
      : RegionClients(world, plan, std::move(find_store)), counts_(counts) {}

 private:
  static constexpr ColumnFamily kFamilies[] = {ColumnFamily::kDefault, ColumnFamily::kLock,
                                               ColumnFamily::kWrite};

  // Returns "a" to "e", and then "aa", "ba" and so on, which transactions use, too.
  std::string KeyOf(uint64_t number) const override {
    std::string key(1, static_cast<char>('a' + (number - 1) % 5));
    if (number > 5) key += static_cast<char>('a' + (number - 6) / 5);
    return key;
  }

  std::string PlaceOf(const std::string& key) const override { return EncodeBytes(key); }

  asio::awaitable<ClientReply> Serve(StoreProcess& store, ClientRequest request,
                                     kvrpcpb::Context context) override {
    using Type = check::Operation::Type;
    RawKeySpace storage(store.storage());
    if (request.type == Type::kGet) {
      TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage.Reader(context));
      ++counts_.raw;
      co_return ReadEverywhere(*reader, request.key);
    }
    WriteSet writes;
    for (const ColumnFamily family : kFamilies) {
      if (request.type == Type::kPut) writes.Put(family, request.key, request.value);
      if (request.type == Type::kDelete) writes.Delete(family, request.key);
    }
    TKV_CO_RETURN_IF_ERROR(co_await storage.Write(context, std::move(writes)));
    ++counts_.raw;
    co_return std::nullopt;
  }

  // Gets a key, and seeks it in all column families. If the results differ, returns a value that no
  // client has written.
  static ClientReply ReadEverywhere(StorageReader& reader, const std::string& key) {
    TKV_ASSIGN_OR_RETURN(auto value, reader.Get(ColumnFamily::kDefault, key));
    for (const ColumnFamily family : kFamilies) {
      const auto cursor = reader.NewIterator(family);
      cursor->Seek(key);
      TKV_RETURN_IF_ERROR(cursor->status());
      std::optional<std::string> found;
      if (cursor->Valid() && cursor->key() == key) found = cursor->value();
      if (found != value) return Concat("a scan has found ", found.value_or("nothing"));
    }
    return value;
  }

  MixedCounts& counts_;
};

class AllClients final : public WorldClients {
 public:
  AllClients(sim::World& world, const RegionsPlan& plan, const FindStore& find_store,
             MixedCounts& counts)
      : raw_plan_({.seed = plan.seed,
                   .stores = plan.stores,
                   .clients = 2,
                   .pause_ms = 300,
                   .loss_percent = plan.loss_percent}),
        extension_(world, plan.seed ^ 0x77, counts),
        txns_(world, plan, find_store, std::nullopt, &extension_),
        raw_(world, raw_plan_, find_store, counts) {}

  void Start() override { ForBoth(&WorldClients::Start); }
  void Stop() override { ForBoth(&WorldClients::Stop); }
  bool IsIdle() const override { return txns_.IsIdle() && raw_.IsIdle(); }
  void ExpectProgress() override { ForBoth(&WorldClients::ExpectProgress); }
  bool HaveAllProgressed() const override {
    return txns_.HaveAllProgressed() && raw_.HaveAllProgressed();
  }
  void ReadAll() override { ForBoth(&WorldClients::ReadAll); }
  Result Check() const override {
    if (Result found = txns_.Check()) return found;
    return raw_.Check();
  }
  // The format has no way to say that a read was newer than its snapshot.
  std::string JepsenHistory() const override { return raw_.JepsenHistory(); }
  std::exception_ptr exception() const override {
    return raw_.exception() != nullptr ? raw_.exception() : txns_.exception();
  }
  std::string Describe() const override { return txns_.Describe() + "; raw: " + raw_.Describe(); }
  std::string AnyBound(Random& random) const override { return txns_.AnyBound(random); }
  std::unique_ptr<StoreService> NewService(StoreProcess& store) override {
    return txns_.NewService(store);
  }

 private:
  void ForBoth(void (WorldClients::*call)()) {
    (txns_.*call)();
    (raw_.*call)();
  }

  const RegionsPlan raw_plan_;
  LockingExtension extension_;
  TxnClusterClients txns_;
  SharingClients raw_;
};

}  // namespace

MakeClients MixedClients(MixedCounts& counts) {
  return [&counts](sim::World& world, const RegionsPlan& plan, WorldClients::FindStore find_store) {
    return std::make_unique<AllClients>(world, plan, find_store, counts);
  };
}

}  // namespace tinykv::grading
