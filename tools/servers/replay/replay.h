// Directed replay: executes a run of the model on server binaries, one event at a time. See
// docs/internals/conformance.md. ReplayOptions::observes selects one of two modes:
//   comparing  Compares the servers with the model after each event, and stops at a Difference.
//   observing  Records Observations, which the caller compares with those of another binary.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/system/world.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/replay/field.h"

namespace slotlab::replay {

enum class ReplayStatus : std::uint8_t {
  confirmed,     // the servers executed every event, and every comparison agreed
  diverged,      // a server differs from the model
  inconclusive,  // the replay was interrupted, or cannot reproduce an event
};

// One value in which a server differs from the model. `server` is untrusted text.
struct Difference {
  std::string node = {};
  Field field = {};  // "config epoch of B", "key foo", "reply to GET foo", "packet to C"
  std::string model = {};
  std::string server = {};
};

// A value that a server shows after an event. The model need not predict it. It is untrusted text.
struct ObservedValue {
  std::size_t event = 0;
  std::string node = {};
  Field field = {};        // "nodes.conf: config epoch of B"
  std::string value = {};  // "none" if the field no longer exists
  // For a reply or packet, what the model sends: a server with no observation of this field in this
  // event has sent the same. Other fields lack it, and keep their value until it changes.
  std::optional<std::string> default_output = {};
};

// A command that is not an event of the run, but that the replay sends to steer a server.
struct Intervention {
  std::size_t event = 0;
  std::string node, command;
  bool is_setting = false;  // a CONFIG SET, which shortens or suspends a timer
};

struct ReplayResult {
  ReplayStatus status = ReplayStatus::inconclusive;
  std::size_t run_length = 0;
  // The 1-based number of the last event that was started; 0 denotes the initial state. It exceeds
  // `run_length` if the run was continued to compare nodes that were blocked or down at its end.
  std::size_t event = 0;
  sim::EventLabel label = {};  // of that event
  Difference difference = {};  // if diverged
  std::string log = {};        // if diverged: the output of that server; untrusted
  std::string reason = {};     // if inconclusive
  std::size_t states = 0, replies = 0, packets = 0;  // the numbers of comparisons that agreed
  // Commands whose replies depend on clocks or byte counts, so that only the type was compared.
  std::set<std::string> uncompared_replies = {};
  std::vector<sim::EventLabel> labels = {};  // of the events that were started
  // With ReplayOptions::observes: the values that have changed, and the new output of each server.
  std::vector<ObservedValue> observations = {}, logs = {};
  std::vector<Intervention> interventions = {};
};

using cluster::DebugTarget;

// Maps the path of each binary to a snapshot of the servers last started from it, because starting
// takes longer than most replays. Only the thread that created the cache may use it.
struct StartedServers;
using ServerCache = std::map<std::string, std::shared_ptr<StartedServers>>;

struct ReplayOptions {
  std::uint64_t seed = 1;                       // of the servers' entropy
  cluster::ServerBinaries named_binaries = {};  // for the nodes that have a dialect of their own
  // For a debugger: pauses before the event with this 1-based number, until `on_stop` returns.
  std::optional<std::size_t> stop_at = {};
  std::function<void(const sim::EventLabel&, const std::vector<DebugTarget>&)> on_stop = {};
  // An observing replay diverges only if a server crashes or hangs. It adds two events to the run,
  // in which time passes and the servers' own timers fire.
  bool observes = false;
  std::size_t last_event = SIZE_MAX;  // ends the replay early, without changing the events up to it
  ServerCache* cache = nullptr;       // does not change the result
  // If the servers agree in the first `required_events`, the replay ends by connecting them to each
  // other with their usual timers. It passes them, and the last state of the model, to
  // `on_release`.
  std::function<void(cluster::ProcessCluster&, const sim::World&)> on_release = {};
  std::size_t required_events = 0;
};

// Replays any run of `system` on one process of `binary` per node. The result is deterministic. The
// replay is faster inside os::run_pinned_workers().
// REQUIRES: `system` was built from `scenario` for a search, not for virtual time, and each action
// is enabled after the preceding ones.
// ERRORS: throws InputError if the binary cannot be simulated or rejects the scenario's options.
ReplayResult replay_on_servers(const scenario::Scenario& scenario, const sim::System& system,
                               std::span<const sim::Action> actions,
                               const cluster::ServerBinary& binary,
                               const ReplayOptions& options = {});

}  // namespace slotlab::replay
