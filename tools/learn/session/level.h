// The levels of `slotlab learn` and their file format. See tools/learn/levels for the files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::learn {

// A goal or a mistake. It is tested after each line of input, and all its given parts must hold.
struct LevelCondition {
  std::string text = {};   // for the learner
  std::string state = {};  // a goal expression; see models/properties/goal.h
  // What a command has just got: "read" for the stored values of its keys, "written" for a write
  // after which they are stored, or the code of an error, such as "ASK". The next three narrow it.
  std::string reply = {};
  std::string node = {};
  std::vector<std::string> keys = {};  // each a name, a "{hash tag}" or the number of a slot
  bool follows_asking = false;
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
  bool links_guide = false;        // The lesson leads on to docs/howto/interrupted-reshard.md.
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
  // The commands that the level teaches besides its steps, such as "SET alice <value>". A word in
  // angle brackets stands for one argument, and a final `...` for any number.
  std::vector<std::string> commands;
  bool has_ordered_steps = false;
  bool has_ordered_goals = true;
};

// ERRORS: throws InputError with the position in `file`.
Level parse_level(std::string_view text, const std::string& file);

}  // namespace slotlab::learn
