// One run of `slotlab compare`. Each of the two sides (such as two binaries) executes it, and their
// records are compared. A run is either a replay of model events (ReplayedRun), or timed: it
// executes a transcript, which is a list of commands and other steps, in virtual time.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/assert.h"
#include "tools/analysis/compare/suite_tables.h"
#include "tools/analysis/compare/transcript.h"
#include "tools/analysis/replay/event_script.h"
#include "tools/analysis/replay/replay.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::compare {

struct RecordedEvent {
  std::string text;
  std::string kind;  // without nodes, slots and keys: "cluster-setslot", "heartbeat", "suspect"
  auto operator<=>(const RecordedEvent&) const = default;
};

// The value of `Record::end->field` if a side cannot execute an event.
inline constexpr const char* kImpossibleField = "run";

// What one side did in one run.
struct Record {
  std::vector<RecordedEvent> events = {};  // the events that were started, numbered from 1
  std::vector<replay::Observation> observations = {}, logs = {};  // by ascending event
  std::vector<replay::Intervention> interventions = {};
  // Why the run could not continue: a crash or an impossible event. Except between two binaries,
  // it can also be a timeout, or a value that differs from the model. Its `default_output` is the
  // value with which the run would have continued.
  std::optional<replay::Observation> end = {};
  std::size_t replies_and_views = 0;  // of a timed run: one per command, and per inspected node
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
  with_model,      // the values that the model has
  with_recording,  // the values of a transcript, in its full detail, such as the types of replies
  two_binaries,    // all values, even after a timeout or a difference from the model
};

struct Execution {
  std::uint64_t seed = 1;
  Pairing pairing = Pairing::with_model;
  std::size_t last_event = SIZE_MAX;  // later events are not executed
  const std::atomic<bool>* interrupt = nullptr;
  // If set, it is called before `last_event`, and the servers wait until it returns.
  std::function<void(const std::string&, const std::vector<replay::DebugTarget>&)> on_stop = {};
};

class TestRun;
using TestRunPtr = std::shared_ptr<const TestRun>;

class TestRun {
 public:
  TestRun(std::string run_name, std::string run_dialect)
      : name(std::move(run_name)), dialect(std::move(run_dialect)) {}
  virtual ~TestRun() = default;

  // Whether the servers choose their own timers and messages. Otherwise the model does.
  virtual bool is_timed() const = 0;
  virtual const scenario::Scenario& scenario() const = 0;
  // ERRORS: throws SimulationError or os::Interrupted.
  virtual Record execute(const cluster::ServerBinary& binary, const Execution& execution,
                         ClusterCache& cache) const = 0;
  virtual Record execute_model(const std::string& model, const Execution& execution) const = 0;
  // Returns what the real servers did. REQUIRES: the run is one of make_recorded_runs().
  virtual Record read_recording(const Execution&) const {
    SIM_ASSERT(false, name + " has no recording");
  }

  // Returns a shorter run that satisfies `accept`, or null if none is found. The events after
  // number `event` do not matter.
  virtual TestRunPtr shrink(std::size_t event,
                            const std::function<bool(const TestRun&)>& accept) const = 0;
  // Whether a timed run has a step with this RecordedEvent::kind among its first `count`.
  virtual bool has_step(const std::string& /*kind*/, std::size_t /*count*/) const { return false; }
  // Returns the numbers of the commands that change no node, but that shrink() cannot remove.
  virtual std::vector<std::size_t> list_idle_events() const { return {}; }
  // Returns the text of a trace file, or "" if `check` could not replay the run.
  virtual std::string format_trace() const { return {}; }

  const std::string name;     // "walk/17"
  const std::string dialect;  // of the model from which it was made
};

// Tries to remove each item, from the last to the first, and keeps the removal if `accept` holds
// for the remaining items.
template <class Item, class Predicate>
void remove_items(std::vector<Item>& items, const Predicate& accept) {
  for (std::size_t i = items.size(); i-- > 0;) {
    std::vector<Item> fewer = items;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
    if (accept(fewer)) items = std::move(fewer);
  }
}

// Returns the kind of a command, such as "cluster-setslot" or "migrate". Those that are not about
// the cluster have the kind "command".
std::string classify_command(const std::vector<std::string>& words);

// A run of the model, which a binary executes by directed replay.
class ReplayedRun final : public TestRun {
 public:
  // `cluster` is the result of load_script_cluster().
  ReplayedRun(std::string run_name, std::string run_dialect, scenario::Scenario cluster,
              replay::EventScript script);
  ReplayedRun(std::uint64_t walk_seed, const std::string& run_dialect);  // a random walk

  bool is_timed() const override { return false; }
  const scenario::Scenario& scenario() const override { return scenario_; }
  Record execute(const cluster::ServerBinary& binary, const Execution& execution,
                 ClusterCache& cache) const override;
  Record execute_model(const std::string& model, const Execution& execution) const override;
  TestRunPtr shrink(std::size_t event,
                    const std::function<bool(const TestRun&)>& accept) const override;
  std::vector<std::size_t> list_idle_events() const override;
  std::string format_trace() const override;

  const sim::System& system() const { return *system_; }
  const std::vector<sim::Action>& actions() const { return actions_; }

 private:
  class Shrinker;

  scenario::Scenario scenario_;
  replay::EventScript script_;  // empty for a walk
  std::shared_ptr<const sim::System> system_;
  std::vector<sim::Action> actions_;
};

TestRunPtr make_timed_run(std::string name, std::string dialect, Transcript transcript);

}  // namespace slotlab::compare
