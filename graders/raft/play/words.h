// These functions split the text of a script.
#pragma once

#include <sstream>
#include <string>
#include <vector>

namespace tinykv::grading {

inline std::vector<std::string> LinesOf(const std::string& script) {
  std::vector<std::string> lines;
  std::istringstream text(script);
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  return lines;
}

// Returns the words of a line, without its comment.
inline std::vector<std::string> WordsOf(const std::string& line) {
  std::vector<std::string> words;
  std::istringstream text(line.substr(0, line.find('#')));
  for (std::string word; text >> word;) words.push_back(word);
  return words;
}

}  // namespace tinykv::grading
