#include "tools/analysis/crash_points/quiescent_states.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/predicates.h"
#include "models/properties/registry.h"
#include "sim/base/assert.h"
#include "sim/bounded/scheduled_space.h"
#include "sim/explain/outcome.h"
#include "sim/system/world.h"
#include "tools/analysis/check/search.h"

namespace slotlab::crash_points {

namespace {

constexpr std::uint64_t kMaxStatesPerSearch = 1'000'000;
constexpr GraphState kInitialGraphState = 0;

std::vector<sim::Property> make_end_state_properties(const properties::ActorRolesPtr& roles) {
  std::vector<sim::Property> out;
  for (const std::string& name : properties::list_default_checks(properties::kCrashPoints)) {
    out.push_back(properties::make_property(name, sim::Modality::always, roles));
  }
  return out;
}

EndResult to_end_result(properties::Damage::Kind damage) {
  using Kind = properties::Damage::Kind;
  if (damage == Kind::unowned_slot) return EndResult::lost_slot;
  if (damage == Kind::data) return EndResult::lost_keys;
  if (damage == Kind::views) return EndResult::split;
  return damage == Kind::undone_failover ? EndResult::undone_failover : EndResult::documented_loss;
}

}  // namespace

sim::ExploreOptions make_worker_options(const SearchOptions& options) {
  sim::ExploreOptions explore = make_explore_options(options, kMaxStatesPerSearch);
  explore.threads = 1;
  return explore;
}

std::vector<GraphState> find_quiescent_states(const sim::EventGraph& graph,
                                              const sim::LabelMask& allowed) {
  // compute_outcome() marks each quiescent state as safe or violating for a given property. Either
  // mark identifies a quiescent state, so the choice of property 0 is arbitrary.
  const sim::Outcome outcome =
      sim::compute_outcome(graph, 0, sim::ViolationKind::permanent, allowed);
  std::vector<GraphState> states;
  for (const GraphState state : outcome.order) {
    if (outcome.safe[state] != 0 || outcome.violating[state] != 0) states.push_back(state);
  }
  return states;
}

QuiescenceSearch::QuiescenceSearch(std::shared_ptr<const sim::System> system,
                                   properties::ActorRolesPtr roles,
                                   std::optional<std::uint32_t> max_delays)
    : roles_(std::move(roles)),
      properties_(make_end_state_properties(roles_)),
      system_(std::move(system)),
      space_(system_, properties_, {.drop_inert = !max_delays}) {
  if (max_delays) {
    scheduled_ = std::make_unique<sim::ScheduledSpace>(space_, roles_->nodes, *max_delays);
  }
}

bool QuiescenceSearch::run(const CheckTarget& target, const sim::ExploreOptions& options) {
  sim::Space& space = scheduled_ ? *scheduled_ : space_;
  const CheckResult result = slotlab::search(target, GraphSearch{options, &space});
  unchecked_ = result.unchecked();
  if (!result.search.complete) return false;
  if (!sim::build_event_graph(space, {.budget = options.budget}, graph_).empty()) return false;
  // States are numbered breadth-first, so the smallest predecessor is on a shortest path. The loop
  // descends, so that this predecessor is assigned last.
  parent_.assign(graph_.state_count(), 0);
  for (auto state = graph_.state_count(); state-- > 0;) {
    for (GraphEdge e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      parent_[graph_.target[e]] = state;
    }
  }
  mark_end_states();
  return true;
}

void QuiescenceSearch::mark_end_states() {
  is_end_state_.assign(graph_.state_count(), 0);
  std::vector<GraphState> drained;  // The quiescent states without messages in flight.
  for (const GraphState state : find_quiescent_states(graph_, sim::allow_all(graph_))) {
    is_end_state_[state] = 1;
    if (has_empty_channels(state)) drained.push_back(state);
  }
  // If a component has states without messages in flight, keep only those. A quiescent state
  // reaches exactly the states of its own component.
  for (const GraphState state : find_reachable(drained)) {
    if (!has_empty_channels(state)) is_end_state_[state] = 0;
  }
  for (GraphState state = 0; state < graph_.state_count(); ++state) {
    if (is_end_state_[state] == 0 || !is_blocked_by_bound(state)) continue;
    is_end_state_[state] = 0;
    has_blocked_states_ = true;
  }
}

bool QuiescenceSearch::has_empty_channels(GraphState state) const {
  const auto tuple = system_state(state);
  // The tuple has the environment, the actors and then the links. 0 stands for an empty link.
  const std::size_t first_link = 1 + space_.system().actor_count();
  return std::all_of(tuple.begin() + static_cast<std::ptrdiff_t>(first_link), tuple.end(),
                     [](std::uint32_t channel) { return channel == 0; });
}

// Whether a property is violated only because the search allows no further election or timeout.
bool QuiescenceSearch::is_blocked_by_bound(GraphState state) const {
  for (std::size_t p = 0; p < properties_.size(); ++p) {
    if (graph_.holds(state, p)) continue;
    if (!space_.find_blocking_bound(system_state(state), p).empty()) return true;
  }
  return false;
}

// Damage depends on the history, so a monitor observes the whole run. `path` lists it in reverse.
void QuiescenceSearch::classify_shortest_run(GraphState state, QuiescentState& out) const {
  std::vector<GraphState> path = {state};
  while (path.back() != kInitialGraphState) path.push_back(parent_[path.back()]);
  std::optional<properties::DamageMonitor> monitor;
  for (; !path.empty(); path.pop_back()) {
    space_.visit_state(system_state(path.back()), [&](const sim::SystemView& view) {
      if (monitor) {
        monitor->observe(view);
      } else {
        monitor.emplace(*roles_, view);
      }
      if (path.size() == 1) classify(*monitor, view, out);
    });
  }
}

void QuiescenceSearch::classify(const properties::DamageMonitor& monitor,
                                const sim::SystemView& end, QuiescentState& out) const {
  using Kind = properties::Damage::Kind;
  // The violations that no documented loss accounts for.
  std::vector<std::string> unexplained = out.violated;
  if (std::ranges::count(out.violated, properties::kNoOpenSlots) > 0) {
    out.result = properties::procedure_done(*roles_, end) ? EndResult::left_open : EndResult::open;
  }
  for (const properties::Damage& damage : monitor.list_damage(end)) {
    out.severity = std::max(out.severity, std::optional(damage.violation.severity));
    if (damage.kind == Kind::documented_data) std::erase(unexplained, properties::kNoKeyLoss);
    if (damage.kind == Kind::documented_slot) {
      std::erase(unexplained, properties::kSlotHasOwner);
      std::erase(unexplained, properties::kViewsAgree);
    }
    if (damage.kind == Kind::undone_failover) out.undone_failover = damage.violation;
    out.result = std::max(out.result, to_end_result(damage.kind));
  }
  for (const std::string& property : unexplained) {
    const sim::Severity severity = monitor.rate_lasting_violation(property, end).severity;
    out.severity = std::max(out.severity, std::optional(severity));
  }
  // Any other violation that affects clients is shown as "damaged". For example, all nodes agree
  // but refuse clients.
  const auto is_damage = [](const std::string& name) {
    return properties::find_property(name)->affects_clients;
  };
  if (out.result == EndResult::ok && std::ranges::any_of(out.violated, is_damage)) {
    out.result = EndResult::documented_loss;
  }
}

QuiescentState QuiescenceSearch::capture_state(GraphState state) const {
  QuiescentState out;
  space_.visit_state(system_state(state), [&](const sim::SystemView& view) {
    for (std::size_t a = 0; a < space_.system().actor_count(); ++a) {
      out.actors.push_back(view.actor(sim::ActorId{static_cast<std::uint8_t>(a)}).clone());
    }
    out.environment = view.environment();
    out.summary = properties::summarize_cluster(*roles_, view);
    for (const sim::Property& property : properties_) {
      if (!property.holds(view)) out.violated.push_back(property.name);
    }
  });
  classify_shortest_run(state, out);
  out.number = state;
  return out;
}

// Returns the states that are reachable from `from` without faults.
std::vector<GraphState> QuiescenceSearch::find_reachable(
    const std::vector<GraphState>& from) const {
  std::vector<std::uint8_t> seen(graph_.state_count(), 0);
  std::vector<GraphState> queue;
  for (const GraphState state : from) {
    if (seen[state] == 0) queue.push_back(state);
    seen[state] = 1;
  }
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const GraphState state = queue[i];
    for (GraphEdge e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      const GraphState next = graph_.target[e];
      if (graph_.fault[graph_.label[e]] != 0 || seen[next] != 0) continue;
      seen[next] = 1;
      queue.push_back(next);
    }
  }
  return queue;
}

