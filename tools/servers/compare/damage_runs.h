// The runs in which `slotlab compare` looks for damage. Unlike its other runs, they are not
// compared value by value: the judge rates the end of each, and ../campaign/comparison.h compares
// the ratings.
#pragma once

#include <deque>
#include <vector>

#include "tools/servers/campaign/comparison.h"
#include "tools/servers/compare/change_group.h"
#include "tools/servers/compare/side_runner.h"
#include "tools/servers/compare/suite.h"

namespace slotlab::compare {

// Returns the group "damage": migrations with a fault at one step, in one order of epochs. A run is
// named like "damage/manual/crash/destination-restarts/after-4/source-first". Each fault occurs at
// each step, but only in some of the orders, which depend on the seed. If `options.only` selects a
// part of the group, it has all of them.
std::vector<run::ExperimentPtr> make_migration_experiments(const SuiteOptions& options,
                                                           bool has_atomic_migration);

// Returns the run "own/damage", if the user's runs are a scenario.
std::vector<run::ExperimentPtr> make_own_experiments(const SuiteOptions& options,
                                                     const OwnRuns& own);

// Returns runs that begin like those in which the sides differ, and go on from the difference with
// the servers' own timers: undisturbed, with a fault, or with a migration.
// REQUIRES: both sides are binaries. ERRORS: as SideRunner.
std::vector<run::ExperimentPtr> make_continuations(const std::deque<ChangeGroup>& groups,
                                                   const SideRunner& runner);

// Adds `crash` of the new binary to `result`, unless the old one crashes in that run too with some
// seed. REQUIRES: both sides are binaries. ERRORS: as SideRunner.
void add_new_crash(const Occurrence& crash, const SideRunner& runner,
                   run::DamageComparison& result);

}  // namespace slotlab::compare
