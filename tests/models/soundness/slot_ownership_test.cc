// States the preconditions under which no slot is left without an owner, and tests the claim on
// generated cases. Each precondition has a control: without it alone, the claim must be refuted.
// See docs/internals/property-tests.md.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <optional>

#include "tests/models/soundness/cluster_case.h"
#include "tools/analysis/check/stages.h"

namespace slotlab::generators {
namespace {

enum class Precondition {
  destination_first,  // The destination receives SETSLOT NODE before the source.
  imports_first,      // The destination has received SETSLOT IMPORTING.
  has_replica,        // A master that never restarts has a replica...
  has_majority,       // ... and at least two other masters can elect it.
  no_power_loss,      // A node restarts with the last nodes.conf that it has written.
  one_fault,          // At most one fault occurs.
  one_migration,      // At most one slot migrates.
  no_delay,           // No delay occurs if a failover can coincide with the migration.
};

bool is_master_fault(const ClusterCase& cluster, const FaultCase& fault) {
  return fault.kind < FaultCase::Kind::abort && fault.node % cluster.nodes() < cluster.masters;
}

// Changes `cluster` so that it satisfies all preconditions except `waived`.
ClusterCase enforce_preconditions(ClusterCase cluster, std::optional<Precondition> waived) {
  for (MigrationCase& migration : cluster.migrations) {
    if (waived != Precondition::destination_first) migration.assigns_source_first = false;
    if (waived != Precondition::imports_first) migration.skips_importing = false;
  }
  if (waived != Precondition::one_fault && cluster.faults.size() > 1) cluster.faults.resize(1);
  if (waived != Precondition::one_migration && cluster.migrations.size() > 1) {
    cluster.migrations.resize(1);
  }
  for (FaultCase& fault : cluster.faults) {
    if (waived != Precondition::no_power_loss && fault.kind == FaultCase::Kind::power_loss) {
      fault.kind = FaultCase::Kind::crash;
    }
  }
  const bool loses_node =
      std::ranges::count(cluster.faults, FaultCase::Kind::permanent_crash, &FaultCase::kind) > 0;
  if (waived != Precondition::has_majority && loses_node && cluster.masters < 3)
    cluster.masters = 3;
  // A further replica must not change the nodes to which these indices refer.
  for (std::size_t& master : cluster.replicas) master %= cluster.masters;
  for (FaultCase& fault : cluster.faults) fault.node %= cluster.nodes();
  for (const FaultCase& fault : cluster.faults) {
    if (waived != Precondition::has_replica && fault.kind == FaultCase::Kind::permanent_crash &&
        is_master_fault(cluster, fault) && std::ranges::count(cluster.replicas, fault.node) == 0) {
      cluster.replicas.push_back(fault.node);
    }
  }
  return cluster;
}

bool has_failover_and_migration(const ClusterCase& cluster) {
  const bool can_fail_over =
      !cluster.replicas.empty() && std::ranges::any_of(cluster.faults, [&](const FaultCase& fault) {
        return is_master_fault(cluster, fault);
      });
  return can_fail_over && !cluster.migrations.empty();
}

// Searches all runs without a delay and, if delays are permitted, a sample of the others.
sim::Verdict check_ownership(const ClusterCase& cluster, bool permits_delays) {
  const CheckTarget target = parse_target(
      "generated",
      format_scenario(cluster) +
          "check: {eventually-always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n",
      {}, {});
  sim::BoundedModel model = make_bounded_model(target);
  model.make_classifier = nullptr;
  const sim::BoundedOptions options{.max_delays = 0,
                                    .max_total_work = UINT64_MAX,
                                    .max_walks = permits_delays ? 100u : 0u,
                                    .settles_every_walk = true,
                                    .shrinks_counterexamples = false};
  return sim::search_bounded(model, options).search.properties[0].verdict;
}

RC_GTEST_PROP(SlotOwnership, NoSlotIsLeftWithoutAnOwner, ()) {
  const ClusterCase cluster = *rc::gen::map(
      rc::gen::oneOf(generate_cluster_case({.masters = 4}), generate_failover_case({.masters = 4})),
      [](ClusterCase raw) { return enforce_preconditions(std::move(raw), std::nullopt); });
  const bool permits_delays = !has_failover_and_migration(cluster);
  RC_CLASSIFY(permits_delays, "with delays");
  RC_ASSERT(check_ownership(cluster, permits_delays) == sim::Verdict::bounded);
}

// Returns the shrunk case that refutes the claim without one precondition. The seed is fixed,
// because a control must fail every time.
std::optional<ClusterCase> refute_without(Precondition waived, const rc::Gen<ClusterCase>& cases) {
  std::optional<ClusterCase> smallest;
  std::map<std::string, sim::Verdict> verdicts;  // shrinking repeats many scenarios
  const auto claim = [&] {
    const ClusterCase cluster = enforce_preconditions(*cases, waived);
    const std::string text = format_scenario(cluster);
    const bool is_delay_forbidden = has_failover_and_migration(cluster);
    const bool breaks_precondition =
        waived == Precondition::no_delay
            ? is_delay_forbidden
            : text != format_scenario(enforce_preconditions(cluster, std::nullopt));
    if (!breaks_precondition) return true;
    if (!verdicts.contains(text)) {
      verdicts[text] =
          check_ownership(cluster, waived == Precondition::no_delay || !is_delay_forbidden);
    }
    if (verdicts[text] == sim::Verdict::violated) smallest = cluster;
    return verdicts[text] != sim::Verdict::violated;
  };
  rc::detail::TestParams parameters;
  parameters.seed = 1;
  parameters.maxSuccess = 2000;
  rc::detail::checkTestable(claim, rc::detail::TestMetadata{}, parameters);
  if (smallest) std::cout << "Refuted by:\n" << *smallest;
  return smallest;
}

TEST(SlotOwnership, FailsIfTheSourceIsAssignedFirst) {
  const auto cluster = refute_without(Precondition::destination_first, generate_cluster_case({}));
  ASSERT_TRUE(cluster);
  // The procedure must also be interrupted, and shrinking removes the rest.
  EXPECT_EQ(cluster->migrations.size(), 1u);
  EXPECT_EQ(cluster->faults.size(), 1u);
  EXPECT_FALSE(cluster->migrations.at(0).has_key);
}

TEST(SlotOwnership, FailsIfTheDestinationDoesNotImport) {
  EXPECT_TRUE(refute_without(Precondition::imports_first,
                             generate_cluster_case({.replicas = 1, .migrations = 1})));
}

TEST(SlotOwnership, FailsWithoutAReplica) {
  const auto cluster = refute_without(Precondition::has_replica, generate_cluster_case({}));
  ASSERT_TRUE(cluster);
  EXPECT_TRUE(cluster->migrations.empty());
}

TEST(SlotOwnership, FailsWithoutAMajority) {
  EXPECT_TRUE(refute_without(Precondition::has_majority, generate_cluster_case({})));
}

TEST(SlotOwnership, FailsWithAPowerLoss) {
  EXPECT_TRUE(refute_without(Precondition::no_power_loss,
                             generate_cluster_case({.masters = 2, .replicas = 0})));
}

TEST(SlotOwnership, FailsWithTwoFaults) {
  EXPECT_TRUE(refute_without(Precondition::one_fault,
                             generate_failover_case({.replicas = 1, .migrations = 0})));
}

TEST(SlotOwnership, FailsWithDelaysDuringAFailover) {
  EXPECT_TRUE(refute_without(Precondition::no_delay,
                             generate_failover_case({.replicas = 1, .migrations = 1})));
}

TEST(SlotOwnership, FailsWithTwoMigrations) {
  EXPECT_TRUE(refute_without(Precondition::one_migration,
                             generate_cluster_case({.replicas = 0, .faults = 0})));
}

}  // namespace
}  // namespace slotlab::generators
