// The command interpreter of `slotlab step`. It applies commands to a StepSession and returns their
// output as text, without terminal I/O.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/step/session.h"

namespace slotlab::cli {

struct Heard {
  std::string text;  // newline-terminated output
  bool wrong = false;  // if true, `text` is the error message
  bool quit = false;
};

class Talk {
 public:
  // REQUIRES: `session` outlives this object.
  explicit Talk(Session& session);

  // Returns the text to print before the first prompt.
  std::string greeting() const;
  Heard hear(const std::string& line);

 private:
  using Words = std::vector<std::string>;
  Heard take_number(const std::string& number);
  Heard take_words(const std::string& words);
  Heard take(sim::Action action);
  Heard back(const Words& words);
  Heard go_to(const Words& words);
  Heard play(const Words& words);
  Heard believe(const Words& words) const;
  Heard why(const std::string& words) const;
  Heard save(const Words& words) const;
  Heard go_to_mark(const Words& words);
  Heard mark(const Words& words);

  std::string here() const;  // the last event and its effects
  std::string choices(bool all) const;  // numbered; truncated unless `all`
  std::string changed_properties(const std::vector<bool>& before) const;
  std::string properties() const;
  std::string event_words(sim::Action action) const;

  Session& session_;
};

}  // namespace slotlab::cli
