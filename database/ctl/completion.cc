// The scripts ask the program for the words, so they never get out of date.
#include <set>

#include <CLI/CLI.hpp>

#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

constexpr char kBash[] = R"sh(_tinykv_ctl() {
  mapfile -t COMPREPLY < <("$1" completion -- bash "${COMP_WORDS[@]:0:COMP_CWORD+1}" 2>/dev/null)
}
complete -o default -F _tinykv_ctl tinykv-ctl
)sh";
constexpr char kZsh[] = R"sh(_tinykv_ctl() {
  local -a found=(${(f)"$($words[1] completion -- zsh "${(@)words[1,CURRENT]}" 2>/dev/null)"})
  compadd -a found || _files
}
compdef _tinykv_ctl tinykv-ctl
)sh";
constexpr char kFish[] = R"sh(function __tinykv_ctl
  set -l typed (commandline -opc)
  set -l current (commandline -ct)
  $typed[1] completion -- fish $typed "$current" 2>/dev/null
end
complete -c tinykv-ctl -a '(__tinykv_ctl)'
)sh";

// Returns the words that may stand in the place of the last one.
std::vector<std::string> Candidates(const CLI::App& app, const std::vector<std::string>& typed) {
  const CLI::App* command = &app;
  bool wants_value = false;
  for (size_t i = 1; i + 1 < typed.size(); ++i) {
    if (std::exchange(wants_value, false)) continue;
    for (const CLI::App* owner : {command, &app}) {
      const CLI::Option* option =
          typed[i].starts_with("--") ? owner->get_option_no_throw(typed[i]) : nullptr;
      if (option != nullptr) wants_value = option->get_items_expected_max() > 0;
    }
    for (const CLI::App* next : command->get_subcommands({})) {
      if (next->get_name() == typed[i]) command = next;
    }
  }
  std::vector<std::string> words;
  if (wants_value) return words;
  std::vector<const CLI::App*> owners = {command, &app};
  for (const CLI::App* next : command->get_subcommands({})) {
    // A group of options is a command without a name.
    next->get_name().empty() ? owners.push_back(next) : words.push_back(next->get_name());
  }
  if (!typed.back().starts_with('-')) return words;
  for (const CLI::App* owner : owners) {
    for (const CLI::Option* option : owner->get_options()) {
      for (const std::string& name : option->get_lnames()) words.push_back("--" + name);
    }
  }
  return words;
}

}  // namespace

ExitCode RunCompletion(Session& session, const Arguments& arguments) {
  const std::vector<std::string>& typed = arguments.typed_words;
  if (typed.empty()) {
    session.out << (arguments.shell == "bash" ? kBash : arguments.shell == "zsh" ? kZsh : kFish);
    return ExitCode::kOk;
  }
  const std::vector<std::string> words = Candidates(*arguments.commands, typed);
  for (const std::string& word : std::set(words.begin(), words.end())) {
    if (word.starts_with(typed.back())) session.out << word << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace tinykv::ctl
