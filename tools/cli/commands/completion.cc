// Completes a command name, an option name, or a value of an option with a fixed set of choices.
#include "tools/cli/commands/completion.h"

#include "tools/cli/report/help_formatter.h"

namespace slotlab::cli {
namespace {

// Collects the output lines of the candidates that start with the typed prefix.
class Candidates {
 public:
  explicit Candidates(const std::string& prefix) : prefix_(prefix) {}

  void add(const std::string& candidate, const std::string& description = "") {
    if (candidate.starts_with(prefix_)) text_ += candidate + "\t" + description + "\n";
  }
  void add_choices(const CLI::Option& option) {
    for (const std::string& choice : list_option_choices(option)) add(choice);
  }
  void add_options(const CLI::App& app) {
    for (const CLI::Option* option : app.get_options()) {
      for (const std::string& name : option->get_lnames()) {  // long names
        add("--" + name, option->get_description());
      }
    }
  }
  const std::string& text() const { return text_; }

 private:
  const std::string& prefix_;
  std::string text_;
};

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
  Candidates candidates(prefix);
  if (args.size() == 1) {
    for (const CLI::App* command : program.get_subcommands({})) {  // no filter
      candidates.add(command->get_name(), command->get_description());
    }
    if (prefix.starts_with("-")) candidates.add_options(program);
    return candidates.text();
  }
  const auto commands = program.get_subcommands(
      [&](const CLI::App* command) { return command->get_name() == args.front(); });
  if (commands.empty()) return "";
  const CLI::App* const command = commands.front();
  if (const CLI::Option* pending = find_option_with_value(*command, args[args.size() - 2])) {
    candidates.add_choices(*pending);
  } else if (prefix.starts_with("-")) {
    candidates.add_options(*command);
  } else {
    for (const CLI::Option* option : command->get_options()) {
      if (option->get_positional()) candidates.add_choices(*option);
    }
  }
  return candidates.text();
}

}  // namespace slotlab::cli
