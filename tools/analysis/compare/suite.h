// Builds the runs of `slotlab compare` for one dialect. A run is named "GROUP/NAME". The groups
// "timed" and "transcript" run in virtual time. The other built-in groups replay runs of the model.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/analysis/compare/replayed_run.h"
#include "tools/analysis/compare/suite_tables.h"
#include "tools/analysis/replay/probe_table.h"

namespace slotlab::compare {

struct SuiteOptions {
  std::string dialect;
  std::string only = {};   // a group or a run; empty: all
  std::uint64_t seed = 1;  // of the first walk
  // How many random walks to run, with consecutive seeds. If unset, 20 are generated, and the two
  // with the most kinds of transition that the other runs lack are selected.
  std::optional<std::size_t> walks = {};
  bool has_only_binaries = true;  // if false, omits the group "timed", which the model cannot run

  bool selects(const std::string& name) const;
};

// Partitions the indices of the runs into small groups that can share one start of their servers.
// The lists below keep such runs adjacent, so that they are in the same batch if a list is split.
std::vector<std::vector<std::size_t>> group_by_cluster(std::span<const TestRunPtr> runs);

// Returns the name of the run that tests `rule`, such as "probe/bump-on-import".
std::string make_probe_name(protocol::Rule rule);
// Returns "probe/RULE/new", the name of that run if it is built for the dialect of the new side.
std::string make_new_probe_name(protocol::Rule rule);
std::vector<TestRunPtr> make_probe_runs(const SuiteOptions& options,
                                        std::string (*make_name)(protocol::Rule) = make_probe_name);
// Returns the groups "directed" (hand-written lists of events) and "generated".
std::vector<TestRunPtr> make_directed_runs(const SuiteOptions& options);
// Returns the groups "timed" and "transcript".
std::vector<TestRunPtr> make_timed_runs(const SuiteOptions& options);
// Returns a run "SERVER/FILE" for each server of each transcript, such as "redis-7.0.15/meet.json".
// Without `options.dialect`, a run has the dialect of its server.
// ERRORS: throws InputError if the server matches no dialect.
std::vector<TestRunPtr> make_recorded_runs(const SuiteOptions& options,
                                           const std::vector<Transcript>& transcripts);
// Returns the seeds of the walks. `others` are the probe and directed runs (ReplayedRun only).
std::vector<std::uint64_t> select_walks(const SuiteOptions& options,
                                        const std::vector<TestRunPtr>& others);

// Loads a cluster from YAML, and allows the crashes and timeouts of a directed run.
scenario::Scenario load_directed_cluster(const std::string& yaml);

// Returns the initial state, one node per line: "A: master of 7 9-12, config epoch 1". The
// settings follow.
std::vector<std::string> describe_cluster(const TestRun& run);

}  // namespace slotlab::compare
