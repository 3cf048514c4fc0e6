// Passes the steps of a transcript (transcript.h) to a steps::TimedExecutor, and observes the
// nodes. The results have the same form as the recorded ones, so that the two can be compared.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "tools/cluster/steps/timed_executor.h"
#include "tools/servers/compare/name_map.h"
#include "tools/servers/compare/transcript.h"
#include "tools/servers/process/process_cluster.h"

namespace slotlab::compare {

struct StepOutput {
  Json value = nullptr;       // the reply, views or keys; null for other steps
  std::string error = {};     // why the step has failed, or an optional one was impossible
  bool has_no_reply = false;  // from a node that is still running
};

// Returns the transcript's watched slots, and the slots that its commands, keys and waits
// mention. The model must represent each of them individually.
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

// Executes the next step. ERRORS: throws InputError if it is impossible, and not optional.
using StepRunner = std::function<StepOutput(const RecordedStep&)>;

// The runner keeps references to all arguments. It enters the nodes' IDs and addresses in
// `names`. REQUIRES: `cluster` was started from `transcript.cluster`.
StepRunner make_step_runner(const Transcript& transcript, cluster::Cluster& cluster, NameMap& names,
                            steps::TimedExecutor& executor);

}  // namespace slotlab::compare
