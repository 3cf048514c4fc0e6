#include "cli/completion.h"

#include "cli/report/help_formatter.h"

namespace slotlab::cli {
namespace {

class Candidates {
 public:
  explicit Candidates(const std::string& typed) : typed_(typed) {}

  void add(const std::string& word, const std::string& meaning = "") {
    if (word.starts_with(typed_)) text_ += word + "\t" + meaning + "\n";
  }
  void add_words_of(const CLI::Option& option) {
    for (const std::string& word : words_of(option)) add(word);
  }
  void add_options_of(const CLI::App& app) {
    for (const CLI::Option* option : app.get_options()) {
      for (const std::string& name : option->get_lnames()) {
        add("--" + name, option->get_description());
      }
    }
  }
  const std::string& text() const { return text_; }

 private:
  const std::string& typed_;
  std::string text_;
};

// Returns the option named by `arg` if it takes a value, otherwise null.
const CLI::Option* awaits_value(const CLI::App& verb, const std::string& word) {
  const CLI::Option* const option =
      word.starts_with("-") ? verb.get_option_no_throw(word) : nullptr;
  return option != nullptr && option->get_type_size() != 0 ? option : nullptr;
}

}  // namespace

std::string completions(const CLI::App& program, const std::vector<std::string>& words) {
  if (words.empty()) return "";
  const std::string& typed = words.back();
  Candidates candidates(typed);
  if (words.size() == 1) {
    for (const CLI::App* verb : program.get_subcommands({})) {
      candidates.add(verb->get_name(), verb->get_description());
    }
    if (typed.starts_with("-")) candidates.add_options_of(program);
    return candidates.text();
  }
  const auto verbs = program.get_subcommands(
      [&](const CLI::App* verb) { return verb->get_name() == words.front(); });
  if (verbs.empty()) return "";
  const CLI::App* const verb = verbs.front();
  if (const CLI::Option* asked = awaits_value(*verb, words[words.size() - 2])) {
    candidates.add_words_of(*asked);
  } else if (typed.starts_with("-")) {
    candidates.add_options_of(*verb);
  } else {
    for (const CLI::Option* option : verb->get_options()) {
      if (option->get_positional()) candidates.add_words_of(*option);
    }
  }
  return candidates.text();
}

}  // namespace slotlab::cli
