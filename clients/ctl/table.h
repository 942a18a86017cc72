// TableText formats rows as text with aligned columns.
#pragma once

#include <string>
#include <vector>

namespace tinykv::ctl {

using TableRow = std::vector<std::string>;

// Returns one line for each row. The first row has the titles, and determines the number of
// columns. The last cell of a row may be longer than its column. So a row may have fewer cells, and
// end with a sentence.
std::string TableText(const std::vector<TableRow>& rows);

}  // namespace tinykv::ctl
