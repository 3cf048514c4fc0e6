// The claim below holds for the dialect `handover`, and for neither a released server nor the
// proposal without one of its rules. See docs/handover.md.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <fstream>
#include <set>

#include "models/protocol/rules.h"
#include "models/textbook/handover.h"
#include "sim/explorer.h"
#include "sim/random/random.h"
#include "tests/properties/handover_case.h"

namespace slotlab::generators {
namespace handover_test {

using Verdict = HandoverOutcome::Verdict;

// docs/handover.md has the same words, which a test of the program requires.
constexpr const char* kClaim = R"(
Under `handover`, every slot ends with one owner on which all nodes agree, no migration loses a
stored key, and the six steps complete any open migration once every node is reachable or forgotten.
This holds for any order of the steps, and with concurrent migrations, equal config epochs, delays,
crashes and failovers. It assumes that keys are persisted, that an electable member of each shard
and a majority of the masters with slots remain, and that the members are fixed, except for `FORGET`
of a replica or replaced master that has stopped permanently.
)";

constexpr const char* kFailureFile = "build/handover-failure.txt";

const rc::detail::TestParams& get_parameters() { return rc::detail::configuration().testParams; }

TEST(SlotOwnership, HandoverKeepsEverySlotAndKey) {
  sim::Random seeds(get_parameters().seed);
  HandoverOptions options{.dialect = "handover", .checks_refinement = true};
  int cases = 0, discarded = 0, overlaps = 0, migrations = 0, forgets = 0;
  std::size_t refined_changes = 0;
  while (cases < get_parameters().maxSuccess) {
    const std::uint64_t seed = seeds.bits();
    const HandoverOutcome outcome = run_handover_case(seed, options);
    if (outcome.verdict == Verdict::not_modelled) {
      ASSERT_LT(++discarded, 10 + cases / 50);
      continue;
    }
    if (outcome.verdict != Verdict::passed) {
      options.keeps_log = true;
      std::ofstream(kFailureFile) << run_handover_case(seed, options).log;
      FAIL() << "case " << seed << " fails; its scenario and events are in " << kFailureFile;
    }
    ++cases;
    overlaps += outcome.has_overlap;
    migrations += outcome.has_migration;
    forgets += outcome.has_forget;
    refined_changes += outcome.refined_changes;
  }
  fmt::print(
      "The claim of the handover proposal holds in {} cases:{}"
      "{} cases had a failover during a handover, {} a completed migration, and {} a FORGET of a "
      "member during the faults.\n"
      "The abstract model permits {} changes of nodes during the faults, and rejects none.\n"
      "{} more cases were discarded, because they sent a command that is not modelled.\n",
      cases, kClaim, overlaps, migrations, forgets, refined_changes, discarded);
  // Of 1,000 cases, the shares are 21, 39 and 18 %, and none is discarded. False alarm (binomial,
  // at their 95 % bounds): below 1e-7.
  if (cases < 250) return;
  EXPECT_GT(overlaps, cases / 20);
  EXPECT_GT(migrations, cases / 10);
  EXPECT_GT(forgets, cases / 20);
}

// False alarm: below 1e-7 if one case in 3,000 has such a verdict.
bool is_refuted(const HandoverOptions& options, const std::set<Verdict>& verdicts) {
  sim::Random seeds(get_parameters().seed);
  for (int cases = 1; cases <= 50'000; ++cases) {
    if (!verdicts.contains(run_handover_case(seeds.bits(), options).verdict)) continue;
    fmt::print("{} is refuted by case {}\n", options.dialect, cases);
    return true;
  }
  return false;
}

TEST(OwnershipControls, ReleasedServersLoseSlotsAndKeys) {
  for (const char* dialect : {"redis-8", "valkey-9", "handover-slot-records"}) {
    for (const Verdict loss : {Verdict::lost_slot, Verdict::lost_key}) {
      EXPECT_TRUE(is_refuted({.dialect = dialect, .checks_steps = false}, {loss})) << dialect;
    }
  }
}

TEST(HandoverControls, EveryRuleIsNeeded) {
  using enum Verdict;
  for (std::size_t i = protocol::kReleasedRuleCount; i < protocol::kRuleCount; ++i) {
    const std::string dialect =
        fmt::format("handover-{}", rule_name(static_cast<protocol::Rule>(i)));
    EXPECT_TRUE(is_refuted({dialect}, {lost_slot, lost_key, two_owners, undone_failover}))
        << dialect;
  }
}

TEST(OwnershipControls, TheRefinementRejectsAWeakenedHandover) {
  for (const std::string rule : {"source-hands-over", "target-pinned", "setslot-waits-for-shard",
                                 "restore-waits-for-shard"}) {
    EXPECT_TRUE(is_refuted({.dialect = "handover-" + rule, .checks_refinement = true},
                           {Verdict::no_refinement}))
        << rule;
  }
}

std::set<sim::Verdict> check_abstract_model(const char* parameters) {
  const auto space = textbook::handover::make_space(parameters);
  std::set<sim::Verdict> verdicts;
  for (const auto& each : sim::explore(*space, {.stop_when_decided = true}).properties) {
    verdicts.insert(each.verdict);
  }
  return verdicts;
}

TEST(OwnershipControls, TheAbstractHandoverHoldsUnlessItIsWeakened) {
  EXPECT_EQ(check_abstract_model("22-3"), std::set{sim::Verdict::holds});
  for (const char* control :
       {"22-2-destination-creates", "22-1-replica-creates", "22-1-no-setslot-wait",
        "22-1-no-restore-wait", "22-2-importing-without-record", "22-1-no-pin", "22-1-no-seal",
        "22-1-no-fsync"}) {
    EXPECT_TRUE(check_abstract_model(control).contains(sim::Verdict::violated)) << control;
  }
}

TEST(HandoverHuge, TheAbstractModelHolds) {
  for (const char* size : {"32-2", "221-2", "222-1", "33-1"}) {
    EXPECT_EQ(check_abstract_model(size), std::set{sim::Verdict::holds}) << size;
  }
}

}  // namespace handover_test
}  // namespace slotlab::generators
