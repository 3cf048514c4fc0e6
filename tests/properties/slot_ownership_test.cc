// States the preconditions under which no slot is left without an owner, and tests the claim on
// generated cases. Each precondition has a control: without it alone, the claim must be refuted.
// See docs/internals/conformance.md.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "tests/properties/cluster_case.h"
#include "tools/analysis/judge/timeline.h"
#include "tools/analysis/search/engines.h"

namespace slotlab::generators {
namespace slot_ownership_test {

constexpr const char* kFailureFile = "build/ownership-failure.yaml";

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

bool has_failover_and_migration(const ClusterCase& cluster) {
  const bool has_failover =
      !cluster.replicas.empty() && std::ranges::any_of(cluster.faults, [&](const FaultCase& fault) {
        return is_master_fault(cluster, fault);
      });
  return has_failover && !cluster.migrations.empty();
}

std::string format_claim(const ClusterCase& cluster) {
  return format_scenario(cluster) +
         "check: {eventually-always: [slot-has-owner], sometimes: [promoted, epoch-collision]}\n"
         "expect: {slot-has-owner: holds, promoted: reached, epoch-collision: reached}\n";
}

struct Outcome {
  sim::Verdict verdict = sim::Verdict::inconclusive;
  std::string counterexample;  // only on request
  // What occurred in at least one of the runs.
  bool has_failover = false, has_equal_epochs = false, has_delay = false;
};

// Searches all runs that follow the case's default schedule and, if delays are permitted, a sample
// of the others.
Outcome check_ownership(const ClusterCase& cluster, bool permits_delays, bool explains = false) {
  const CheckTarget target = parse_target("generated", format_claim(cluster), {}, {});
  sim::BoundedModel model = make_bounded_model(target);
  model.make_classifier = nullptr;
  model.history.reset();
  Outcome outcome;
  // The goals are only observed, because the search would spend its time on their witnesses.
  const auto observe = [&](std::size_t goal, bool& is_reached) {
    model.properties.at(goal).holds =
        [&is_reached, holds = model.properties.at(goal).holds](const sim::SystemView& view) {
          is_reached = is_reached || holds(view);
          return false;
        };
  };
  observe(1, outcome.has_failover);
  observe(2, outcome.has_equal_epochs);
  const sim::BoundedResult result =
      sim::search_bounded(model, {.max_delays = 0,
                                  .max_total_work = UINT64_MAX,
                                  .max_walks = permits_delays ? 100u : 0u,
                                  .settles_every_walk = true,
                                  .stop_at = sim::Severity::transient,
                                  .shrinks_counterexamples = explains});
  const sim::PropertyResult& ownership = result.search.properties.at(0);
  outcome.verdict = ownership.verdict;
  outcome.has_delay = result.summary.walks > 0;
  if (explains && ownership.run) {
    outcome.counterexample = format_timeline(make_timeline(target.system, *ownership.run));
  }
  return outcome;
}

// Returns a scenario file on which `slotlab check` fails if it finds the violation.
std::string format_failure(const ClusterCase& cluster) {
  return format_scenario(cluster) + (has_failover_and_migration(cluster) ? "max-delays: 0\n" : "") +
         "check: {eventually-always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n";
}

// Whether `count` of `cases` is plausible for a generator with at least this share. The chance of a
// false alarm is below 1e-7.
testing::AssertionResult has_share(int count, int cases, double share) {
  if (cdf(boost::math::binomial(cases, share), count) >= 1e-7) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "only " << count << " of " << cases << " cases";
}

TEST(SlotOwnership, NoSlotIsLeftWithoutAnOwner) {
  std::optional<ClusterCase> smallest;
  constexpr CaseLimits kLimits{.masters = 5, .replicas = 5};
  int cases = 0, failovers = 0, delays = 0, equal_epochs = 0, five_masters = 0, two_replicas = 0;
  std::map<std::size_t, int> dialects;
  const bool holds = rc::check([&] {
    const ClusterCase cluster = *rc::gen::map(
        rc::gen::oneOf(generate_cluster_case(kLimits), generate_failover_case(kLimits)),
        [](ClusterCase raw) { return enforce_preconditions(std::move(raw), std::nullopt); });
    const Outcome outcome = check_ownership(cluster, !has_failover_and_migration(cluster));
    if (outcome.verdict != sim::Verdict::bounded) {
      smallest = cluster;
      RC_FAIL(outcome.verdict == sim::Verdict::violated ? "a slot is left without an owner"
                                                        : "the search is inconclusive");
    }
    ++cases;
    ++dialects[cluster.dialect];
    failovers += outcome.has_failover;
    delays += outcome.has_delay;
    equal_epochs += outcome.has_equal_epochs;
    five_masters += cluster.masters == 5;
    two_replicas += std::ranges::any_of(cluster.replicas, [&](std::size_t master) {
      return std::ranges::count(cluster.replicas, master) > 1;
    });
  });
  if (smallest) {
    std::filesystem::create_directories(std::filesystem::path(kFailureFile).parent_path());
    std::ofstream(kFailureFile) << format_failure(*smallest);
    const Outcome outcome =
        check_ownership(*smallest, !has_failover_and_migration(*smallest), /*explains=*/true);
    FAIL() << outcome.counterexample << "To repeat it: slotlab check " << kFailureFile;
  }
  ASSERT_TRUE(holds);
  // The claim would also hold for cases in which nothing happens.
  ASSERT_TRUE(has_share(failovers, cases, 0.5));
  ASSERT_TRUE(has_share(equal_epochs, cases, 0.12));
  ASSERT_TRUE(has_share(delays, cases, 0.35));
  fmt::print(
      "No slot is left without an owner in {} cases of {} server versions.\n"
      "{} had a failover, {} a delay, and {} two masters with equal config epochs.\n"
      "{} had five masters, and {} a master with several replicas.\n",
      cases, dialects.size(), failovers, delays, equal_epochs, five_masters, two_replicas);
}

// Returns the shrunk case that refutes the claim without one precondition.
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
          check_ownership(cluster, waived == Precondition::no_delay || !is_delay_forbidden).verdict;
    }
    if (verdicts[text] == sim::Verdict::violated) smallest = cluster;
    return verdicts[text] != sim::Verdict::violated;
  };
  rc::detail::TestParams parameters = rc::detail::configuration().testParams;
  // The rarest refutation needs a few hundred cases. False alarm, at one in 3,000: below 1e-7.
  parameters.maxSuccess = 50'000;
  rc::detail::checkTestable(claim, rc::detail::TestMetadata{}, parameters);
  if (smallest) std::cout << "Refuted by:\n" << *smallest;
  return smallest;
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

}  // namespace slot_ownership_test
}  // namespace slotlab::generators
