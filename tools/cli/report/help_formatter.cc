#include "tools/cli/report/help_formatter.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kHelpColumns = 80;
constexpr std::size_t kMaxListedChoices = 10;  // Help omits longer lists; see `slotlab list`.

// Formats a name and its description, which starts on a new line if the name is too long.
std::string format_help_row(const std::string& name, std::size_t width, const std::string& text) {
  const std::string prefix = fmt::format("  {:<{}}", name, width);
  if (name.size() < width) return wrap_text(prefix, text, kHelpColumns);
  return prefix + "\n" + wrap_text(std::string(width + 2, ' '), text, kHelpColumns);
}

}  // namespace

std::vector<std::string> list_option_choices(const CLI::Option& option) {
  const std::string type = option.get_type_name();  // "NAME:{text,html}"
  const std::size_t begin = type.find('{');
  if (begin == std::string::npos) return {};
  return CLI::detail::split(type.substr(begin + 1, type.rfind('}') - begin - 1), ',');
}

// Puts the options that state a question first, and the expert options last. Appends the footer
// verbatim: recent versions of CLI11 would reflow it, which removes the layout of the examples.
std::string HelpFormatter::make_help(const CLI::App* app, std::string name,
                                     CLI::AppFormatMode mode) const {
  std::vector<std::string> groups = app->get_groups();
  std::ranges::stable_sort(groups, {}, [](const std::string& group) {
    const bool states_question = group.starts_with("Faults") || group.starts_with("Cluster");
    return std::pair(!states_question, group.starts_with("Expert"));
  });
  std::string options;
  for (const std::string& group : groups) {
    const auto members = app->get_options([&](const CLI::Option* option) {
      return option->get_group() == group && option->nonpositional();
    });
    if (!group.empty() && !members.empty())  // CLI11 hides the options of the unnamed group
      options += make_group(group, /*is_positional=*/false, members);
  }
  return make_description(app) + make_usage(app, name) + make_positionals(app) + options +
         make_subcommands(app, mode) + "\n" + app->get_footer() + "\n";
}

std::string HelpFormatter::make_option(const CLI::Option* option, bool positional) const {
  std::string name = make_option_name(option, positional);
  if (!positional && option->get_type_size() != 0) {  // the option takes a value
    const std::string type = option->get_type_name();
    // CLI11 appends the set of allowed values to the type name.
    name += " " + type.substr(0, type.find(":{"));
  }
  std::string text = option->get_description();
  const std::vector<std::string> choices = list_option_choices(*option);
  if (!choices.empty() && choices.size() <= kMaxListedChoices) {
    text += fmt::format(" [{}]", fmt::join(choices, ", "));
  }
  return format_help_row(name, /*width=*/21, text);
}

std::string HelpFormatter::make_subcommand(const CLI::App* command) const {
  return format_help_row(command->get_name(), /*width=*/14, command->get_description());
}

}  // namespace slotlab::cli
