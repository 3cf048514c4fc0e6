// The pages of --help: CLI11's, in lines that fit a terminal of 80 columns, with the words that an
// option takes.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace slotlab::cli {

class HelpPage : public CLI::Formatter {
 public:
  std::string make_option(const CLI::Option* option, bool positional) const override;
  std::string make_subcommand(const CLI::App* verb) const override;
};

// The words that an option takes, of CLI::IsMember or such_as(); empty if there is no list.
std::vector<std::string> words_of(const CLI::Option& option);

}  // namespace slotlab::cli
