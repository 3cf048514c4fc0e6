// A procedure that does nothing also does no damage. So a check with the default properties adds
// goals, which are `sometimes` properties, to learn whether the operator's steps take effect.
#pragma once

#include "tools/check/target/target.h"

namespace slotlab {

// The end of the name of the goal that a step with `on-error: continue` succeeds.
inline constexpr const char* kIgnoredError =
    " fails in every run, and the procedure ignores the error";

// Something that a step is meant to do, but may silently fail to do.
struct StepEffect {
  enum class Kind : std::uint8_t {
    succeeds,     // The procedure ignores an error of the step.
    joins_nodes,  // CLUSTER MEET replies before its handshake.
    moves_slot,   // An `if` may skip the step.
  };
  Kind kind;
  std::size_t operator_index;
  oper::PlanStep step;
};

// The goals are "a command is refused", "the procedure is done", "a client's command fails", and
// then one for each effect that is in doubt. The name of such a goal is the text to report if no
// run reaches it: "step 2 (CLUSTER MEET D) joins the nodes in no run".
inline constexpr std::size_t kRefusedGoal = 0, kDoneGoal = 1, kClientErrorGoal = 2,
                             kFirstEffectGoal = 3;

class ProcedureGoals {
 public:
  // REQUIRES: `original` has operators or clients, and the default properties.
  explicit ProcedureGoals(const CheckTarget& original);
  // Appends the goals to the properties of a copy of `original` with other epochs and IDs.
  void add_to(CheckTarget& variant) const;
  bool is_truncated() const { return is_truncated_; }  // There are too many effects to check all.

 private:
  std::vector<StepEffect> effects_;
  bool is_truncated_ = false;
};

// If the step moves a slot, and an `if` may skip it, returns the destination. Otherwise returns "".
std::string find_conditional_destination(const oper::PlanStep& step);

// Describes a step that stores a key, whose loss no property would notice, or returns "".
std::string describe_untracked_write(const scenario::Scenario& scenario);

}  // namespace slotlab
