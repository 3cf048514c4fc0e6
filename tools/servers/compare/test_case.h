// One run of `slotlab compare`. Each of the two sides (such as two binaries) executes it, and their
// records are compared. There are two kinds. In a replayed run, the model has chosen every timer
// and message. A timed run executes a transcript (commands, waits and faults) in virtual time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/protocol/rules.h"
#include "sim/base/ranges.h"
#include "tools/servers/compare/transcript.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/replay/replay.h"

namespace slotlab::compare {

using replay::FieldKind;

struct RecordedEvent {
  std::string text;
  std::string kind;  // without nodes, slots and keys: "cluster-setslot", "heartbeat", "suspect"
};
inline constexpr const char* kDataCommand = "command";  // the kind of GET, SET and the like
inline constexpr const char* kTimePasses = "timed";     // the kind of a wait in a timed run

// Returns the kind of event for a command: "cluster-setslot", "migrate", kDataCommand.
std::string classify_command(const std::vector<std::string>& words);

// Why a side cannot continue a run.
struct RunEnd {
  std::size_t event = 0;
  std::string node = {};          // empty if no single node is the reason
  replay::Field field = {};       // "process"
  std::string value = {};         // "hangs"
  std::string normal_value = {};  // that of a side which continues: "runs"
};

// What one side did in one run.
struct Record {
  std::vector<RecordedEvent> events = {};  // the events that were started, numbered from 1
  std::vector<replay::ObservedValue> observations = {}, logs = {};  // by ascending event
  std::vector<replay::Intervention> interventions = {};  // commands that a replay has added
  std::optional<RunEnd> end = {};                        // unset if the run is complete
  std::optional<RunEnd> first_error = {};    // of a timed run: an error reply, or a wait in vain
  std::optional<RunEnd> first_timeout = {};  // of a wait that is not optional
  std::size_t replies_and_views = 0;  // of a timed run: one per command, and per inspected node

  // Records that the side cannot execute the latest event.
  void end_as_impossible(const std::string& reason) {
    const replay::Field run{FieldKind::impossible_event, "run"};
    end = {.event = events.size(), .field = run, .value = reason, .normal_value = "continues"};
  }
};

// Keeps the latest cluster of each binary and seed, so that runs share the cost of starting it.
// Only the thread that created it may use it.
struct ClusterCache {
  struct Entry {
    scenario::Scenario scenario;
    std::vector<scenario::ServerOption> options;
    std::unique_ptr<cluster::ProcessCluster> cluster;
    std::shared_ptr<const cluster::ProcessCluster::SavedState> start;
  };
  std::map<std::pair<std::string, std::uint64_t>, Entry> entries;  // by path and seed
  replay::ServerCache replayed;
};

// The kinds of the two sides, which determine what a Record contains.
enum class Pairing : std::uint8_t {
  with_model,      // what the model has too, such as replies, roles, slots and epochs
  with_recording,  // replies and views in the JSON of a transcript: {"type": "int", "value": 1}
  two_binaries,    // also what only servers have, such as the reply to CLUSTER LINKS
};

// With this node timeout, a failover takes about two seconds, and so little CPU time.
inline constexpr std::uint32_t kShortNodeTimeoutMs = 1000;

struct RunOptions {
  std::uint64_t seed = 1;
  Pairing pairing = Pairing::with_model;
  std::size_t last_event = SIZE_MAX;  // later events are not executed
  // If set, it is called before `last_event`, and the servers wait until it returns.
  std::function<void(const std::string&, const std::vector<replay::DebugTarget>&)> on_stop = {};
  // If set, it gets the servers after the last event, connected to each other and with their own
  // timers. Those of a replay then have the node timeout kShortNodeTimeoutMs.
  std::function<void(cluster::ProcessCluster&)> on_end = {};
};

class TestCase;
using TestCasePtr = std::shared_ptr<const TestCase>;

class TestCase {
 public:
  TestCase(std::string run_name, std::string run_dialect)
      : name(std::move(run_name)), dialect(std::move(run_dialect)) {}
  virtual ~TestCase() = default;

  virtual bool is_timed() const = 0;  // true for a TimedRun, and false for a ReplayedRun
  virtual const scenario::Scenario& scenario() const = 0;
  virtual std::vector<protocol::Args> list_commands() const = 0;  // that it may send
  // ERRORS: throws SimulationError or sim::BudgetExceeded.
  virtual Record execute(const cluster::ServerBinary& binary, const RunOptions& options,
                         ClusterCache& cache) const = 0;
  virtual Record execute_model(const std::string& model_dialect,
                               const RunOptions& options) const = 0;
  // Returns a shorter run that satisfies `accept`, or null if none is found. The events after
  // number `event` do not matter.
  virtual TestCasePtr shrink(std::size_t event,
                             const std::function<bool(const TestCase&)>& accept) const = 0;

  std::string group() const { return name.substr(0, name.find('/')); }

  const std::string name;                     // "GROUP/NAME", such as "walk/17"
  const std::string dialect;                  // of the model from which it was made
  std::optional<protocol::Rule> probed_rule;  // set if the run is designed to test one rule
};

}  // namespace slotlab::compare
