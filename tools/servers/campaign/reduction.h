// Reduces the scenario of a failing run by delta debugging. A run on binaries has no list of events
// to edit, so the units are script steps and fault rules, and every candidate is executed.
// SOURCE: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002.
#pragma once

#include <functional>
#include <vector>

#include "tools/servers/run/run.h"

namespace slotlab::run {

struct Reduction {
  struct Operation {
    std::size_t index = 0;     // into the script's steps, followed by the fault rules
    sim::Duration after = {};  // the wait before the step; replaces ScriptStep::after
  };
  std::uint64_t seed = 0;
  std::vector<Operation> operations;  // those that remain, in order

  auto members() { return std::tie(seed, operations); }  // for serialization
};

// Returns the reduction that removes nothing.
Reduction make_identity_reduction(const scenario::Scenario& scenario, std::uint64_t seed);
scenario::Scenario apply_reduction(scenario::Scenario scenario, const Reduction& reduction);

struct ReductionOptions {
  // Removes only fault rules. A hand-written script that lacks a step would fail for another cause.
  bool keeps_script = false;
  std::uint64_t max_runs = 0;
  // Optional. Returns the number of simulation events so far; see Runner::count_work(). A few runs
  // cost far more than most, so the reduction also ends once it has used `max_work` events.
  std::function<std::uint64_t()> count_work = [] { return std::uint64_t{0}; };
  std::uint64_t max_work = UINT64_MAX;
};

using FailureTest = std::function<bool(const scenario::Scenario&, std::uint64_t seed)>;
// Returns a reduction for which `fails` holds, possibly with another seed that has the same latency
// profile (see kProfilesPerGroup in run_request.h).
// REQUIRES: fails(scenario, seed).
Reduction reduce_scenario(const scenario::Scenario& scenario, std::uint64_t seed,
                          const ReductionOptions& options, const FailureTest& fails);

}  // namespace slotlab::run
