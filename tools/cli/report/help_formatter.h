// A CLI11 help formatter that wraps at 80 columns and lists the allowed values of options.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace slotlab::cli {

class HelpFormatter : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override;
  std::string make_option(const CLI::Option* option, bool positional) const override;
  std::string make_subcommand(const CLI::App* command) const override;
};

// Returns the values declared with CLI::IsMember or suggest_choices(); empty if there are none.
std::vector<std::string> list_option_choices(const CLI::Option& option);

}  // namespace slotlab::cli