std::vector<QuiescentState> QuiescenceSearch::find_end_states(
    const std::vector<GraphState>& from) const {
  std::vector<QuiescentState> out;
  for (const GraphState state : find_reachable(from)) {
    if (is_end_state_[state] != 0) out.push_back(capture_state(state));
  }
  return out;
}

// Returns the edges of the run of find_run().
std::vector<GraphEdge> QuiescenceSearch::find_path(const std::vector<GraphEdge>& via,
                                                   GraphState to) const {
  constexpr GraphEdge kUnreached = UINT32_MAX;
  std::vector<GraphEdge> last_edge(graph_.state_count(), kUnreached);  // By state.
  std::vector<GraphState> queue;
  const auto reach = [&](GraphEdge edge) {
    if (last_edge[graph_.target[edge]] != kUnreached) return;
    last_edge[graph_.target[edge]] = edge;
    queue.push_back(graph_.target[edge]);
  };
  // Search breadth-first from the ends of `via`.
  for (const GraphEdge edge : via) reach(edge);
  for (std::size_t i = 0; i < queue.size() && last_edge[to] == kUnreached; ++i) {
    for (GraphEdge e = graph_.first_edge[queue[i]]; e < graph_.first_edge[queue[i] + 1]; ++e) {
      if (graph_.fault[graph_.label[e]] == 0) reach(e);
    }
  }
  SIM_ASSERT(last_edge[to] != kUnreached);
  // Walk back from `to` until one of `via`, and from there to the initial state.
  std::vector<GraphEdge> path;
  GraphState state = to;
  do {
    path.push_back(last_edge[state]);
    // Edges are sorted by source, so a binary search of first_edge finds this edge's source.
    const auto after_source = std::ranges::upper_bound(graph_.first_edge, path.back());
    state = static_cast<GraphState>(after_source - graph_.first_edge.begin() - 1);
  } while (std::ranges::count(via, path.back()) == 0);
  for (; state != kInitialGraphState; state = parent_[state]) {
    GraphEdge edge = graph_.first_edge[parent_[state]];
    while (graph_.target[edge] != state) ++edge;
    path.push_back(edge);
  }
  std::ranges::reverse(path);
  return path;
}

