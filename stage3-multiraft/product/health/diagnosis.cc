#include "stage3-multiraft/product/health/diagnosis.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::care {
namespace {

std::string_view BeforeColon(std::string_view text) { return text.substr(0, text.find(':')); }

void AddOwnFindings(ServerId server, const carepb::Health& health, std::vector<Finding>& found) {
  const std::vector<Symptom> symptoms = SymptomsOf(health);
  const auto add = [&](const Symptom& one) {
    found.push_back({.problem = Concat(server.Name(), " ", one.text),
                     .remedy = one.remedy,
                     .is_note = one.is_note,
                     .server = server,
                     .cause = one.cause});
  };
  for (const Symptom& symptom : symptoms) add(symptom);
  for (const kvrpcpb::Finding& other : health.findings()) {
    const auto says_the_same = [&](const Symptom& symptom) {
      const auto says = [&](const char* text) {
        return other.problem().find(text) != std::string::npos;
      };
      if (symptom.cause == "full_disk" && (says("No space left") || says("the disk is full")))
        return true;
      return BeforeColon(symptom.text) == BeforeColon(other.problem());
    };
    if (std::ranges::any_of(symptoms, says_the_same)) continue;
    add({"background", Fitness::kHealthy, other.problem(), other.remedy(), other.is_note()});
  }
}

// Returns the pairs of running servers in which one has long failed to reach the other.
std::map<ServerId, std::set<ServerId>> CutPairs(const HealthMap& servers) {
  std::map<ServerId, std::set<ServerId>> cut;
  for (const auto& [from, health] : servers) {
    for (const carepb::BrokenLink& link : health.broken_links()) {
      const auto to = servers.find(ServerId::Of(link.to()));
      if (to == servers.end()) continue;
      const uint64_t proven_ms = std::min(link.broken_ms(), to->second.awake_ms());
      const carepb::Resource& descriptors = to->second.descriptors();
      const bool refuses =
          to->second.is_stopping() || (descriptors.limit() > 0 && descriptors.free() == 0);
      if (std::cmp_less(proven_ms, kStallMax.count()) || refuses) continue;
      cut[from].insert(to->first);
      cut[to->first].insert(from);
    }
  }
  return cut;
}

// One sick machine cuts many links. So this blames the server with the most of them first.
void AddCutLinks(const HealthMap& servers, std::vector<Finding>& found) {
  for (auto cut = CutPairs(servers); !cut.empty();) {
    const auto worst = cut.extract(
        std::ranges::max_element(cut, {}, [](const auto& one) { return one.second.size(); }));
    if (worst.mapped().empty()) return;
    std::string others;
    for (const ServerId other : worst.mapped()) {
      others += (others.empty() ? "" : ", ") + other.Name();
      cut[other].erase(worst.key());
    }
    ServerId from = *worst.mapped().begin();
    ServerId to = worst.key();
    if (FindBrokenLink(servers, from, to) == nullptr) std::swap(from, to);
    const carepb::BrokenLink& example = *FindBrokenLink(servers, from, to);
    std::string_view error = example.error();
    const std::string repeated = example.to().address() + ": ";
    if (error.starts_with(repeated)) error.remove_prefix(repeated.size());
    found.push_back({.problem = Concat(worst.key().Name(), " is cut off from ", others, ": ",
                                       from.Name(), " cannot reach ", to.Name(), " at ",
                                       example.to().address(), " (", error, ")"),
                     .remedy = "repair the network or open the firewall. If the address is wrong, "
                               "restart that server with the right --cluster.address",
                     .server = worst.key(),
                     .cause = "cut_off"});
  }
}

}  // namespace

void AddReport(const carepb::HealthReport& report, HealthMap& servers) {
  servers[ServerId::Of(report.own().server())] = report.own();
  for (const carepb::Health& other : report.heard()) {
    servers.try_emplace(ServerId::Of(other.server()), other);
  }
}

const carepb::BrokenLink* FindBrokenLink(const HealthMap& servers, ServerId from, ServerId to) {
  const auto health = servers.find(from);
  if (health == servers.end()) return nullptr;
  for (const carepb::BrokenLink& link : health->second.broken_links()) {
    if (ServerId::Of(link.to()) == to) return &link;
  }
  return nullptr;
}

std::vector<Finding> DiagnoseServers(const HealthMap& servers,
                                     const std::vector<carepb::Problem>& problems) {
  std::vector<Finding> found;
  AddCutLinks(servers, found);
  for (const auto& [server, health] : servers) AddOwnFindings(server, health, found);
  for (const carepb::Problem& problem : problems) {
    const ServerId store = {.id = problem.store_id()};
    const auto says_the_same = [&](const Finding& one) {
      const bool explains_silence = one.cause == "no_scheduler" && problem.cause() == "silent";
      return one.server == store && (one.cause == problem.cause() || explains_silence);
    };
    if (std::ranges::any_of(found, says_the_same)) continue;
    found.push_back({.problem = problem.text(),
                     .remedy = problem.remedy(),
                     .server = store,
                     .cause = problem.cause()});
  }
  return found;
}

}  // namespace tinykv::care
