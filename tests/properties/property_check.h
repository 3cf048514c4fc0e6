// Checks a property on generated clusters: runs an engine on each case, shrinks a failure, saves it
// as a scenario, and counts what has occurred. slot_ownership_test.cc is an example.
#pragma once

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <array>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/explorer.h"
#include "tests/properties/cluster_case.h"

namespace slotlab::generators {

struct ClusterProperty {
  std::string modality;  // A key of a scenario's `check`: "always" or "eventually-always".
  std::string name;      // A property that it can list, such as "slot-has-owner".
  // Whether the property is also claimed for the runs of a case that have delays.
  std::function<bool(const ClusterCase&)> permits_delays = [](const ClusterCase&) { return true; };
};

struct CaseResult {
  // `bounded` if the property holds in the runs that the engine has tried.
  sim::Verdict verdict = sim::Verdict::inconclusive;
  std::string counterexample;  // only on request
  // What occurred in at least one of the runs.
  bool has_failover = false, has_equal_epochs = false, has_delay = false;
  // Only the scheduler, which makes one run, reports the rest.
  std::set<std::size_t> steps_before_faults = {};  // 0 to kLastStep, of a migration in six steps
  std::vector<std::string> claimants = {};         // of kFirstMovedSlot at the end, if it migrates
  bool has_moved_slot = false;                     // The destination's shard is that claimant.
};

// An engine runs one case. With `explains`, it also describes the run that violates the property.
// The same arguments must give the same result, since a failure is repeated for its description.
using CaseEngine = CaseResult (*)(const ClusterProperty&, const ClusterCase&, bool explains);

// The engine that searches all runs that follow the case's default schedule and, if delays are
// permitted, a sample of the others.
CaseResult search_case(const ClusterProperty& property, const ClusterCase& cluster, bool explains);
// The engine that makes one run on a TestCluster, under the discrete-event scheduler. Each fault
// comes between two steps. Unless delays are permitted, a command, a fault or its end comes only
// after the messages in flight have arrived. A case that a TestCluster cannot run, such as one with
// a power loss, is inconclusive. REQUIRES: the modality is "eventually-always".
CaseResult schedule_case(const ClusterProperty& property, const ClusterCase& cluster,
                         bool explains);

struct CaseSummary {
  // A failure has the counterexample of the shrunk case, and the command that searches it.
  testing::AssertionResult holds = testing::AssertionSuccess();
  int cases = 0;                                    // that have passed
  int failovers = 0, delays = 0, equal_epochs = 0;  // those of them in which this has occurred
  int moved_slots = 0;
  std::array<int, kLastStep + 1> faults_after_step = {};
  std::string statistics = {};  // "250 cases of 11 server versions.\n..."

  // Whether `count` is plausible for a generator with at least this share of such cases, from 0 to
  // 1. The chance of a false alarm is below 1e-7.
  testing::AssertionResult has_share(int count, double share) const;
};

// Checks SLOTLAB_CASES cases. An inconclusive one is a failure. A failure is shrunk and saved as
// build/NAME-failure.yaml.
CaseSummary check_property(const ClusterProperty& property, const rc::Gen<ClusterCase>& cases,
                           CaseEngine engine);

// For a control: returns a shrunk case that violates the property, or nullopt if none of 50,000
// does. Only the cases that satisfy `is_candidate` are run. An inconclusive one refutes nothing.
std::optional<ClusterCase> refute_property(
    const ClusterProperty& property, const rc::Gen<ClusterCase>& cases, CaseEngine engine,
    const std::function<bool(const ClusterCase&)>& is_candidate);

}  // namespace slotlab::generators
