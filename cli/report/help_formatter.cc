#include "cli/report/help_formatter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kHelpColumns = 80;
constexpr std::size_t kWordsMax = 10;  // Longer lists are left to `slotlab list`.

// Formats a name and its description, which starts on a new line if the name is too long.
std::string row(const std::string& name, std::size_t width, const std::string& text) {
  const std::string head = fmt::format("  {:<{}}", name, width);
  if (name.size() < width) return wrapped(head, text, kHelpColumns);
  return head + "\n" + wrapped(std::string(width + 2, ' '), text, kHelpColumns);
}

}  // namespace

std::vector<std::string> words_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();  // "NAME:{text,html}"
  const std::size_t begin = type.find('{');
  if (begin == std::string::npos) return {};
  return CLI::detail::split(type.substr(begin + 1, type.rfind('}') - begin - 1), ',');
}

std::string HelpPage::make_option(const CLI::Option* option, bool positional) const {
  std::string name = make_option_name(option, positional);
  if (!positional && option->get_type_size() != 0) {
    const std::string type = option->get_type_name();
    // CLI11 appends the set of allowed values to the type name.
    name += " " + type.substr(0, type.find(":{"));
  }
  std::string text = option->get_description();
  const std::vector<std::string> words = words_of(*option);
  if (!words.empty() && words.size() <= kWordsMax) {
    text += fmt::format(": {}", fmt::join(words, ", "));
  }
  return row(name, 21, text);
}

std::string HelpPage::make_subcommand(const CLI::App* verb) const {
  return row(verb->get_name(), 12, verb->get_description());
}

}  // namespace slotlab::cli
