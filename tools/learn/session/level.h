// The levels of `slotlab learn`: their file format, the progress of an attempt, and hints. See
// tools/learn/levels for the files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/learn/session/session.h"

namespace slotlab::learn {

// A goal or a mistake. It is tested after each line of input, and all its given parts must hold.
struct LevelCondition {
  std::string text = {};   // for the learner
  std::string state = {};  // a goal expression; see models/properties/goal.h
  // The start of the line just answered, and then other parts of it. Case is ignored.
  std::vector<std::string> sent = {};
  std::vector<std::string> reply = {};  // each starts a line of the reply
  bool settled = false;  // requires that no node will change any more, even by a held message
  // A mistake applies only before and after the goals with these 1-based numbers; 0 is no limit.
  std::size_t before = 0, after = 0;
};

struct LevelStep {
  std::string text, line;  // the description for the learner, and the input that runs the step
  std::string done;        // a goal expression; empty: the step is done when `line` succeeds
};

struct RemovableRule {
  std::string name;
  std::string intro;  // replaces Level::intro while the rule is removed
};

struct Level {
  std::string name;  // in links; it never changes
  std::string title, intro, lesson;
  std::string scenario;            // YAML
  std::vector<std::string> setup;  // lines that run before the learner's
  std::vector<LevelStep> steps;
  std::vector<LevelCondition> goals;     // at most 32 (see LevelProgress); empty for the sandbox
  std::vector<LevelCondition> mistakes;  // each makes the level unsolvable until it is undone
  std::vector<std::string> moves;        // the lines that a hint may use besides the steps
  std::vector<std::string> solution;
  std::vector<std::string> hidden;             // parts of the page that the level does not need
  std::vector<std::string> crash_map;          // the processes whose crash outcomes are shown
  std::vector<RemovableRule> removable_rules;  // the rules of which the learner may remove one
  std::string procedure;               // if set, the learner edits this text; see check_procedure()
  std::string node;                    // the console's initial node
  std::optional<protocol::Slot> slot;  // the slot that the page shows
  // The commands that the level teaches besides its steps, such as "SET alice *". `*` stands for
  // one argument, and a final `...` for any number.
  std::vector<std::string> commands;
  bool has_ordered_steps = false;
  bool has_ordered_goals = true;
};

// Returns a text that is equal for lines that differ only in case and spacing.
std::string normalize_line(const std::string& line);

// ERRORS: throws InputError with the position in `file`.
Level parse_level(std::string_view text, const std::string& file);

// A goal describes a state, which a command such as DEL could produce directly. So a level with
// goals accepts only queries, its steps and Level::commands. Its scenario limits the faults.
// ERRORS: throws InputError for any other Redis command.
void require_taught(const Level& level, const scenario::Step& line);

struct LevelProgress {
  std::uint32_t goals = 0, steps = 0;  // bit i is set once element i has been completed
  std::optional<std::size_t> mistake = {};
  bool has_goal(std::size_t i) const { return (goals >> i & 1) != 0; }
  bool has_step(std::size_t i) const { return (steps >> i & 1) != 0; }
};
bool is_solved(const Level& level, const LevelProgress& progress);

// Judges lines by the rules of a level.
class Referee {
 public:
  // `level` must outlive the referee. Each steps::EventExecutor that is passed later must run
  // `model`. ERRORS: throws InputError for an invalid goal expression.
  Referee(const Level& level, const steps::Model& model);

  // ERRORS: throws InputError with the reason if the level does not allow the line.
  void require_allowed(const scenario::Step& line, const LevelProgress& progress) const;
  // Call these after `executor` has executed a line; `answers` are the replies to that line.
  // update_steps() marks only the completed steps; update() also marks goals and mistakes.
  void update_steps(const steps::EventExecutor& executor,
                    const std::vector<steps::TypedReply>& answers, LevelProgress& progress) const;
  void update(const steps::EventExecutor& executor, const std::vector<steps::TypedReply>& answers,
              LevelProgress& progress) const;

 private:
  bool is_met(const LevelCondition& condition, const steps::EventExecutor& executor,
              const std::vector<steps::TypedReply>& answers) const;

  const Level& level_;
  std::map<std::string, sim::Predicate> predicates_;  // by expression
};

struct Hint {
  enum class Result : std::uint8_t {
    found,
    unreachable,  // no sequence of steps, Level::moves and message deliveries solves the level
    unknown,      // the budget ran out
  };
  Result result = Result::unknown;
  std::vector<std::string> lines = {};  // a solution from the current state
};

// Searches best-first, by goals reached and then by length, for about `max_events` events.
Hint find_hint(const Level& level, Session session, const LevelProgress& progress,
               std::size_t max_events);

}  // namespace slotlab::learn
