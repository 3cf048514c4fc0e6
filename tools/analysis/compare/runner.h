// Runs a transcript's steps on any backend, and compares the results with the transcript or with
// another run. Comparison is exact, after each reply is reduced according to its RecordMode.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/compare/name_map.h"
#include "tools/analysis/compare/transcript.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::compare {

// The results of running a transcript.
struct RunOutput {
  std::vector<Json> steps;                // per executed step: its reply, views or keys, else null
  Json final_views;                       // null if the run ended early
  std::optional<std::string> wait_error;  // set if the run ended because a wait timed out
};

// Returns the watched slots and the slots referenced by the transcript's commands, keys and waits.
std::vector<protocol::SlotRange> find_referenced_slots(const Transcript& transcript);

// Reduces a reply to the part that `record` selects for comparison. Idempotent.
Json reduce_reply(Json reply, RecordMode record);

// Starts the transcript's nodes on a binary, and waits until they are stable.
// ERRORS: throws InputError if they do not start or converge.
std::unique_ptr<cluster::ProcessCluster> start_servers(
    const Transcript& transcript, const cluster::ServerBinary& binary,
    const sim::process::SimulationOptions& simulation);

// Receives the output so far after each step. Returning false ends the run.
using StepListener = std::function<bool(const RunOutput&, const NameMap&)>;

// REQUIRES: `cluster` was started from `transcript.cluster`.
// ERRORS: throws InputError if the backend cannot execute a step.
RunOutput run_steps(const Transcript& transcript, cluster::Cluster& cluster,
                    const StepListener& on_step = {});
// Returns the results recorded in the transcript.
RunOutput get_recorded_output(const Transcript& transcript);

struct Difference {
  std::size_t step = 0;  // 1-based; 0 for the final views
  std::size_t line = 0;  // the step's line in the file; 0 for the final views
  std::string where;     // "reply", "B.currentEpoch", "wait"
  Json script;           // the step as written, without reply or views
  Json expected, got;    // null if the value is missing
};

// Returns the differences in step order.
std::vector<Difference> find_differences(const Transcript& transcript, const RunOutput& expected,
                                         const RunOutput& got);

}  // namespace slotlab::compare
