// The excuses that only the search has, each with the nearest run that it must not excuse.
// tests/properties/excuses_test.cc has those that it shares with the monitor.
#include "tools/check/counterexample/classifier.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "models/operator/operator.h"
#include "sim/drive/replay.h"

namespace slotlab {
namespace classifier_test {

using enum sim::Severity;

// The operator sends `commands`, such as "A PING". The first property of `sections` is rated.
struct Case {
  std::vector<std::string> commands;
  std::string sections;
  std::optional<std::size_t> crash_after = {};  // A crashes after so many commands.
  // Or else so many commands, and the end of any ban of CLUSTER FORGET, count as a cycle.
  std::optional<std::size_t> cycle_after = {};
};

Classification classify_case(const Case& input) {
  std::string text = R"(
title: A history
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}
  B: {epoch: 2, slots: [7, anchor]}
  C: {epoch: 3, slots: [8, anchor]}
operator:
  fair: true
  steps:
)";
  for (int step = 0; const std::string& command : input.commands)
    text += fmt::format("    - {{step: {}, to: {}, send: {}}}\n", ++step, command[0],
                        command.substr(2));
  if (input.crash_after) text += "faults: [{crash: A, restart: never}]\n";
  const CheckTarget target = parse_target("history.yaml", text + input.sections, {}, {});

  sim::World world(target.system);
  sim::Run run;
  while (world.actor(target.roles->operators[0]).phase() <
         input.crash_after.value_or(input.cycle_after.value_or(1))) {
    run.actions.push_back(
        sim::make_step_action(target.roles->operators[0], oper::Operator::kNextCommand));
    world.take(run.actions.back());
  }
  if (input.crash_after)
    run.actions.push_back(sim::find_action(world, sim::Fault{.actor = "A"}).value());
  for (const sim::Action action : world.enabled_actions()) {
    if (contains(world.identify(action).args, "blacklist-timeout")) run.actions.push_back(action);
  }
  if (input.cycle_after) run.cycle_start = 0;
  return Classifier(target).evaluate(0, run);
}

const std::string kOwned = "check: {always: [slot-has-owner]}\n";
const std::string kOwnedInTheEnd = "check: {eventually-always: [slot-has-owner]}\n";
const std::string kDrop = "B CLUSTER DELSLOTS 7", kAdd = "B CLUSTER ADDSLOTS 7";
const std::string kClosed = "check: {always: [no-open-slots]}\n";
const std::string kImport = "C CLUSTER SETSLOT 7 IMPORTING B",
                  kClose = "C CLUSTER SETSLOT 7 STABLE";
const std::string kSeize = "A CLUSTER SETSLOT 7 NODE A";  // C, which imports it, ignores that.
const std::string kSuppressed = "network: {suppress-heartbeats: [[B, A]]}\n";
const std::string kRedirected = R"(
clients: {max-redirects: 0, sessions: {c: {program: [GET b], map: {3300: B}}}}
check: {always: [bounded-redirects]}
)";

TEST(Classifier, ExcusesOnlyWhatItShould) {
  const struct {
    const char* excuse;
    sim::Severity severity;
    Case excused, nearest;
  } rows[] = {
      {"the property holds again", transient, {{kDrop, kAdd}, kOwned}, {{kDrop}, kOwned}},
      {"an open slot is closed", transient, {{kImport, kClose}, kClosed}, {{kImport}, kClosed}},
      {"the lost key had a TTL",
       transient,
       {{kDrop, kAdd, "A PEXPIRE b 1000", "A FLUSHALL"}, kOwned},
       {{kDrop, kAdd, "A FLUSHALL"}, kOwned}},
      {"heartbeats are suppressed",
       transient,
       {{kDrop, kImport, kSeize, "A CLUSTER BUMPEPOCH"}, kOwned + kSuppressed},
       {{kDrop, kImport, kSeize, "A CLUSTER BUMPEPOCH"}, kOwned}},
      {"the damage is there at the start",
       transient,
       {{kDrop, kAdd}, kOwned + "views: {A: {owners: {7: C}}}"},
       {{kDrop, kAdd, "A FLUSHALL"}, kOwned + "views: {A: {owners: {7: C}}}"}},
      {"the redirections end",
       transient,
       {{"A PING"}, kRedirected},
       {{"B CLUSTER SETSLOT 7 MIGRATING C"}, kRedirected}},
      {"another property reports the lost slot",
       documented,
       {{kDrop}, "check: {always: [no-key-loss, slot-has-owner]}", 1},
       {{kDrop}, "check: {always: [no-key-loss]}", 1}},
      {"another property reports the views",
       documented,
       {{"C CLUSTER SETSLOT 7 NODE A", "C CLUSTER SETSLOT 7 IMPORTING B"},
        "check: {always: [no-key-loss, views-agree]}",
        2},
       {{"C CLUSTER SETSLOT 7 NODE A", "C CLUSTER SETSLOT 7 IMPORTING B"},
        "check: {always: [no-key-loss]}",
        2}},
      {"a documented loss explains a property of data",
       documented,
       {{"B CLUSTER SETSLOT 7 MIGRATING C"}, "check: {always: [no-key-loss]}", 1},
       {{"B CLUSTER SETSLOT 7 MIGRATING C"}, kClosed, 1}},
      {"the master is gone", documented, {{"A PING"}, kOwned, 1}, {{"A FLUSHALL"}, kOwned, 1}},
      {"no other damage remains",
       transient,
       {{kImport, kClose}, "check: {always: [no-open-slots, slot-has-owner]}"},
       {{kImport, kClose, kDrop}, "check: {always: [no-open-slots, slot-has-owner]}"}},
      {"the cycle ends if the nodes have clocks",
       transient,
       {{kDrop, "A CLUSTER FORGET C", kAdd}, kOwnedInTheEnd, {}, 2},
       {{kDrop, "A CLUSTER FORGET C"}, kOwnedInTheEnd, {}, 2}},
      {"the crash follows the recovery",
       transient,
       {{kImport, kClose}, kClosed, 2},
       {{kImport, "A PING", kClose}, kClosed, 1}},
  };
  for (const auto& [excuse, severity, excused, nearest] : rows) {
    for (const auto& [input, expected] : {std::pair(excused, severity), {nearest, permanent}}) {
      const Classification result = classify_case(input);
      EXPECT_TRUE(result.is_violation) << excuse;
      EXPECT_EQ(result.severity, expected) << excuse << ": " << format_with_excuse(result);
    }
  }
}

TEST(Classifier, LivenessPropertyMayRecoverUnlessTheRunIsACycle) {
  EXPECT_FALSE(classify_case({{kDrop, kAdd}, kOwnedInTheEnd}).is_violation);
  const Classification cycle =
      classify_case({{kDrop, "A PING"}, kOwnedInTheEnd, {}, /*cycle_after=*/1});
  EXPECT_TRUE(cycle.is_violation && !cycle.is_dismissed);
  EXPECT_EQ(cycle.severity, permanent);
}

// The search must know, because it has no proof once it has dismissed a run.
TEST(Classifier, MarksTheRunsThatClocksHaveDismissed) {
  EXPECT_TRUE(classify_case({{kDrop, kAdd}, kOwnedInTheEnd, {}, /*cycle_after=*/1}).is_dismissed);
  EXPECT_FALSE(classify_case({{kDrop, kAdd}, kOwned}).is_dismissed);
}

}  // namespace classifier_test
}  // namespace slotlab
