#include "benchmarks/lsm/comparison.h"

#include <algorithm>
#include <format>
#include <nlohmann/json.hpp>

#include "common/base/strings.h"

namespace tinykv::bench {
namespace {

std::optional<double> Median(std::vector<double> values) {
  if (values.empty()) return std::nullopt;
  std::ranges::sort(values);
  return values[values.size() / 2];
}

std::string ValueText(const std::optional<double>& value) {
  return value.has_value() ? std::format("{:.{}f}", *value, *value < 100 ? 2 : 0) : "";
}

}  // namespace

std::optional<double> Comparison::Row::RatioTo(size_t subject) const {
  std::vector<double> ratios;
  for (size_t round = 0; round < values[subject].size(); ++round) {
    ratios.push_back(values[0][round] / values[subject][round]);
  }
  return Median(std::move(ratios));
}

void Comparison::Add(size_t subject, const Result& result) {
  auto row = std::ranges::find_if(rows_, [&](const Row& other) {
    return other.workload == result.workload && other.measure == result.measure;
  });
  if (row == rows_.end()) row = rows_.insert(row, Row{result.workload, result.measure, {}});
  row->values.resize(subjects_.size());
  row->values[subject].push_back(result.value);
}

std::string Comparison::ToTable() const {
  constexpr std::string_view kOurColumns = "{:18}{:28}{:>10}";
  constexpr std::string_view kPeerColumns = "{:>12}{:>8}";
  std::string table;
  for (const Subject& subject : subjects_) table += Concat(subject.name, ": ", subject.build, "\n");
  table += "\n" + std::format(kOurColumns, "workload", "measure", subjects_[0].name);
  for (size_t i = 1; i < subjects_.size(); ++i) {
    table += std::format(kPeerColumns, subjects_[i].name, "ratio");
  }
  table += "\n";
  std::string lower_is_better;
  for (const Row& row : rows_) {
    std::string& lines = row.lower_is_better() ? lower_is_better : table;
    lines += std::format(kOurColumns, row.workload, row.measure, ValueText(Median(row.values[0])));
    for (size_t i = 1; i < subjects_.size(); ++i) {
      lines +=
          std::format(kPeerColumns, ValueText(Median(row.values[i])), ValueText(row.RatioTo(i)));
    }
    lines += "\n";
  }
  if (!lower_is_better.empty()) table += "lower is better:\n" + lower_is_better;
  return table;
}

std::string Comparison::ToJson() const {
  nlohmann::ordered_json subjects = nlohmann::ordered_json::array();
  for (const Subject& subject : subjects_) {
    subjects.push_back({{"name", subject.name}, {"build", subject.build}});
  }
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const Row& row : rows_) {
    for (size_t i = 0; i < subjects_.size(); ++i) {
      if (row.values[i].empty()) continue;
      nlohmann::ordered_json json{{"workload", row.workload},
                                  {"measure", row.measure},
                                  {"lower_is_better", row.lower_is_better()},
                                  {"subject", subjects_[i].name},
                                  {"value", *Median(row.values[i])}};
      if (i > 0) json["ratio"] = *row.RatioTo(i);
      rows.push_back(std::move(json));
    }
  }
  return nlohmann::ordered_json{{"subjects", subjects}, {"rows", rows}}.dump(2) + "\n";
}

}  // namespace tinykv::bench
