// Finds the states in which a system can end, in all its runs or within a delay bound. A state is
// quiescent if only a further fault can leave its strongly connected component. The end states are
// the quiescent states that are worth reporting: see find_end_states(). The crash analysis runs
// this search on the procedure with one crash, and then on each repair.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "models/properties/cluster_summary.h"
#include "models/properties/damage.h"
#include "models/scenario/build.h"
#include "sim/explain/outcome.h"
#include "sim/explorer.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/target.h"

namespace slotlab::crash_points {

using GraphState = std::uint32_t;  // The index of a state in a sim::EventGraph.
using GraphEdge = std::uint32_t;   // The index of an edge in a sim::EventGraph.

// The worst problem of a quiescent state. The values are in ascending order of severity, and
// `check` fails on `left_open` and all later ones.
enum class EndResult : std::uint8_t {
  ok,
  open,             // The procedure is unfinished, and a slot is open.
  documented_loss,  // Lost keys or slots, or differing views, that Redis documents as possible.
  left_open,        // The procedure has finished, but a slot is open.
  split,            // The nodes disagree on an owner.
  undone_failover,
  lost_keys,
  lost_slot,
};

// Returns the word for a cell of the grid. It is in upper case if `check` fails on the result.
constexpr const char* end_result_name(EndResult result) {
  if (result == EndResult::ok) return "ok";
  if (result == EndResult::open) return "open";
  if (result == EndResult::documented_loss) return "damaged";
  if (result == EndResult::left_open) return "OPEN";
  if (result == EndResult::split) return "SPLIT";
  if (result == EndResult::undone_failover) return "WRITES";
  if (result == EndResult::lost_keys) return "KEYS";
  return "LOST";  // lost_slot
}

// An end state, with enough data to start another search from it.
struct QuiescentState {
  std::vector<std::shared_ptr<const sim::Actor>> actors;
  sim::Environment environment;
  properties::ClusterSummary summary;
  std::vector<std::string> violated;      // The default checks that this state violates.
  std::optional<sim::Severity> severity;  // nullopt if there is no violation and no damage.
  std::optional<properties::Violation> undone_failover;
  EndResult result = EndResult::ok;
  GraphState number = 0;  // The index of the state in QuiescenceSearch::graph().
};

// Returns the options for one of many searches that run in parallel: one thread, and by default at
// most one million states.
sim::ExploreOptions make_worker_options(const SearchOptions& options);

// Returns the reachable quiescent states if only the edges with an `allowed` label are followed.
std::vector<GraphState> find_quiescent_states(const sim::EventGraph& graph,
                                              const sim::LabelMask& allowed);

// The state graph of one system: complete, or restricted to runs with up to `max_delays` delays.
class QuiescenceSearch {
 public:
  QuiescenceSearch(std::shared_ptr<const sim::System> system, properties::ActorRolesPtr roles,
                   std::optional<std::uint32_t> max_delays);
  // Builds the graph. Returns false if a limit was reached or the search was interrupted.
  // `target` is the scenario that the actors come from.
  bool run(const CheckTarget& target, const sim::ExploreOptions& options);
  const std::string& unchecked() const { return unchecked_; }  // What run() did not test.

  const sim::EventGraph& graph() const { return graph_; }
  const sim::SystemSpace& space() const { return space_; }
  // Converts a graph state to the encoding of space(): one number for each part of the system.
  std::span<const std::uint32_t> system_state(GraphState state) const {
    return graph_.state(state).first(space_.width());
  }
  // Whether a quiescent state is blocked: it needs more elections or timeouts than allowed.
  bool has_blocked_states() const { return has_blocked_states_; }
  // Returns the end states that are reachable from `from` without faults. The end states of a
  // quiescent component are those without messages in flight, or all its states if each has such
  // messages. Blocked states are never end states.
  std::vector<QuiescentState> find_end_states(const std::vector<GraphState>& from) const;
  // Returns the events of a run that takes one of the edges `via`, and then reaches the state `to`
  // without faults. REQUIRES: there is such a run, and the search has a delay bound.
  std::vector<sim::EventId> find_run(const std::vector<GraphEdge>& via, GraphState to);

 private:
  std::vector<GraphEdge> find_path(const std::vector<GraphEdge>& via, GraphState to) const;
  void mark_end_states();
  bool is_blocked_by_bound(GraphState state) const;
  void classify_shortest_run(GraphState state, QuiescentState& out) const;
  void classify(const properties::DamageMonitor& monitor, const sim::SystemView& end,
                QuiescentState& out) const;
  QuiescentState capture_state(GraphState state) const;
  std::vector<GraphState> find_reachable(const std::vector<GraphState>& from) const;
  bool has_empty_channels(GraphState state) const;

  properties::ActorRolesPtr roles_;
  std::vector<sim::Property> properties_;
  std::shared_ptr<const sim::System> system_;
  sim::SystemSpace space_;
  std::unique_ptr<sim::Space> scheduled_;  // space_ under the delay bound; null without one.
  sim::EventGraph graph_;
  std::vector<GraphState> parent_;  // By state: its predecessor on a shortest path.
  std::string unchecked_;
  bool has_blocked_states_ = false;
  std::vector<std::uint8_t> is_end_state_;  // Indexed by state.
};

}  // namespace slotlab::crash_points
