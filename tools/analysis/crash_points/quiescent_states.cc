#include "tools/analysis/crash_points/quiescent_states.h"

#include <algorithm>

#include "models/properties/reachability.h"
#include "models/properties/registry.h"
#include "sim/bounded/scheduled_space.h"
#include "sim/explain/outcome.h"
#include "tools/analysis/check/search.h"

namespace slotlab::crash_points {

const std::vector<std::string> kEndStateProperties = {
    "slot-has-owner", "one-owner",        "views-agree", "no-open-slots",
    "no-key-loss",    "no-orphaned-keys", "state-ok"};

namespace {

constexpr std::uint64_t kMaxStatesPerSearch = 1'000'000;

std::vector<sim::Property> make_end_state_properties(const properties::ActorRolesPtr& roles) {
  std::vector<sim::Property> out;
  for (const std::string& name : kEndStateProperties) {
    out.push_back(properties::make_property(name, sim::Modality::always, roles));
  }
  return out;
}

}  // namespace

sim::ExploreOptions make_worker_options(const SearchOptions& options) {
  sim::ExploreOptions explore = make_explore_options(options, kMaxStatesPerSearch);
  explore.threads = 1;
  return explore;
}

std::vector<std::uint32_t> find_quiescent_states(const sim::EventGraph& graph,
                                                 const sim::LabelMask& allowed) {
  // Safe and violating states are treated alike, so the choice of property is arbitrary.
  const sim::Outcome outcome =
      sim::compute_outcome(graph, 0, sim::ViolationKind::permanent, allowed);
  std::vector<std::uint32_t> states;
  for (const std::uint32_t state : outcome.order) {
    if (outcome.safe[state] != 0 || outcome.violating[state] != 0) states.push_back(state);
  }
  return states;
}

QuiescenceSearch::QuiescenceSearch(std::shared_ptr<const sim::System> system,
                                   properties::ActorRolesPtr roles,
                                   std::optional<std::uint32_t> max_delays)
    : roles_(std::move(roles)),
      properties_(make_end_state_properties(roles_)),
      space_(std::move(system), properties_, {.drop_inert = !max_delays}) {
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
  // States are numbered breadth-first, so the smallest predecessor is on a shortest path.
  parent_.assign(graph_.state_count(), 0);
  for (auto state = graph_.state_count(); state-- > 0;) {
    for (std::uint32_t e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      parent_[graph_.target[e]] = state;
    }
  }
  is_end_state_.assign(graph_.state_count(), 0);
  std::vector<std::uint32_t> drained;
  for (const std::uint32_t state : find_quiescent_states(graph_, sim::allow_all(graph_))) {
    is_end_state_[state] = 1;
    if (has_empty_channels(state)) drained.push_back(state);
  }
  // A quiescent state reaches exactly the states of its own component.
  for (const std::uint32_t state : find_reachable(drained)) {
    if (!has_empty_channels(state)) is_end_state_[state] = 0;
  }
  for (std::uint32_t state = 0; state < graph_.state_count(); ++state) {
    if (is_end_state_[state] == 0 || !is_blocked_by_bound(state)) continue;
    is_end_state_[state] = 0;
    has_blocked_states_ = true;
  }
  return true;
}

bool QuiescenceSearch::has_empty_channels(std::uint32_t state) const {
  const auto tuple = system_state(state);
  const std::size_t first_link = 1 + space_.system().actor_count();
  return std::all_of(tuple.begin() + static_cast<std::ptrdiff_t>(first_link), tuple.end(),
                     [](std::uint32_t channel) { return channel == 0; });
}

// Whether a property is violated only because the search allows no further election or timeout.
bool QuiescenceSearch::is_blocked_by_bound(std::uint32_t state) const {
  for (std::size_t p = 0; p < properties_.size(); ++p) {
    if (graph_.holds(state, p)) continue;
    if (!space_.find_blocking_bound(system_state(state), p).empty()) return true;
  }
  return false;
}

// Classifies a shortest run to `state`.
void QuiescenceSearch::classify(std::uint32_t state, QuiescentState& out) const {
  std::vector<std::uint32_t> path = {state};
  while (path.back() != 0) path.push_back(parent_[path.back()]);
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
  std::vector<std::string> unexplained = out.violated;
  if (std::ranges::count(out.violated, "no-open-slots") > 0) {
    out.result = properties::procedure_done(*roles_, end) ? EndResult::left_open : EndResult::open;
  }
  for (const properties::Damage& damage : monitor.list_damage(end)) {
    out.severity = std::max(out.severity, std::optional(damage.severity()));
    if (damage.kind == Kind::documented_data) std::erase(unexplained, "no-key-loss");
    if (damage.kind == Kind::documented_slot) {
      std::erase(unexplained, "slot-has-owner");
      std::erase(unexplained, "views-agree");
    }
    if (damage.kind == Kind::undone_failover) out.undone_failover = damage.text;
    out.result =
        std::max(out.result, damage.kind == Kind::unowned_slot      ? EndResult::lost_slot
                             : damage.kind == Kind::data            ? EndResult::lost_keys
                             : damage.kind == Kind::views           ? EndResult::split
                             : damage.kind == Kind::undone_failover ? EndResult::undone_failover
                                                                    : EndResult::documented_loss);
  }
  for (const std::string& property : unexplained) {
    const sim::Severity severity = monitor.rate_lasting_violation(property, end).severity;
    out.severity = std::max(out.severity, std::optional(severity));
  }
}

QuiescentState QuiescenceSearch::capture_state(std::uint32_t state) const {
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
  classify(state, out);
  return out;
}

// Returns the states that are reachable from `from` without faults.
std::vector<std::uint32_t> QuiescenceSearch::find_reachable(
    const std::vector<std::uint32_t>& from) const {
  std::vector<std::uint8_t> seen(graph_.state_count(), 0);
  std::vector<std::uint32_t> queue;
  for (const std::uint32_t state : from) {
    if (seen[state] == 0) queue.push_back(state);
    seen[state] = 1;
  }
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const std::uint32_t state = queue[i];
    for (std::uint32_t e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      const std::uint32_t next = graph_.target[e];
      if (graph_.fault[graph_.label[e]] != 0 || seen[next] != 0) continue;
      seen[next] = 1;
      queue.push_back(next);
    }
  }
  return queue;
}

std::vector<QuiescentState> QuiescenceSearch::find_end_states(
    const std::vector<std::uint32_t>& from) const {
  std::vector<QuiescentState> out;
  for (const std::uint32_t state : find_reachable(from)) {
    if (is_end_state_[state] != 0) out.push_back(capture_state(state));
  }
  return out;
}

}  // namespace slotlab::crash_points
