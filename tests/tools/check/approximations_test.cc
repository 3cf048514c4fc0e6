// Neither the bystander reduction nor the limit of the linearizability checker may cause a wrong
// verdict.
#include <gtest/gtest.h>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/explorer.h"
#include "sim/statespace/system_space.h"
#include "tools/check/reduction/bystander_reduction.h"

namespace slotlab::scenario {
namespace approximations_test {

Scenario load_with_invariant(const std::string& text, const std::string& invariant) {
  return load_text("title: test\n" + text + "\ncheck: {always: [" + invariant + "]}\nexpect: {" +
                       invariant + ": holds}\n",
                   "test");
}

sim::Verdict compute_verdict(const Scenario& scenario) {
  const CompiledScenario compiled = build(scenario);
  sim::SystemSpace space(compiled.system, compiled.properties, {.drop_inert = true});
  return sim::explore(space, {.stop_when_decided = true}).properties.at(0).verdict;
}

BystanderReduction reduce_four_masters(int first_epoch, const std::string& rest) {
  std::string text =
      "cluster:\n  A: {slots: [7, anchor], epoch: " + std::to_string(first_epoch) + "}\n";
  for (const char* name : {"B", "C", "D"})
    text += std::string("  ") + name + ": {slots: [anchor]}\n";
  return reduce_bystanders(load_with_invariant(text + rest, "unique-epochs")).value();
}

TEST(Bystanders, CollideOnlyIfBothEpochsAreStated) {
  // D is the fourth master, so its default epoch would be 4.
  EXPECT_EQ(compute_verdict(reduce_four_masters(4, "").scenario), sim::Verdict::holds);
  EXPECT_EQ(compute_verdict(reduce_four_masters(4, "  E: {slots: [anchor], epoch: 4}\n").scenario),
            sim::Verdict::violated);
}

const std::string kPingBystanders = R"(operators:
  first:
    steps: [{step: b, to: B, send: PING}, {step: c, to: C, send: PING},
            {step: d, to: D, send: PING}]
)";

TEST(Bystanders, KeepStepThatAnotherOperatorWaitsFor) {
  for (const char* second : {"  second: {wait-for: b, steps: [{step: a, to: A, send: PING}]}",
                             "  second: {steps: [{step: a, to: A, send: PING, wait-for: b}]}"}) {
    EXPECT_EQ(reduce_four_masters(1, kPingBystanders + second).pruned,
              std::vector<std::string>{"D"});
  }
}

TEST(Bystanders, KeepStepThatEndsAFaultWindow) {
  const auto reduction = reduce_four_masters(
      1, kPingBystanders +
             "faults: [{crash: A, before-step: d}]\nservers: {failure-detection: false}");
  EXPECT_EQ(reduction.pruned, std::vector<std::string>{"C"});
  EXPECT_EQ(reduction.scenario.faults.at(0).window.value().before.value().value, "d");
}

// Each delete of the pipeline may have removed any of its writes.
sim::Verdict check_pipeline(int pairs, const std::string& invariant) {
  std::string commands = "SET foo 0, DEL foo";
  for (int i = 1; i < pairs; ++i) commands += ", SET foo " + std::to_string(i) + ", DEL foo";
  return compute_verdict(load_with_invariant(
      "cluster: {A: {slots: [12182]}}\nclients: {sessions: {P: {program: [[" + commands + "]]}}}",
      invariant));
}

TEST(ClientHistory, IsInconclusiveBeyondTheMappingLimit) {
  for (const char* invariant : {"linearizable", "no-lost-writes"}) {
    EXPECT_EQ(check_pipeline(2, invariant), sim::Verdict::holds);
    EXPECT_EQ(check_pipeline(8, invariant), sim::Verdict::inconclusive);
  }
  EXPECT_EQ(check_pipeline(8, "slot-has-owner"), sim::Verdict::holds);
}

}  // namespace approximations_test
}  // namespace slotlab::scenario
