#include "clients/ctl/table.h"

#include <algorithm>
#include <string_view>

namespace tinykv::ctl {
namespace {

// Returns the number of characters in UTF-8 text.
size_t WidthOf(std::string_view text) {
  return static_cast<size_t>(std::count_if(
      text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) >> 6) != 2; }));
}

}  // namespace

std::string TableText(const std::vector<TableRow>& rows) {
  std::vector<size_t> widths(rows.front().size());
  for (const TableRow& row : rows) {
    if (row.size() < widths.size()) continue;  // The row ends with a sentence.
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i]));
  }
  std::string text;
  for (const TableRow& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += row[i];
      if (i + 1 == row.size()) break;
      const size_t width = WidthOf(row[i]);
      text += std::string(std::max(widths[i], width) - width + 2, ' ');
    }
    text += '\n';
  }
  return text;
}

}  // namespace tinykv::ctl
