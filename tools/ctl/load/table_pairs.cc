// This file reads dumps, and the TSV and CSV files of spreadsheets (RFC 4180).
#include <algorithm>
#include <map>
#include <sstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "tools/ctl/load/pair_file.h"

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
  bool is_guessed = false;    // The user has not named the format.
  bool skips_blanks = false;  // after a separator
  uint64_t first_line = 1;    // of the records
  Cells titles = {};          // empty if there are none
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
  std::ostringstream no_notes;
  TextFile text(head, "", no_notes);
  std::map<uint64_t, Cells> rows;
  if (!text.Open("").ok()) return rows;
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

// Returns whether the first row is above the titles, and has a key and a value.
bool BeginsWithRecord(const TextFile& text, const Layout& layout) {
  const auto rows = FirstRows(text, {.separator = layout.separator});
  return !rows.empty() && rows.begin()->first < layout.first_line &&
         WidthOf(rows.begin()->second) == 2;
}

// Returns whether `dump` can have written the file, byte for byte. The dumps of all releases have
// ascending keys, one spelling for each byte, and no empty line.
bool IsUnchangedDump(TextFile& text) {
  std::string line;
  std::string last_key;
  KeyValue pair;
  bool is_dump = true;
  for (text.BeginRecord(); is_dump && text.ReadLine(line); text.BeginRecord()) {
    const size_t tab = line.find('\t');
    is_dump = tab != std::string::npos && Unescape(line.substr(0, tab), &pair.key) &&
              Unescape(line.substr(tab + 1), &pair.value) && pair.key > last_key &&
              !text.is_cut() && TsvLine(pair) == line + '\n';
    last_key = pair.key;
  }
  text.Rewind();
  return is_dump;
}

// Returns whether a file that begins like a dump is a table with titles. A dump may have the key
// "key" with the value "value", so the titles alone do not decide this.
bool IsTableWithTitles(TextFile& text, const FileOptions& options) {
  Layout table;
  return options.has_header != false && FindTitles(text, options, table) &&
         !BeginsWithRecord(text, table) && !IsUnchangedDump(text);
}

