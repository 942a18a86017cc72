#include "database/health/diagnosis.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::control {
namespace {

void AddOwnFindings(ServerId server, const carepb::Health& health, std::vector<Finding>& found) {
  Subject subject = Subject::Of(health);
  subject.server = server;  // A student's server has not told its id.
  for (const Symptom& one : SymptomsOf(health)) found.push_back(FindingOf(one, subject));
  for (const kvrpcpb::Finding& one : health.findings()) {
    found.push_back(MakeFinding(one.is_remote() ? Cause::kRemoteJob : Cause::kBackground, subject,
                                Concat(server.Name(), " ", one.problem()), one.remedy()));
    if (one.is_note()) found.back().level = Level::kNote;
  }
}

void AddOddSettings(const HealthMap& servers, std::vector<Finding>& found) {
  // This counts the servers of a kind that have each value of the setting at each place.
  std::map<std::pair<bool, int>, std::map<uint64_t, int>> counts;
  for (const auto& [server, health] : servers) {
    for (int place = 0; place < health.settings_size(); ++place)
      ++counts[{server.is_scheduler, place}][health.settings(place).value()];
  }
  for (const auto& [server, health] : servers) {
    std::string odd;
    for (int place = 0; place < health.settings_size(); ++place) {
      const std::map<uint64_t, int>& values = counts[{server.is_scheduler, place}];
      const int equal = values.at(health.settings(place).value());
      if (std::ranges::any_of(values, [&](const auto& value) { return value.second > equal; }))
        odd += (odd.empty() ? "" : ", ") + health.settings(place).name();
    }
    if (odd.empty()) continue;
    found.push_back(MakeFinding(Cause::kOddSetting, {server},
                                Concat(server.Name(), " differs from most others in ", odd)));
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
    found.push_back(MakeFinding(
        example.fails_in_tls() ? Cause::kCutOffByTls : Cause::kCutOff, {worst.key()},
        Concat(worst.key().Name(), " is cut off from ", others, ": ", from.Name(), " cannot reach ",
               to.Name(), " at ", example.to().address(), " (", error, ")")));
  }
}

bool IsRootOrEffect(const Finding& finding) {
  return !finding.is_note() && finding.rule().link != Link::kApart;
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

Diagnosis::Diagnosis(const HealthMap& servers, const std::vector<carepb::Problem>& problems) {
  AddCutLinks(servers, all_);
  for (const auto& [server, health] : servers) AddOwnFindings(server, health, all_);
  AddOddSettings(servers, all_);
  for (const carepb::Problem& problem : problems) {
    Finding finding = FindingOf(problem);
    const Rule& rule = finding.rule();
    const auto says_the_same = [&](const Finding& one) {
      return one.server == finding.server && one.rule().name == rule.name;
    };
    if (std::ranges::any_of(all_, says_the_same)) continue;
    if (rule.cause == Cause::kSilent && servers.contains(finding.server)) {
      finding = MakeFinding(Cause::kUnheard, {finding.server}, finding.problem);
    } else if (rule.link == Link::kEffect && servers.contains(finding.server)) {
      continue;  // The server's own report is newer.
    }
    Add(std::move(finding));
  }
}

State Diagnosis::StateOf(ServerId server) const {
  State state = State::kServing;
  for (const Finding& one : all_) {
    if (server.id != 0 && one.server == server) state = std::max(state, one.rule().state);
  }
  return state;
}

bool Diagnosis::Explains(ServerId server) const {
  return server.id != 0 && std::ranges::any_of(all_, [&](const Finding& one) {
           return one.server == server && (IsRootOrEffect(one) || !CanServe(one.rule().state));
         });
}

bool Diagnosis::IsExplained(const Finding& finding) const {
  if (finding.is_note()) return false;
  if (finding.cause == Cause::kRemoteJob) return std::ranges::any_of(all_, IsRootOrEffect);
  const bool is_job = finding.cause == Cause::kBackground;
  if (!is_job && finding.rule().link != Link::kEffect) return false;
  return std::ranges::any_of(all_, [&](const Finding& one) {
    if (!IsRootOrEffect(one) || &one == &finding) return false;
    if (is_job) return one.server == finding.server && one.rule().state >= State::kLagging;
    // A root without a server is an outage of the scheduler.
    if (one.server.id == 0) return one.is_outage() && finding.cause == Cause::kNoScheduler;
    if (one.server == finding.other) return one.cause < finding.cause;
    return one.server == finding.server &&
           std::pair(one.cause, &one) < std::pair(finding.cause, &finding);
  });
}

std::vector<Finding> Diagnosis::Findings() const {
  std::vector<Finding> found;
  for (const Finding& one : all_) {
    if (!IsExplained(one)) found.push_back(one);
  }
  // The problems of schedulers come first, because all stores depend on them.
  std::ranges::stable_sort(
      found, {}, [](const Finding& one) { return std::pair(one.level, !one.server.is_scheduler); });
  return found;
}

}  // namespace tinykv::control
