// The progress of an attempt at a level, and hints. A goal is a fact about the run: a state of the
// cluster, or what a command has got. How the command was spelled does not matter.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/learn/session/level.h"
#include "tools/learn/session/session.h"

namespace slotlab::learn {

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