std::vector<sim::EventId> QuiescenceSearch::find_run(const std::vector<GraphEdge>& via,
                                                     GraphState to) {
  SIM_ASSERT(scheduled_ != nullptr);
  sim::WorkMeter meter;
  sim::DelayScheduler scheduler(space_, roles_->nodes, meter);
  sim::Stepper& stepper = scheduler.stepper();
  sim::GlobalState state = scheduler.initial();
  sim::World world(system_);
  std::vector<sim::EventId> events;
  for (const GraphEdge edge : find_path(via, to)) {
    // An edge does not record a heartbeat that the scheduler sent just before its action. Try the
    // action alone, and then preceded by each step of a node, until the edge's target results.
    std::vector<std::vector<sim::Action>> candidates = {{graph_.action[edge]}};
    for (const sim::ActorId node : roles_->nodes) {
      for (const sim::EnabledAction& step : stepper.list_steps(state, node)) {
        const auto actor = static_cast<std::uint32_t>(node);
        candidates.push_back(
            {sim::Action::make(sim::ActionKind::step, actor, step.code), graph_.action[edge]});
      }
    }
    const auto reaches_target = [&](const std::vector<sim::Action>& actions) {
      sim::GlobalState next = state;
      for (const sim::Action action : actions) {
        if (!stepper.is_enabled(next, action)) return false;
        stepper.take(next, action);
      }
      return std::ranges::equal(next.components, system_state(graph_.target[edge]));
    };
    const auto found = std::ranges::find_if(candidates, reaches_target);
    SIM_ASSERT(found != candidates.end());
    for (const sim::Action action : *found) {
      stepper.take(state, action);
      events.push_back(world.identify(action));
      world.take(action, sim::TraceLevel::none);
    }
  }
  return events;
}

}  // namespace slotlab::crash_points
