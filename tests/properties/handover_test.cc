// The ownership claim without preconditions holds for the dialect `handover`, and for neither a
// released server nor the proposal without one of its rules. See docs/handover.md.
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

constexpr const char* kFailureFile = "build/handover-failure.txt";

const rc::detail::TestParams& get_parameters() { return rc::detail::configuration().testParams; }

TEST(SlotOwnership, HandoverNeedsNoPreconditions) {
  sim::Random seeds(get_parameters().seed);
  HandoverOptions options{.dialect = "handover", .checks_refinement = true};
  int cases = 0, discarded = 0, overlaps = 0, migrations = 0, member_changes = 0;
  int dissolved_shards = 0, lost_shards = 0, seizures = 0, taken_slots = 0, removals = 0;
  std::size_t refined_changes = 0;
  while (cases < get_parameters().maxSuccess) {
    const std::uint64_t seed = seeds.bits();
    const HandoverOutcome outcome = run_handover_case(seed, options);
    if (outcome.verdict == Verdict::outside_assumptions) {
      ASSERT_LT(++discarded, 10 + cases / 50);
      continue;
    }
    if (outcome.verdict != Verdict::passed) {
      options.keeps_log = true;
      std::ofstream(kFailureFile) << run_handover_case(seed, options).log;
      FAIL() << "case " << seed << " fails; its scenario and events are in " << kFailureFile;
    }
    seizures += outcome.has_seized_slot;
    taken_slots += outcome.has_taken_seized_slot;
    if (outcome.has_seized_slot) continue;
    ++cases;
    overlaps += outcome.has_overlap;
    migrations += outcome.has_migration;
    member_changes += outcome.has_member_change;
    dissolved_shards += outcome.has_dissolved_shard;
    removals += outcome.has_removed_node;
    lost_shards += outcome.has_lost_shard;
    refined_changes += outcome.refined_changes;
  }
  fmt::print(
      "The handover proposal keeps every slot and key, and can finish, in {} cases.\n"
      "{} had a failover during a handover, {} a completed migration, and {} a change of members.\n"
      "In {}, a shard was dissolved. In {}, one was lost, and only its own keys with it.\n"
      "In {}, a destination was reset and forgotten, and rejoined.\n"
      "The abstract model permits {} changes of nodes during the faults, and rejects none.\n"
      "{} more cases sent FORGET and ADDSLOTS for a running shard, and deleted no key.\n"
      "In {} of them, ADDSLOTS took the slot.\n"
      "{} more cases were discarded, because a shard had no electable member left.\n",
      cases, overlaps, migrations, member_changes, dissolved_shards, lost_shards, removals,
      refined_changes, seizures, taken_slots, discarded);
  if (cases < 200) return;
  EXPECT_GT(overlaps, cases / 20);
  EXPECT_GT(migrations, cases / 10);
  EXPECT_GT(dissolved_shards, 0);
  EXPECT_GT(lost_shards, 0);
  EXPECT_GT(removals, 0);
  EXPECT_GT(taken_slots, 0);
}

bool is_refuted(const HandoverOptions& options, const std::set<Verdict>& verdicts) {
  sim::Random seeds(get_parameters().seed);
  for (int cases = 1; cases <= 50'000; ++cases) {  // the rarest needs about 2,500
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
