// Runs the steps of a transcript (transcript.h) on any backend. The results have the same form as
// the recorded ones, so that the two can be compared.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "tools/analysis/compare/name_map.h"
#include "tools/analysis/compare/transcript.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::compare {

struct StepResult {
  Json value = nullptr;        // the reply, views or keys; null for other steps
  bool has_timed_out = false;  // the condition of a wait was not met
};

// Returns the transcript's watched slots, and the slots that its commands, keys and waits mention.
// The model must represent each of them individually.
std::vector<protocol::SlotRange> find_referenced_slots(const Transcript& transcript);

// Returns the view of a node, as a transcript records it.
Json make_view_json(const properties::NodeSnapshot& snapshot, const NameMap& names);

// Reduces a reply to the part that `record` selects for comparison. Idempotent.
Json reduce_reply(Json reply, RecordMode record);

// Starts the transcript's nodes on a binary, and waits until they are stable.
// ERRORS: throws InputError if they do not start or converge.
std::unique_ptr<cluster::ProcessCluster> start_servers(
    const Transcript& transcript, const cluster::ServerBinary& binary,
    const sim::process::SimulationOptions& simulation);

// Executes the next step. ERRORS: throws InputError if the backend cannot execute it.
using StepExecutor = std::function<StepResult(const Step&)>;

// The executor keeps references to all arguments. It enters the nodes' IDs and addresses in
// `names`. REQUIRES: `cluster` was started from `transcript.cluster`.
StepExecutor make_step_executor(const Transcript& transcript, cluster::Cluster& cluster,
                                NameMap& names);
// Returns the StepResult::value that the transcript has recorded on real servers.
Json find_recorded_result(const Step::Action& action);

}  // namespace slotlab::compare
