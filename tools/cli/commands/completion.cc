// Completes a command name, an option name, or a value of an option with a fixed set of choices.
#include "tools/cli/commands/completion.h"

#include "tools/cli/report/help_formatter.h"

namespace slotlab::cli {
namespace {

const CLI::Option* find_option_with_value(const CLI::App& command, const std::string& arg) {
  if (!arg.starts_with("-")) return nullptr;
  const CLI::Option* const option = command.get_option_no_throw(arg);
  const bool takes_value = option != nullptr && option->get_type_size() != 0;
  return takes_value ? option : nullptr;
}

}  // namespace

std::string format_completions(const CLI::App& program, const std::vector<std::string>& args) {
  if (args.empty()) return "";
  const std::string& prefix = args.back();
  std::string text;
  const auto add = [&](const std::string& candidate, const std::string& description) {
    if (candidate.starts_with(prefix)) text += candidate + "\t" + description + "\n";
  };
  const bool is_first_word = args.size() == 1;
  const CLI::App* command = is_first_word ? &program : nullptr;
  for (const CLI::App* each : program.get_subcommands(/*filter=*/{})) {
    if (is_first_word) {
      add(each->get_name(), each->get_description());
    } else if (each->get_name() == args.front()) {
      command = each;
    }
  }
  if (command == nullptr) return "";
  const std::string previous = is_first_word ? "" : args[args.size() - 2];
  if (const CLI::Option* pending = find_option_with_value(*command, previous)) {
    for (const std::string& choice : list_option_choices(*pending)) add(choice, "");
    return text;
  }
  for (const CLI::Option* option : command->get_options()) {
    if (prefix.starts_with("-")) {
      for (const auto& long_name : option->get_lnames())
        add("--" + long_name, option->get_description());
    } else if (option->get_positional()) {
      for (const std::string& choice : list_option_choices(*option)) add(choice, "");
    }
  }
  return text;
}

}  // namespace slotlab::cli
