#include "models/analysis/tool_test/invariant_monitor.h"

#include "models/analysis/tool_test/end_state.h"

namespace slotlab::tool_test {
namespace {

using sim::Modality;

constexpr std::string_view kInvariants[] = {"slot-has-owner", "one-owner", "no-key-loss"};
constexpr std::string_view kFinalStateProperties[] = {"views-agree", "no-open-slots",
                                                      "no-orphaned-keys"};

}  // namespace

// Starts a new run. Properties are evaluated only if `enabled`.
void InvariantMonitor::reset(bool enabled) {
  enabled_ = enabled;
  running_ = false;
  roles_ = nullptr;
  monitored_.clear();
  lost_.clear();
  resolved_.clear();
}

void InvariantMonitor::observe(const backend::SimulatedCluster& cluster, std::uint64_t command) {
  if (!enabled_) return;
  if (roles_ != cluster.roles()) {
    roles_ = cluster.roles();
    monitored_.clear();
    const auto add_property = [&](std::string_view name, bool is_invariant) {
      monitored_.push_back({.property = properties::make_property(name, Modality::always, roles_),
                            .is_invariant = is_invariant,
                            .violation = {}});
    };
    for (const std::string_view name : kInvariants) add_property(name, true);
    for (const std::string_view name : kFinalStateProperties) add_property(name, false);
  }
  const bool all_up = std::ranges::all_of(cluster.nodes(), [&](sim::ActorId node) {
    return cluster.world().environment().status[index(node)] == sim::Status::up;
  });
  for (MonitoredProperty& each : monitored_) {
    if (each.property.holds(cluster.world())) {
      // A node that is down can hide a violation, which reappears when it restarts.
      if (!each.violation || !all_up) continue;
      if (running_) {
        each.violation->until = command;
        resolved_.push_back(std::move(*each.violation));
      }
      each.violation.reset();
      continue;
    }
    if (!each.violation) {
      each.violation = Violation{
          .property = each.property.name, .since = running_ ? command : 0, .initial = command == 0};
    }
    if (!each.is_invariant) continue;
    each.violation->text = each.property.explain(cluster.world());
    lost_.emplace(each.violation->text, *each.violation);
  }
}

void InvariantMonitor::record_loss(const std::string& property, const std::string& text) {
  lost_.emplace(text, Violation{.property = property, .text = text});
}

void InvariantMonitor::collect_violations(const backend::SimulatedCluster& cluster,
                                          TestRun& test_run) const {
  for (const auto& [text, violation] : lost_) test_run.outcome.lost.push_back(violation);
  for (const UnservedSlot& slot : find_unserved_slots(cluster)) {
    if (slot.failed_over)
      test_run.outcome.lost.push_back({.property = "served", .text = slot.text});
  }
  const properties::ActorRolesPtr members = find_cluster_members(cluster);
  for (const MonitoredProperty& each : monitored_) {
    if (each.is_invariant) continue;
    const sim::Property property =
        properties::make_property(each.property.name, Modality::always, members);
    if (property.holds(cluster.world())) continue;
    test_run.outcome.open.push_back(
        each.violation.value_or(Violation{.property = each.property.name}));
    test_run.outcome.open.back().text = property.explain(cluster.world());
  }
  test_run.resolved = resolved_;
}

}  // namespace slotlab::tool_test