// Chooses the separator that occurs in most of the first rows.
absl::Status FindSeparator(const TextFile& text, const std::string& candidates, Layout& layout) {
  std::multimap<size_t, char, std::greater<>> scores;
  for (const char separator : candidates) {
    layout.separator = separator;
    size_t score = 0;
    for (const auto& [line, cells] : FirstRows(text, layout)) {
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
absl::Status FindColumns(TextFile& text, const FileOptions& options, Layout& layout) {
  std::string candidates = options.format == "csv"  ? ",;|"
                           : options.format.empty() ? "\t,;|"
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
    if (options.has_header == false || !FindTitles(text, options, layout)) continue;
    const bool is_in_doubt = separator == '\t' && layout.is_guessed && !options.has_header;
    if (is_in_doubt && BeginsWithRecord(text, layout)) {
      return text.Error("line ", layout.first_line,
                        " may have titles or a record; choose with --header or --no-header");
    }
    if (is_in_doubt && layout.first_line == 1 && layout.titles.size() == 2 &&
        options.key_column == "key" && options.value_column == "value") {
      text.Note("this row is left out as titles; if it is a record, use --no-header");
    }
    if (layout.first_line > 1)
      text.Note(Concat("line ", layout.first_line,
                       " has the titles, so the lines before it are left out"));
    if (WidthOf(layout.titles) > 2)
      text.Note(Concat("only the columns ", Quote(options.key_column), " and ",
                       Quote(options.value_column), " are loaded"));
    return absl::OkStatus();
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
  } else if (!options.has_header && layout.separator != '\t') {
    text.Note("the first row is loaded as a record; if it has titles, use --header");
  }
  return absl::OkStatus();
}

// Returns whether a spreadsheet could have put these quotes around a cell.
bool IsInQuotes(const std::string& cell) {
  return cell.size() >= 2 && cell.front() == '"' && cell.back() == '"' &&
         !absl::StrContains(absl::StrReplaceAll(cell.substr(1, cell.size() - 2), {{"\"\"", ""}}),
                            '"');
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

// Decides whether a file with tabs is a dump that was saved again, or comes from a spreadsheet.
absl::Status FindQuoting(TextFile& text, Layout& layout) {
  bool has_quotes = false;
  bool has_backslashes = false;
  bool has_open_quote = false;
  TKV_RETURN_IF_ERROR(ForEachRow(text, layout, [&](Cells& cells) {
    for (const std::string& cell : cells) {
      has_quotes = has_quotes || IsInQuotes(cell);
      has_open_quote = has_open_quote || (cell.starts_with('"') && !IsInQuotes(cell));
      has_backslashes = has_backslashes || (layout.has_escapes && absl::StrContains(cell, '\\'));
    }
    // A tab or a line break between quotes makes a row seem too wide or too narrow.
    has_quotes = has_quotes || (has_open_quote && !CheckWidth(text, layout, cells).ok());
    if (has_quotes && has_backslashes) {
      return text.Error(
          "the file has quotes and backslashes; --format tsv reads the quotes, and --format dump "
          "the escapes");
    }
    if (has_quotes)
      text.Note("the quotes are read as those of a spreadsheet; --format dump keeps them");
    return absl::OkStatus();
  }));
  layout.has_quotes = has_quotes;
  return absl::OkStatus();
}

// Replaces a cell by the bytes that it stands for.
absl::Status Decode(TextFile& text, const Layout& layout, std::string& cell) {
  if (layout.is_guessed && !IsUtf8(cell)) {
    constexpr char kAdvice[] =
        "the text is not UTF-8; name its encoding, as in --encoding windows-1252, or name a "
        "--format to keep the bytes";
    if (layout.has_quotes || text.is_foreign()) return text.Error(kAdvice);
    text.Note(kAdvice);
  }
  if (layout.is_guessed && !layout.has_quotes && IsInQuotes(cell)) {
    text.Note(
        "the quotes become part of the data; if a spreadsheet has added them, use --format tsv");
  }
  if (!layout.has_escapes || !absl::StrContains(cell, '\\')) return absl::OkStatus();
  auto bytes = BytesOfText(cell, TextForm::kEscaped);
  if (!bytes.ok())
    return text.Error(MessageOf(bytes.status()), "; --raw keeps backslashes as they are");
  if (layout.is_guessed && (!layout.titles.empty() || Escape(*bytes) != cell))
    text.Note("backslashes are read as escapes; --raw keeps them");
  cell = *std::move(bytes);
  return absl::OkStatus();
}

bool LooksLikeTitles(const KeyValue& pair) {
  return (IsSameTitle(pair.key, "key") && IsSameTitle(pair.value, "value")) ||
         (IsSameTitle(pair.key, "value") && IsSameTitle(pair.value, "key"));
}

absl::Status ReadRows(TextFile& text, const Layout& layout, KeyAccess::PairSink sink) {
  return ForEachRow(text, layout, [&](Cells& cells) {
    if (!layout.titles.empty() && text.record_line() == layout.first_line) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(CheckWidth(text, layout, cells));
    KeyValue pair = {cells[layout.key], std::move(cells[layout.value])};
    TKV_RETURN_IF_ERROR(Decode(text, layout, pair.key));
    TKV_RETURN_IF_ERROR(Decode(text, layout, pair.value));
    if (layout.is_guessed && LooksLikeTitles(pair)) {
      text.Note(
          "this row looks like titles, but is loaded, because a dump can have such a record; "
          "--header leaves out the first such row");
    }
    if (text.is_cut() && layout.has_escapes) {
      if (!layout.is_guessed)
        return text.Error("the last line has no end, so the dump was cut off");
      text.Note("the last line has no end; if this is a dump, it was cut off");
    }
    return sink(pair);
  });
}

}  // namespace

absl::StatusOr<PairReader> OpenTable(TextFile& text, const FileOptions& options) {
  const Layout dump = {.has_quotes = false,
                       .has_escapes = !options.keeps_backslashes,
                       .is_guessed = options.format.empty()};
  const auto rows = FirstRows(text, dump);
  const bool names_columns = options.has_header == true || !options.separator.empty() ||
                             options.key_column != "key" || options.value_column != "value";
  const bool may_be_dump =
      dump.is_guessed ? !text.is_foreign() && (rows.empty() || rows.begin()->second.size() == 2)
                      : options.format == "dump";
  Layout layout = dump;
  if (names_columns || !may_be_dump || (dump.is_guessed && IsTableWithTitles(text, options))) {
    layout.has_quotes = true;
    TKV_RETURN_IF_ERROR(FindColumns(text, options, layout));
    layout.has_quotes = layout.separator != '\t' || !(dump.is_guessed || may_be_dump);
    if (!layout.has_quotes && dump.is_guessed) TKV_RETURN_IF_ERROR(FindQuoting(text, layout));
    layout.has_escapes = dump.has_escapes && !layout.has_quotes;
  }
  const bool may_have_heading =
      rows.size() > 1 && WidthOf(rows.begin()->second) == 1 && WidthOf(rows.rbegin()->second) > 1;
  if (may_have_heading && layout.is_guessed && layout.titles.empty() && !options.has_header) {
    text.Note("the first row has no value; if it is a heading, remove it");
  }
  return PairReader(
      [&text, layout](KeyAccess::PairSink sink) { return ReadRows(text, layout, sink); });
}

}  // namespace tinykv::ctl
