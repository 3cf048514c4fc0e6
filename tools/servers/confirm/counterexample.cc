#include "tools/servers/confirm/counterexample.h"

#include "sim/parallel/batch.h"
#include "tools/check/counterexample/classifier.h"
#include "tools/servers/run/run.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxContinuedEvents = 300;  // that are replayed after a counterexample

// Whether the damage is a past event, which no later one can repair.
bool is_irreversible(const properties::Violation& damage) {
  return damage.detected_by() == properties::kNoUndoneFailover ||
         damage.detected_by() == properties::kLinearizable ||
         damage.kind == properties::Violation::Kind::stale_reply ||
         damage.kind == properties::Violation::Kind::revived_key;
}

// A replay imposes these faults by withholding messages, so released servers need them injected.
// A node that runs in the end gets a restart, which applies only if its server is still down.
std::vector<sim::Fault> list_lasting_faults(const CheckTarget& target, const sim::SystemView& end) {
  std::vector<sim::Fault> faults;
  for (const sim::ActorId node : target.roles->nodes) {
    const std::string& name = end.system().name(node);
    const sim::Status status = end.environment().status[sim::index(node)];
    if (status == sim::Status::up || status == sim::Status::paused)
      faults.push_back({.kind = sim::FaultKind::crash, .actor = name, .recovery = true});
    if (status == sim::Status::paused)
      faults.push_back({.kind = sim::FaultKind::pause, .actor = name});
    for (const sim::ActorId peer : target.roles->nodes) {
      if (peer == node || end.system().is_open(end.environment(), node, peer)) continue;
      faults.push_back({.kind = sim::FaultKind::partition,
                        .actor = name,
                        .peer = end.system().name(peer),
                        .one_way = true});
    }
  }
  return faults;
}

// A real packet gossips about only a few random nodes, so a joining node can learn of the others in
// another order than in the model. SOURCE: Redis 8.8.0, clusterSendPing.
bool differs_in_known_nodes(const scenario::Scenario& scenario,
                            const replay::ReplayResult& result) {
  using enum replay::FieldKind;
  const auto& [node, field, model, server] = result.difference;
  return result.status == replay::ReplayStatus::diverged &&
         std::ranges::any_of(scenario.views, [](auto& view) { return !view.unknown.empty(); }) &&
         (field.kind == config_epoch || field.kind == handshake) &&
         (model == replay::kAbsentField || server == replay::kAbsentField);
}

}  // namespace

// How much is replayed depends on the damage:
//   - If it is not permanent, only the run itself.
//   - If it is a past event, also the model's continuation up to that event.
//   - Otherwise the servers might repair it, so they must run by themselves afterwards. The whole
//     continuation precedes that, since it leaves no message in flight and no step to take.
Counterexample prepare_counterexample(const CheckTarget& target, std::optional<std::size_t> index,
                                      const sim::Run& run) {
  Counterexample result{target.system, run.actions, run.actions.size()};
  if (!index || (index != kNoProperty && is_goal(target.properties[*index]))) return result;
  Classifier classifier(target);
  const Classification classified = classifier.evaluate(*index, run);
  result.violation = classified.violation;
  if (classified.severity != sim::Severity::permanent) return result;
  const bool can_recover = !is_irreversible(classified.violation);
  result.system = classifier.continuation().system();
  result.actions = classified.actions;
  const std::size_t until_damage = std::max(run.actions.size(), classified.shown_at);
  const std::size_t wanted = until_damage + (can_recover ? kMaxContinuedEvents : 0);
  if (result.actions.size() > wanted) result.actions.resize(wanted);
  result.required_events = std::min(until_damage, result.actions.size());
  if (!can_recover) return result;
  // The damage may be that of another property than the violated one.
  const properties::PropertyInfo* row =
      properties::find_property(classified.violation.detected_by());
  if (row == nullptr) row = properties::find_property_info(target.properties.at(*index));
  result.lasting_property = row->name;
  classifier.continuation().visit(
      [&](const auto& last) { result.faults = list_lasting_faults(target, last); });
  return result;
}

ReplayedCounterexample replay_counterexample(const CheckTarget& target,
                                             const Counterexample& counterexample,
                                             replay::ReplayOptions options) {
  ReplayedCounterexample result;
  const auto run_freely = [&](cluster::ProcessCluster& servers, const sim::World& model) {
    for (const sim::Fault& fault : counterexample.faults) {
      if (!fault.recovery || servers.status(fault.actor) == sim::Status::down)
        servers.inject(fault);
    }
    scenario::Scenario scenario = *target.scenario;
    scenario.checks = {{.property = {*counterexample.lasting_property},
                        .then = {},
                        .modality = sim::Modality::eventually_always}};
    result.end = run::continue_run(scenario, target, servers, model, options.seed);
  };
  if (counterexample.lasting_property) options.on_release = run_freely;
  options.required_events = counterexample.required_events;
  sim::run_pinned([&] {
    result.replay =
        replay::replay_on_servers(*target.scenario, *counterexample.system, counterexample.actions,
                                  options.named_binaries.at(""), options);
  });
  if (differs_in_known_nodes(*target.scenario, result.replay)) {
    result.replay.status = replay::ReplayStatus::inconclusive;
    result.replay.reason = "gossip introduces the nodes in another order than in the model";
    result.replay.log.clear();
  }
  return result;
}

}  // namespace slotlab
