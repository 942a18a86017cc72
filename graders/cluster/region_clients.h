// RegionClients are clients of simulated stores with many regions. They share a few keys and record
// what they see.
//
// Each client has its own routes (common/client/region_routes.h), which become out of date when
// regions split or move. Requests and replies take time and may get lost. If a write gets no
// answer, it is unknown whether it takes effect, and the history leaves this open.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "common/client/region_routes.h"
#include "graders/check/check_history.h"
#include "graders/check/recorder.h"
#include "graders/check/to_jepsen.h"
#include "graders/cluster/client_data.h"
#include "graders/cluster/regions_plan.h"
#include "graders/cluster/world_clients.h"

namespace tinykv::grading {

class RegionClients : public WorldClients {
 public:
  // MakeClients explains the arguments.
  RegionClients(sim::World& world, const RegionsPlan& plan, FindStore find_store);

  void Start() override;
  void Stop() override { is_stopped_ = true; }
  bool IsIdle() const override;
  // Each client must then complete one more put and one more get.
  void ExpectProgress() override;
  bool HaveAllProgressed() const override;
  // Reads every key, each with a new client.
  void ReadAll() override;
  Result Check() const override { return CheckHistory(recorder_); }
  std::string JepsenHistory() const override { return check::ToJepsen(recorder_.history()); }
  std::exception_ptr exception() const override { return exception_; }
  std::string Describe() const override;
  std::string AnyBound(Random& random) const override {
    return PlaceOf(KeyOf(random.Between(1, plan_.keys)));
  }

 protected:  // Stores that also have transactions keep raw keys in another form.
  virtual std::string KeyOf(uint64_t number) const { return RegionKey(number); }
  // Returns `key` in the form of the bounds of regions.
  virtual std::string PlaceOf(const std::string& key) const { return key; }
  virtual asio::awaitable<ClientReply> Serve(StoreProcess& store, ClientRequest request,
                                             kvrpcpb::Context context) {
    return ServeRequest(store, std::move(request), std::move(context));
  }

 private:
  struct Client {
    Random random;
    RegionRoutes routes = {};
    RegionRoute asked = {};  // the route of the current attempt
    uint64_t attempt = 0;    // Replies to earlier attempts are ignored.
    bool is_busy = false;
    bool ends = false;  // The client begins no more operations.
    ClientRequest request = {};
    size_t operation = 0;  // its number in the recorder
    std::string last_error = {};
    bool has_put = false;
    bool has_got = false;
  };

  void ScheduleNext(size_t number);
  void Begin(size_t number, ClientRequest request);
  void Send(size_t number);
  void Arrive(size_t number, uint64_t attempt, const RegionRoute& route);
  void Answer(size_t number, uint64_t attempt, const ClientReply& reply);
  void OnReply(size_t number, const ClientReply& reply);
  void End(size_t number);
  // Asks a random store which regions it knows.
  void AskForRegions(Client& client);

  sim::World& world_;
  const RegionsPlan& plan_;
  const FindStore find_store_;
  Random random_;
  std::vector<Client> clients_;
  check::Recorder recorder_;
  std::exception_ptr exception_;
  bool is_stopped_ = false;
  uint64_t values_ = 0;
};

}  // namespace tinykv::grading
