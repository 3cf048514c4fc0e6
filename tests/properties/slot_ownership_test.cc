// On generated clusters that satisfy the preconditions, no slot is left without an owner. Each
// precondition has a control: without it alone, the claim must be refuted.
// See docs/internals/conformance.md#no-slot-is-left-without-an-owner.
#include <algorithm>
#include <iostream>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "tests/properties/property_check.h"

namespace slotlab::generators {
namespace slot_ownership_test {

enum class Precondition {
  destination_first,    // The destination receives SETSLOT NODE before the source.
  imports_first,        // The destination has received SETSLOT IMPORTING.
  bumps_epoch,          // The destination bumps its config epoch when it takes the slot...
  broadcasts_claim,     // ... and broadcasts its claim, if it can fail over.
  unique_source_epoch,  // No other master starts with the config epoch of the source...
  unique_failed_epoch,  // ... or of a master that never restarts.
  has_replica,          // A master that never restarts has a replica...
  has_majority,         // ... and at least two other masters can elect it.
  no_power_loss,        // A node restarts with the last nodes.conf that it has written.
  one_fault,            // At most one fault occurs.
  one_migration,        // At most one slot migrates.
  no_delay,             // No delay occurs if a failover can coincide with the migration.
};

// Changes `cluster` so that it satisfies all preconditions except `waived`.
ClusterCase enforce_preconditions(ClusterCase cluster, std::optional<Precondition> waived);
bool permits_delays(const ClusterCase& cluster);  // Precondition::no_delay

const ClusterProperty kOwnership{"eventually-always", "slot-has-owner", permits_delays};

rc::Gen<ClusterCase> generate_clusters() {
  constexpr CaseLimits kLimits{.masters = 5, .replicas = 5};
  return rc::gen::map(
      rc::gen::oneOf(generate_cluster_case(kLimits), generate_failover_case(kLimits)),
      [](ClusterCase raw) { return enforce_preconditions(std::move(raw), std::nullopt); });
}

TEST(SlotOwnership, NoSlotIsLeftWithoutAnOwner) {
  const CaseSummary searched = check_property(kOwnership, generate_clusters(), search_case);
  ASSERT_TRUE(searched.holds);
  const CaseSummary scheduled = check_property(kOwnership, generate_clusters(), schedule_case);
  ASSERT_TRUE(scheduled.holds);

  // The claim would also hold for cases in which nothing happens.
  EXPECT_TRUE(searched.has_share(searched.failovers, 0.5));
  EXPECT_TRUE(searched.has_share(searched.equal_epochs, 0.12));
  EXPECT_TRUE(searched.has_share(searched.delays, 0.35));
  EXPECT_TRUE(scheduled.has_share(scheduled.failovers, 0.35));
  EXPECT_TRUE(scheduled.has_share(scheduled.equal_epochs, 0.08));
  EXPECT_TRUE(scheduled.has_share(scheduled.delays, 0.14));
  EXPECT_TRUE(scheduled.has_share(scheduled.moved_slots, 0.6));
  for (std::size_t step = 1; step < kLastStep; ++step)
    EXPECT_TRUE(scheduled.has_share(scheduled.faults_after_step[step], 0.08)) << "step " << step;
  std::cout << "No slot is left without an owner in the search of " << searched.statistics
            << "Nor is one under the scheduler, in the same " << scheduled.statistics;
}

bool is_master_fault(const ClusterCase& cluster, const FaultCase& fault) {
  return fault.kind < FaultCase::Kind::abort && fault.node % cluster.nodes() < cluster.masters;
}

// Whether a fault can make the other nodes replace `master`.
bool can_fail_over(const ClusterCase& cluster, std::size_t master) {
  return std::ranges::count(cluster.replicas, master) > 0 &&
         std::ranges::any_of(cluster.faults, [&](const FaultCase& fault) {
           return is_master_fault(cluster, fault) && fault.node == master;
         });
}

bool shares_epoch(const ClusterCase& cluster, std::size_t master) {
  return cluster.shared_epoch && (*cluster.shared_epoch % cluster.masters == master ||
                                  (*cluster.shared_epoch + 1) % cluster.masters == master);
}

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
  const auto dialect = protocol::find_dialect(protocol::version_names().at(cluster.dialect));
  cluster.rule_switches = waived == Precondition::bumps_epoch ? "-bump-on-import" : "";
  for (const MigrationCase& migration : cluster.migrations) {
    if (waived != Precondition::unique_source_epoch &&
        shares_epoch(cluster, cluster.source(migration))) {
      cluster.shared_epoch.reset();
    }
  }
  for (const FaultCase& fault : cluster.faults) {
    if (waived != Precondition::unique_failed_epoch &&
        fault.kind == FaultCase::Kind::permanent_crash && shares_epoch(cluster, fault.node)) {
      cluster.shared_epoch.reset();
    }
  }
  if (waived != Precondition::broadcasts_claim &&
      !dialect->has(protocol::Rule::broadcast_after_import) &&
      std::ranges::any_of(cluster.migrations, [&](const MigrationCase& migration) {
        return can_fail_over(cluster, cluster.destination(migration));
      })) {
    cluster.rule_switches += "+broadcast-after-import";
  }
  return cluster;
}

bool permits_delays(const ClusterCase& cluster) {
  const bool has_failover =
      !cluster.replicas.empty() && std::ranges::any_of(cluster.faults, [&](const FaultCase& fault) {
        return is_master_fault(cluster, fault);
      });
  return !has_failover || cluster.migrations.empty();
}

const ClusterProperty kOwnershipWithDelays{kOwnership.modality, kOwnership.name};

// Returns the shrunk case that refutes the claim without one precondition.
std::optional<ClusterCase> refute_without(Precondition waived, const rc::Gen<ClusterCase>& cases,
                                          CaseEngine engine = search_case) {
  const ClusterProperty& property =
      waived == Precondition::no_delay ? kOwnershipWithDelays : kOwnership;
  const auto enforce = [=](ClusterCase raw) {
    return enforce_preconditions(std::move(raw), waived);
  };
  const auto breaks_precondition = [=](const ClusterCase& cluster) {
    if (waived == Precondition::no_delay) return !permits_delays(cluster);
    return format_scenario(cluster) !=
           format_scenario(enforce_preconditions(cluster, std::nullopt));
  };
  return refute_property(property, rc::gen::map(cases, enforce), engine, breaks_precondition);
}

TEST(OwnershipControls, FailsIfTheSourceIsAssignedFirst) {
  const auto cluster = refute_without(Precondition::destination_first, generate_cluster_case({}));
  ASSERT_TRUE(cluster);
  EXPECT_EQ(cluster->migrations.size(), 1u);
}

TEST(OwnershipControls, FailsIfTheDestinationDoesNotImport) {
  EXPECT_TRUE(refute_without(Precondition::imports_first,
                             generate_cluster_case({.replicas = 1, .migrations = 1})));
}

TEST(OwnershipControls, FailsWithoutTheEpochBump) {
  EXPECT_TRUE(refute_without(Precondition::bumps_epoch, generate_cluster_case({.replicas = 0})));
}

TEST(OwnershipControls, FailsIfTheDestinationDoesNotBroadcast) {
  EXPECT_TRUE(refute_without(Precondition::broadcasts_claim,
                             generate_failover_case({.replicas = 1, .migrations = 1})));
}

TEST(OwnershipControls, FailsIfTheSourceSharesItsEpoch) {
  EXPECT_TRUE(refute_without(Precondition::unique_source_epoch,
                             generate_cluster_case({.replicas = 0, .faults = 0})));
}

TEST(OwnershipControls, FailsIfAFailedMasterSharesItsEpoch) {
  EXPECT_TRUE(refute_without(Precondition::unique_failed_epoch,
                             generate_failover_case({.replicas = 1, .migrations = 0})));
}

TEST(OwnershipControls, FailsWithoutAReplica) {
  const auto cluster = refute_without(Precondition::has_replica, generate_cluster_case({}));
  ASSERT_TRUE(cluster);
  EXPECT_EQ(cluster->faults.size(), 1u);
}

TEST(OwnershipControls, FailsWithoutAMajority) {
  EXPECT_TRUE(refute_without(Precondition::has_majority, generate_cluster_case({})));
}

TEST(OwnershipControls, FailsWithAPowerLoss) {
  EXPECT_TRUE(refute_without(Precondition::no_power_loss,
                             generate_cluster_case({.masters = 2, .replicas = 0})));
}

TEST(OwnershipControls, FailsWithTwoFaults) {
  EXPECT_TRUE(refute_without(Precondition::one_fault,
                             generate_failover_case({.replicas = 1, .migrations = 0})));
}

TEST(OwnershipControls, FailsWithDelaysDuringAFailover) {
  EXPECT_TRUE(refute_without(Precondition::no_delay,
                             generate_failover_case({.replicas = 1, .migrations = 1})));
}

TEST(OwnershipControls, FailsWithTwoMigrations) {
  EXPECT_TRUE(refute_without(Precondition::one_migration,
                             generate_cluster_case({.replicas = 0, .faults = 0})));
}

// Counts only the README's failure: the destination crashes permanently between steps 4 and 5, its
// replica is promoted, and no node claims the slot.
CaseResult schedule_for_readme_failure(const ClusterProperty& property, const ClusterCase& cluster,
                                       bool explains) {
  CaseResult run = schedule_case(property, cluster, explains);
  const FaultCase& fault = cluster.faults.at(0);
  const bool loses_destination = fault.kind == FaultCase::Kind::permanent_crash &&
                                 fault.node == cluster.destination(cluster.migrations.at(0));
  if (!loses_destination || !run.steps_before_faults.contains(4) || !run.has_failover ||
      !run.claimants.empty())
    run.verdict = sim::Verdict::inconclusive;
  return run;
}

TEST(OwnershipControls, SchedulerFindsTheReadmeFailureWithDelays) {
  const auto with_permanent_crash = [](ClusterCase raw) {  // saves three quarters of the cases
    raw.faults[0].kind = FaultCase::Kind::permanent_crash;
    return raw;
  };
  const auto cluster = refute_without(
      Precondition::no_delay,
      rc::gen::map(generate_failover_case({.replicas = 1, .migrations = 1}), with_permanent_crash),
      schedule_for_readme_failure);
  ASSERT_TRUE(cluster);
  std::cout << schedule_case(kOwnershipWithDelays, *cluster, /*explains=*/true).counterexample;
  // The delay is the only cause.
  const CaseResult without_delay = schedule_case(kOwnership, *cluster, /*explains=*/true);
  EXPECT_EQ(without_delay.verdict, sim::Verdict::bounded) << without_delay.counterexample;
}

TEST(OwnershipControls, SchedulerFailsIfTheSourceIsAssignedFirst) {
  EXPECT_TRUE(
      refute_without(Precondition::destination_first, generate_cluster_case({}), schedule_case));
}

TEST(OwnershipControls, SchedulerFailsWithoutTheEpochBump) {
  EXPECT_TRUE(refute_without(Precondition::bumps_epoch, generate_cluster_case({.replicas = 0}),
                             schedule_case));
}

TEST(OwnershipControls, SchedulerFailsIfTheDestinationDoesNotBroadcast) {
  EXPECT_TRUE(refute_without(Precondition::broadcasts_claim,
                             generate_failover_case({.replicas = 1, .migrations = 1}),
                             schedule_case));
}

TEST(OwnershipControls, SchedulerFailsWithoutAReplica) {
  EXPECT_TRUE(refute_without(Precondition::has_replica, generate_cluster_case({}), schedule_case));
}

TEST(OwnershipControls, SchedulerFailsWithoutAMajority) {
  EXPECT_TRUE(refute_without(Precondition::has_majority, generate_cluster_case({}), schedule_case));
}

}  // namespace slot_ownership_test
}  // namespace slotlab::generators
