// This file reads dumps, and the TSV and CSV files of spreadsheets (RFC 4180).
//
// A dump has escapes, but neither quoting nor titles. A spreadsheet's file has quoting, perhaps
// titles, and no escapes. Where that makes a difference and the file does not show which it is, the
// user must decide.
#include <algorithm>
#include <map>
#include <sstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "clients/ctl/load/pair_file.h"

namespace tinykv::ctl {
namespace {

// The titles of the columns are in one of the first rows.
constexpr size_t kFirstRows = 20;
constexpr size_t kColumnsMax = 16'384;  // as in a spreadsheet

using Cells = std::vector<std::string>;

struct Layout {
  char separator = '\t';
  bool has_quotes = true;
  bool has_escapes = false;
  bool is_dump = false;
  bool refuses_titles = false;  // among the records
  bool skips_blanks = false;    // after a separator
  uint64_t first_line = 1;      // of the records
  Cells titles = {};            // empty if there are none
  size_t key = 0;
  size_t value = 1;
};

// Reads a cell whose opening quote is just before `line[at]`. It may continue in further lines.
absl::Status ReadQuoted(TextFile& text, std::string& line, size_t& at, std::string& cell) {
  while (true) {
    const size_t quote = line.find('"', at);
    cell.append(line, at, quote - at);
    if (quote == std::string::npos) {
      if (!text.ReadLine(line)) return text.Error("a quote is not closed");
      cell += '\n';
      at = 0;
      continue;
    }
    at = quote + 1;
    if (line[at] != '"') return absl::OkStatus();
    cell += line[at++];
  }
}

absl::Status SplitRow(TextFile& text, const Layout& layout, std::string& line, Cells& cells) {
  cells.clear();
  for (size_t at = 0; at <= line.size() && cells.size() <= kColumnsMax;) {
    std::string& cell = cells.emplace_back();
    const size_t first = std::min(line.find_first_not_of(' ', at), line.size());
    const bool is_quoted = layout.has_quotes && line[first] == '"';
    if (is_quoted || layout.skips_blanks) at = first;
    if (is_quoted) TKV_RETURN_IF_ERROR(ReadQuoted(text, line, ++at, cell));
    const size_t end = std::min(line.find(layout.separator, at), line.size());
    if (!is_quoted) {
      cell.assign(line, at, end - at);
      while (end == line.size() && cell.ends_with('\r')) cell.pop_back();
      if (cell.contains('\r')) {
        return text.Error(
            "a carriage return has no line feed after it; if it ends the line, convert the file "
            "with tr '\\r' '\\n'");
      }
    } else if (line.find_first_not_of(" \r", at) < end) {
      return text.Error("text follows a closing quote; inside quotes, a quote is written twice");
    }
    at = end + 1;
  }
  return cells.size() <= kColumnsMax
             ? absl::OkStatus()
             : text.Error("the row has more than ", kColumnsMax, " columns");
}

// Returns the number of cells, without empty ones at the end.
size_t WidthOf(const Cells& cells) {
  size_t width = cells.size();
  while (width > 0 && cells[width - 1].empty()) --width;
  return width;
}

// Calls `take` with each row from the first record on, except for empty rows.
absl::Status ForEachRow(TextFile& text, const Layout& layout,
                        absl::FunctionRef<absl::Status(Cells&)> take) {
  std::string line;
  Cells cells;
  for (text.BeginRecord(); text.ReadLine(line); text.BeginRecord()) {
    if (text.record_line() < layout.first_line) continue;
    TKV_RETURN_IF_ERROR(SplitRow(text, layout, line, cells));
    const auto is_blank = [](const std::string& cell) {
      return absl::StripAsciiWhitespace(cell).empty();
    };
    // In a dump, a key may consist of blanks.
    const bool may_be_blank = !layout.has_quotes && cells.size() > 1 && WidthOf(cells) > 0;
    if (may_be_blank || !std::ranges::all_of(cells, is_blank)) TKV_RETURN_IF_ERROR(take(cells));
  }
  return text.status();
}

// Returns the first rows by their lines, as far as `layout` can read them.
std::map<uint64_t, Cells> FirstRows(const TextFile& whole, const Layout& layout) {
  std::istringstream head(whole.head());
  TextFile text(head, "");
  text.Rewind(/*is_last=*/true);
  std::map<uint64_t, Cells> rows;
  ForEachRow(text, layout, [&](Cells& cells) {
    if (rows.size() < kFirstRows) rows[text.record_line()] = cells;
    return absl::OkStatus();
  }).IgnoreError();
  return rows;
}

// Looks for a row with the titles of both columns, and adds it to `layout`.
bool FindTitles(const TextFile& text, const FileOptions& options, Layout& layout) {
  for (const auto& [line, cells] : FirstRows(text, layout)) {
    const auto key = std::ranges::find_if(cells, std::bind_front(IsSameTitle, options.key_column));
    const auto value =
        std::ranges::find_if(cells, std::bind_front(IsSameTitle, options.value_column));
    if (key == cells.end() || value == cells.end()) continue;
    layout.key = key - cells.begin();
    layout.value = value - cells.begin();
    layout.titles = cells;
    layout.first_line = line;
    layout.skips_blanks = std::max(key, value)->starts_with(' ');
    return true;
  }
  return false;
}

// Likeness says how much a file looks like a dump.
enum class Likeness {
  kNone,
  kPossible,  // `dump` can have written it, byte for byte, but so can another program.
  kCertain,   // It also has an escape \xNN, and only for bytes for which `dump` writes one.
};

// Reads the file as far as it is like a dump. The dumps of all releases have ascending keys, one
// spelling for each byte, and no empty line. Errors: kInvalidArgument if it may be a cut dump.
absl::StatusOr<Likeness> CompareWithDumps(TextFile& text) {
  if (text.has_encoding()) return Likeness::kNone;
  Likeness likeness = Likeness::kPossible;
  std::string line;
  std::string last_key;
  KeyValue pair;
  for (text.BeginRecord(); text.ReadLine(line); text.BeginRecord()) {
    const size_t tab = line.find('\t');
    if (tab == std::string::npos || line.contains('\r')) return Likeness::kNone;
    if (text.is_cut()) line.resize(tab + 1);  // The value may end within an escape.
    if (!Unescape(line.substr(0, tab), &pair.key) || !Unescape(line.substr(tab + 1), &pair.value) ||
        pair.key <= last_key || TsvLine(pair) != line + '\n') {
      return Likeness::kNone;
    }
    if (text.is_cut()) {
      return text.Error(
          "the last line has no end, so this may be a dump that was cut off; "
          "if the file is whole, end the line, or use --format tsv");
    }
    if (!std::ranges::all_of(pair.key + pair.value, absl::ascii_isprint))
      likeness = Likeness::kCertain;
    last_key = pair.key;
  }
  return likeness;
}

// Chooses the separator that occurs in most of the first rows.
absl::Status FindSeparator(const TextFile& text, const std::string& candidates, Layout& layout) {
  std::multimap<size_t, char, std::greater<>> scores;
  for (const char separator : candidates) {
    const Layout tried = {
        .separator = separator, .has_quotes = separator != '\t', .first_line = layout.first_line};
    size_t score = 0;
    for (const auto& [line, cells] : FirstRows(text, tried)) {
      if (cells.size() > 1) ++score;
    }
    scores.emplace(score, separator);
  }
  const auto best = scores.begin();
  layout.separator = best->second;
  if (best->first == 0 || best->second == '\t' || scores.count(best->first) == 1)
    return absl::OkStatus();
  return text.Error("both '", best->second, "' and '", std::next(best)->second,
                    "' could separate the columns; choose one with --separator");
}

// Finds the separator and the titles.
absl::Status FindColumns(const TextFile& text, const FileOptions& options, Layout& layout) {
  const auto tabbed = FirstRows(text, {.has_quotes = false});
  const bool begins_with_tab = !tabbed.empty() && tabbed.begin()->second.size() == 2;
  std::string candidates = options.format == "csv"                      ? ",;|"
                           : options.format.empty() && !begins_with_tab ? "\t,;|"
                                                                        : "\t";
  const std::string& head = text.head();
  if (head.starts_with("sep=") && head.find_first_of("\r\n") == 5) {  // Excel reads this line.
    candidates = head.substr(4, 1);
    layout.first_line = 2;
  }
  if (!options.separator.empty() &&
      (!Unescape(options.separator, &candidates) || candidates.size() != 1)) {
    return InvalidArgument("--separator must be one character");
  }
  for (const char separator : candidates) {
    layout.separator = separator;
    if (options.has_header != false && FindTitles(text, options, layout)) return absl::OkStatus();
  }
  if (options.key_column != "key" || options.value_column != "value") {
    return text.Error("no row has the titles ", Quote(options.key_column), " and ",
                      Quote(options.value_column));
  }
  TKV_RETURN_IF_ERROR(FindSeparator(text, candidates, layout));
  const auto rows = FirstRows(text, layout);
  if (options.has_header == true && !rows.empty()) {
    layout.first_line = rows.begin()->first;
    layout.titles = {"", ""};
  }
  return absl::OkStatus();
}

absl::Status AskForHeader(const TextFile& text, uint64_t line) {
  return text.ErrorAt(
      line,
      "this row may have titles or a record; --header says that the file has a row of titles, "
      "and --no-header that it has none");
}

// Returns whether a cell has only a few words, as most titles do.
bool HasOnlyWords(const std::string& cell) {
  constexpr size_t kTitleBytesMax = 64;
  return cell.size() <= kTitleBytesMax &&
         cell.find_first_of("0123456789:/@{[") == std::string::npos;
}

// Returns whether `row` may have titles. A title may end with a number, as "address1" does. But if
// the next row has the same word in that column, both are records.
bool MayBeTitles(const Cells& row, const Cells& next) {
  const auto word_in = [](const std::string& cell) {
    return cell.substr(0, cell.find_last_not_of("0123456789") + 1);
  };
  for (size_t column = 0; column < row.size(); ++column) {
    const std::string word = word_in(row[column]);
    if (!HasOnlyWords(word)) return false;
    if (word == row[column]) continue;
    if (!absl::ascii_isalpha(word[0]) || (column < next.size() && word == word_in(next[column]))) {
      return false;
    }
  }
  return true;
}

// Returns an error if the titles may be a record, or the first record may be titles.
absl::Status CheckTitles(const TextFile& text, const Layout& layout, bool may_be_dump) {
  const auto rows =
      FirstRows(text, {.separator = layout.separator, .has_quotes = layout.has_quotes});
  const auto first = rows.lower_bound(layout.first_line);
  if (!layout.titles.empty()) {
    const bool follows_record =
        std::any_of(rows.begin(), first, [](const auto& row) { return WidthOf(row.second) == 2; });
    const bool is_in_doubt = WidthOf(layout.titles) == 2 && (may_be_dump || follows_record);
    return is_in_doubt ? AskForHeader(text, layout.first_line) : absl::OkStatus();
  }
  if (std::distance(first, rows.end()) < 2) return absl::OkStatus();
  const Cells& cells = first->second;
  // The first key of a dump is often a word, too. So only one that stands out raises a doubt.
  const bool stands_out = absl::ascii_isupper(cells[0][0]) &&
                          !std::ranges::all_of(std::next(first)->second, HasOnlyWords);
  if (may_be_dump && !stands_out) return absl::OkStatus();
  const bool is_in_doubt = cells.size() > 1 && WidthOf(cells) <= 2 && cells[0].size() > 1 &&
                           MayBeTitles(cells, std::next(first)->second);
  return is_in_doubt ? AskForHeader(text, first->first) : absl::OkStatus();
}

absl::Status CheckWidth(const TextFile& text, const Layout& layout, const Cells& cells) {
  const std::string separator =
      layout.separator == '\t' ? "tab" : Concat("'", layout.separator, "'");
  if (cells.size() <= std::max(layout.key, layout.value)) {
    return text.Error(
        "no ", separator, " between key and value: ", Quote(cells.back()),
        text.record_line() == 1 ? "; a file must begin with titles, a record, or JSON" : "");
  }
  const size_t columns = std::max<size_t>(2, WidthOf(layout.titles));
  if (WidthOf(cells) <= columns) return absl::OkStatus();
  return text.Error("the row has ", WidthOf(cells), " columns instead of ", columns, "; a ",
                    separator,
                    layout.has_quotes ? " in a value needs quotes" : " in a value is written \\t",
                    ", and --key-column and --value-column choose among titles");
}

// Quoting says what a spreadsheet's quoting would make of a cell.
enum class Quoting { kNone, kNeedless, kNeeded, kOpen };

Quoting QuotingOf(const std::string& cell) {
  const size_t first = cell.find_first_not_of(' ');
  if (first == std::string::npos || cell[first] != '"') return Quoting::kNone;
  size_t last = cell.find('"', first + 1);
  while (last != std::string::npos && cell[last + 1] == '"') last = cell.find('"', last + 2);
  if (last == std::string::npos) return Quoting::kOpen;
  if (last != cell.find_last_not_of(' ')) return Quoting::kNone;
  return cell.find_first_of("\",", first + 1) < last ? Quoting::kNeeded : Quoting::kNeedless;
}

// Reads a file with tabs, and decides whether it has quoting. It has if it has titles, and quotes
// that only a spreadsheet would write. Other quotes and all escapes are in doubt.
absl::Status FindQuoting(TextFile& text, const FileOptions& options, Layout& layout) {
  const bool has_titles = !layout.titles.empty();
  const std::string as_dump = has_titles ? "--format dump --header" : "--format dump";
  uint64_t quote_line = 0;
  bool needs_quotes = false;
  layout.has_quotes = false;
  text.Rewind();
  TKV_RETURN_IF_ERROR(ForEachRow(text, layout, [&](Cells& cells) {
    for (const std::string& cell : cells) {
      const size_t column = &cell - cells.data();
      const bool is_loaded = column == layout.key || column == layout.value;
      if (is_loaded && !options.keeps_backslashes && cell.contains('\\') &&
          BytesOfText(cell, TextForm::kEscaped).ok()) {
        return text.Error("the backslashes may be escapes; ", as_dump,
                          " reads them, and --format tsv keeps them");
      }
      const Quoting quoting = QuotingOf(cell);
      if (quoting == Quoting::kNone) continue;
      if (quote_line == 0) quote_line = text.record_line();
      needs_quotes = needs_quotes || quoting == Quoting::kNeeded || quote_line == layout.first_line;
    }
    // A tab or a line break between quotes makes a row seem too wide or too narrow.
    needs_quotes = needs_quotes || (quote_line != 0 && !CheckWidth(text, layout, cells).ok());
    return absl::OkStatus();
  }));
  layout.has_quotes = has_titles && needs_quotes;
  if (quote_line == 0 || layout.has_quotes) return absl::OkStatus();
  return text.ErrorAt(quote_line,
                      "the quotes may be those of a spreadsheet; --format tsv reads them, and ",
                      as_dump, " keeps them");
}

absl::StatusOr<Layout> FindLayout(TextFile& text, const FileOptions& options) {
  const bool names_titles = options.key_column != "key" || options.value_column != "value";
  const bool names_columns =
      names_titles || options.has_header == true || !options.separator.empty();
  Likeness likeness = Likeness::kNone;
  if (options.format.empty() && !names_columns) {
    TKV_ASSIGN_OR_RETURN(likeness, CompareWithDumps(text));
    text.Rewind();
  }
  const bool is_dump = options.format == "dump" || likeness == Likeness::kCertain;
  const bool may_be_dump = likeness == Likeness::kPossible;
  Layout layout;
  if (!is_dump || names_columns) TKV_RETURN_IF_ERROR(FindColumns(text, options, layout));
  if (is_dump && layout.separator == '\t') {
    layout.is_dump = true;
    layout.has_quotes = false;
    layout.has_escapes = !options.keeps_backslashes;
    return layout;
  }
  if (may_be_dump && text.head().starts_with("sep=\t\n")) {
    return text.Error(
        "this line may name the separator; --format tsv reads it so, and --format dump loads it");
  }
  if (options.format.empty() && layout.separator == '\t') {
    TKV_RETURN_IF_ERROR(FindQuoting(text, options, layout));
  }
  if (options.has_header || names_titles) return layout;
  TKV_RETURN_IF_ERROR(CheckTitles(text, layout, may_be_dump));
  layout.refuses_titles = !may_be_dump;
  return layout;
}

bool LooksLikeTitles(const KeyValue& pair) {
  return (IsSameTitle(pair.key, "key") && IsSameTitle(pair.value, "value")) ||
         (IsSameTitle(pair.key, "value") && IsSameTitle(pair.value, "key"));
}

absl::Status ReadRows(TextFile& text, const Layout& layout, KeyAccess::PairSink sink) {
  return ForEachRow(text, layout, [&](Cells& cells) {
    if (!layout.titles.empty() && text.record_line() == layout.first_line) return absl::OkStatus();
    if (text.is_cut() && layout.is_dump) {
      return text.Error("the last line has no end, so the dump was cut off");
    }
    TKV_RETURN_IF_ERROR(CheckWidth(text, layout, cells));
    KeyValue pair = {cells[layout.key], std::move(cells[layout.value])};
    for (std::string* cell : {&pair.key, &pair.value}) {
      if (!layout.has_escapes || !cell->contains('\\')) continue;
      auto bytes = BytesOfText(*cell, TextForm::kEscaped);
      if (!bytes.ok())
        return text.Error(MessageOf(bytes.status()), "; --raw keeps backslashes as they are");
      *cell = *std::move(bytes);
    }
    if (layout.refuses_titles && LooksLikeTitles(pair)) {
      return text.Error("this row looks like titles; remove it, or load it as a record with ",
                        layout.titles.empty() ? "--no-header" : "--header");
    }
    return sink(pair);
  });
}

}  // namespace

absl::StatusOr<PairReader> OpenTable(TextFile& text, const FileOptions& options,
                                     std::ostream& notes) {
  TKV_ASSIGN_OR_RETURN(const Layout layout, FindLayout(text, options));
  const std::string note = Concat("tinykv-ctl: ", text.name(), ':', layout.first_line, ": note: ");
  if (!layout.titles.empty() && layout.first_line > 1) {
    notes << note << "this line has the titles, so the lines before it are left out\n";
  }
  if (WidthOf(layout.titles) > 2) {
    notes << note << "only the columns " << Quote(options.key_column) << " and "
          << Quote(options.value_column) << " are loaded\n";
  }
  return PairReader(
      [&text, layout](KeyAccess::PairSink sink) { return ReadRows(text, layout, sink); });
}

}  // namespace tinykv::ctl
