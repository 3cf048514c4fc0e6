// The interpreter of `slotlab step`: a session, and commands to inspect, undo and save it.
#pragma once

#include <string>
#include <vector>

#include "tools/learn/session/session.h"

namespace slotlab::cli {

class Repl {
 public:
  // Starts in the initial state. `future` has the commands of a saved run, for `goto` and `redo`.
  Repl(learn::Setup setup, std::vector<std::string> future);

  std::string format_banner();
  std::string prompt() const { return node_ + "> "; }
  // Returns the output. ERRORS: throws InputError, and the session is then unchanged.
  std::string execute(const std::string& line);
  bool has_quit() const { return has_quit_; }
  // Whether the session has needed a change of members that the dialect `handover` does not model.
  bool has_omission() const { return has_omission_; }
  // Returns the words that start with `prefix`, ignoring case. `before` is the text to its left.
  std::vector<std::string> complete(const std::string& before, const std::string& prefix) const;

 private:
  // These two collect the events in `events`, which is the output if they are interrupted.
  std::string dispatch(const std::string& line, std::string& events);
  std::string run_session_line(const std::string& text, std::string& events);
  std::string go_to(std::size_t position);
  std::string record_omission();
  std::string format_state();
  std::string format_views(const std::string& actor) const;
  std::string format_properties() const;
  std::string save(const std::string& path) const;

  learn::Session session_;
  std::vector<std::string> history_;  // the session's lines, then the undone ones
  std::string node_;                  // receives the commands that name no node
  bool has_omission_ = false;
  bool has_quit_ = false;
};

}  // namespace slotlab::cli
