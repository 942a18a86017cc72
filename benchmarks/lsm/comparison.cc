#include "benchmarks/lsm/comparison.h"

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "common/base/strings.h"

namespace tinykv::bench {
namespace {

// REQUIRES: `values` is not empty.
double Median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

std::string ValueText(const std::optional<double>& value) {
  if (!value.has_value()) return "";
  char text[32];
  std::snprintf(text, sizeof(text), *value < 100 ? "%.2f" : "%.0f", *value);
  return text;
}

// Right() and Left() return `text` with spaces on one side, so that it fills a column.
std::string Right(const std::string& text, size_t width) {
  return std::string(width - std::min(width, text.size()), ' ') + text;
}

std::string Left(const std::string& text, size_t width) {
  return text + std::string(width - std::min(width, text.size()), ' ');
}

}  // namespace

std::optional<double> Comparison::Row::MedianOf(size_t subject) const {
  if (values[subject].empty()) return std::nullopt;
  return Median(values[subject]);
}

std::optional<double> Comparison::Row::RatioTo(size_t subject) const {
  std::vector<double> ratios;
  for (size_t round = 0; round < values[subject].size(); ++round) {
    ratios.push_back(values[0][round] / values[subject][round]);
  }
  if (ratios.empty()) return std::nullopt;
  return Median(std::move(ratios));
}

void Comparison::Add(size_t subject, const Result& result) {
  RowOf(result).values[subject].push_back(result.value);
}

Comparison::Row& Comparison::RowOf(const Result& result) {
  for (Row& row : rows_) {
    if (row.workload == result.workload && row.measure == result.measure) return row;
  }
  rows_.push_back(
      {result.workload, result.measure, std::vector<std::vector<double>>(subjects_.size())});
  return rows_.back();
}

std::string Comparison::LineOf(const Row& row) const {
  std::string line = Left(row.workload, 18) + Left(row.measure, 28);
  line += Right(ValueText(row.MedianOf(0)), 10);
  for (size_t i = 1; i < subjects_.size(); ++i) {
    line += Right(ValueText(row.MedianOf(i)), 12) + Right(ValueText(row.RatioTo(i)), 8);
  }
  return line + "\n";
}

std::string Comparison::ToTable() const {
  std::string table;
  for (const Subject& subject : subjects_) table += Concat(subject.name, ": ", subject.build, "\n");
  table += "\n" + Left("workload", 18) + Left("measure", 28) + Right(subjects_[0].name, 10);
  for (size_t i = 1; i < subjects_.size(); ++i) {
    table += Right(subjects_[i].name, 12) + Right("ratio", 8);
  }
  table += "\n";
  for (const Row& row : rows_) {
    if (!row.lower_is_better()) table += LineOf(row);
  }
  std::string lower_is_better;
  for (const Row& row : rows_) {
    if (row.lower_is_better()) lower_is_better += LineOf(row);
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
                                  {"value", *row.MedianOf(i)}};
      if (i > 0) json["ratio"] = *row.RatioTo(i);
      rows.push_back(std::move(json));
    }
  }
  return nlohmann::ordered_json{{"subjects", subjects}, {"rows", rows}}.dump(2) + "\n";
}

}  // namespace tinykv::bench
