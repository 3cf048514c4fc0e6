// The command interpreter of `slotlab step`. It applies commands to a StepSession and returns their
// output as text, without terminal I/O.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/commands/step/session.h"

namespace slotlab::cli {

struct ReplResult {
  std::string text;     // newline-terminated output
  bool failed = false;  // if true, `text` is the error message
  bool quit = false;
};

class Repl {
 public:
  // REQUIRES: `session` outlives this object.
  explicit Repl(StepSession& session);

  // Returns the text to print before the first prompt.
  std::string format_banner() const;
  ReplResult execute(const std::string& line);

 private:
  using Args = std::vector<std::string>;
  ReplResult take_by_number(const std::string& number);
  ReplResult take_by_keywords(const std::string& query);
  ReplResult take(sim::Action action);
  ReplResult back(const Args& args);
  ReplResult go_to(const Args& args);
  ReplResult play(const Args& args);
  ReplResult view(const Args& args) const;
  ReplResult why(const std::string& query) const;
  ReplResult save(const Args& args) const;
  ReplResult go_to_bookmark(const Args& args);
  ReplResult set_bookmark(const Args& args);

  std::string format_position() const;                // the last event and its effects
  std::string format_enabled_events(bool all) const;  // numbered; truncated unless `all`
  std::string format_property_changes(const std::vector<bool>& before) const;
  std::string format_property_values() const;
  std::string format_action(sim::Action action) const;

  StepSession& session_;
};

}  // namespace slotlab::cli
