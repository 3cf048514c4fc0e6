// Builds the runs of `slotlab compare`. A run is named "GROUP/NAME", and these are the groups:
//   probe       one short run for each rule, that is, each behaviour that differs between releases
//   directed    hand-written sequences of commands, messages and faults
//   generated   stored sequences that reach the remaining branches of the model's code
//   walk        random sequences, named after their seeds
//   timed       hand-written commands, waits and faults, during which the servers' own timers fire
//   transcript  like "timed", but recorded on real servers
//   own         the user's timed runs, or random sequences in the user's scenario
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/servers/compare/replayed_run.h"
#include "tools/servers/compare/suite_tables.h"
#include "tools/servers/replay/probe_table.h"

namespace slotlab::compare {

struct SuiteOptions {
  std::string dialect;     // the release for which the runs are built, such as "redis-8"
  std::string only = {};   // a group or a run; empty: all
  std::uint64_t seed = 1;  // of the first walk
  // How many random walks to run, with consecutive seeds. If unset, 20 are considered, and the two
  // that exercise the most behaviour which the other runs do not are selected.
  std::optional<std::size_t> walks = {};
  bool has_only_binaries = true;  // if false, omits the group "timed", which the model cannot run

  bool selects(const std::string& name) const;
};

// Returns the group "probe". Each run is named "probe/RULE", followed by `name_suffix`.
std::vector<TestCasePtr> make_probe_runs(const SuiteOptions& options,
                                         const std::string& name_suffix = "");
// Returns the groups "directed" and "generated".
std::vector<TestCasePtr> make_directed_runs(const SuiteOptions& options);
// Returns the groups "timed" and "transcript".
std::vector<TestCasePtr> make_timed_runs(const SuiteOptions& options);
// Returns the group "own". The walks in a scenario are named after their seeds: "own/1".
std::vector<TestCasePtr> make_own_runs(const SuiteOptions& options, const OwnRuns& own);
// Returns a run "SERVER/FILE" for each server of each transcript, such as "redis-7.0.15/meet.json".
// Without `options.dialect`, a run has the dialect of its server.
// ERRORS: throws InputError if the server matches no dialect.
std::vector<TestCasePtr> make_recorded_runs(const SuiteOptions& options,
                                            const std::vector<Transcript>& transcripts);
// Returns the seeds of the walks. REQUIRES: `others` are probe, directed or generated runs.
std::vector<std::uint64_t> select_walks(const SuiteOptions& options,
                                        const std::vector<TestCasePtr>& others);

// Partitions the indices of `runs`, so that the runs of each part can share one start of servers.
std::vector<std::vector<std::size_t>> partition_by_cluster(std::span<const TestCasePtr> runs);

// Loads a cluster from YAML, and allows the crashes and timeouts of a directed run.
scenario::Scenario load_directed_cluster(const std::string& yaml);

// Returns the initial state, with a line for each node ("A: master of 7") and for each setting.
std::vector<std::string> describe_cluster(const TestCase& run);

}  // namespace slotlab::compare
