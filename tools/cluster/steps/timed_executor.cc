// The steps that wait or hold messages. timed_commands.cc and timed_faults.cc have the others.
#include "tools/cluster/steps/timed_executor.h"

#include <fmt/format.h>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/time/time_text.h"
#include "tools/cluster/monitor/quiescence.h"

namespace slotlab::steps {
namespace {

constexpr sim::Duration kDrainLimit = sim::seconds(60);

std::vector<std::string> list_node_names(const cluster::Cluster& cluster) {
  return map_to_vector(cluster.endpoints(), &cluster::Endpoint::name);
}

}  // namespace

TimedStepResult TimedExecutor::run(const scenario::Step& step, const ResultHandler& on_end) {
  if (step.after.us > 0) advance(step.after);
  const auto result = std::make_shared<std::optional<TimedStepResult>>();  // may outlive this call
  background_steps_ += step.background;
  start(step,
        [this, result, on_end, is_background = step.background](const TimedStepResult& ended) {
          background_steps_ -= is_background;
          *result = ended;
          if (on_end) on_end(ended);
        });
  const auto has_ended = [&] { return result->has_value(); };
  if (step.background && !has_ended()) return {};
  while (!has_ended()) {
    if (!advance(cluster::kCommandTimeout, has_ended) && !has_ended())
      return {.error = "the run has stopped"};
  }
  return **result;
}

void TimedExecutor::start(const scenario::Step& step, const ResultHandler& end) {
  execute({step, started_steps_++, select_connection(step), cluster_.now()}, end);
}

std::uint32_t TimedExecutor::select_connection(const scenario::Step& step) {
  if (step.background) return loop_.allocate_connection();
  const auto* send = std::get_if<scenario::SendAction>(&step.action);
  const std::string name = send ? send->connection : "";
  if (!connections_.contains(name)) connections_[name] = loop_.allocate_connection();
  return connections_[name];
}

void TimedExecutor::execute(const StartedStep& step, const ResultHandler& end) {
  const scenario::StepAction& action = step.spec.action;
  if (const auto* command = std::get_if<scenario::SendAction>(&action))
    return send(step, *command, end);
  if (const auto* fault = std::get_if<scenario::FaultAction>(&action))
    return start_fault(*fault, end);
  TimedStepResult result;
  try {
    result = std::visit([&](const auto& each) { return perform(each); }, action);
  } catch (const cluster::NeedsBinary&) {
    throw;
  } catch (const scenario::ImpossibleStep& error) {
    result = make_impossible(error.message());
  }
  end(result);
}

TimedStepResult TimedExecutor::perform(const scenario::AdvanceAction& action) {
  if (action.time.us > 0) advance(action.time);
  return {};
}

TimedStepResult TimedExecutor::perform(const scenario::SettleAction&) {
  const auto is_idle = [&] { return background_steps_ == 0; };
  while (!is_idle() && advance(cluster::kCommandTimeout, is_idle)) {
  }
  if (await_quiescence() == cluster::Quiescence::reached) return {};
  return {.error = "the cluster does not become quiescent"};
}

TimedStepResult TimedExecutor::perform(const scenario::FlushAction& action) {
  SIM_ASSERT(action.includes_bus, "time cannot pass for some connections only");
  const auto is_busy = [&](const cluster::Endpoint& node) {
    return cluster_.status(node.name) == sim::Status::up && cluster_.is_busy(node.name);
  };
  const auto is_drained = [&] {
    return !cluster_.has_messages_in_flight() &&
           std::ranges::none_of(cluster_.endpoints(), is_busy);
  };
  advance(kDrainLimit, is_drained);
  if (is_drained()) return {};
  return {.error = "messages are still in flight after " + sim::to_text(kDrainLimit)};
}

TimedStepResult TimedExecutor::perform(const scenario::AwaitAction& action) {
  bool holds = false;
  advance(action.within, [&] { return holds = holds || is_satisfied(action.condition); });
  if (holds) return {};
  return {.error = fmt::format("'{}' does not hold within {}", action.text,
                               sim::to_text(action.within))};
}

TimedStepResult TimedExecutor::perform(const scenario::ReplyAction& action) {
  const auto* const entry = find_or_null(replies_, action.name);
  if (entry == nullptr)
    return make_impossible("no earlier command has this connection, as in 'A/&1> GET k'");
  const std::optional<TimedStepResult>& result = **entry;
  advance(action.within, [&] { return result.has_value(); });
  if (result) return *result;
  return {.error = fmt::format("the reply has not arrived; 'reply {} within 1s' waits for it",
                               action.name)};
}

// TCP retransmits what a partition has kept from arriving, so one in a single direction holds it.
TimedStepResult TimedExecutor::perform(const scenario::LinkAction& action) {
  using enum scenario::LinkAction::Kind;
  SIM_ASSERT(action.kind == hold || action.kind == release, "a timer decides the other events");
  const auto links = scenario::list_links(list_node_names(cluster_), action.from, action.to);
  scenario::apply_where_possible(links, [&](const auto& link) {
    if (held_.contains(link) != (action.kind == release)) {
      throw scenario::ImpossibleStep(fmt::format("the messages from {} to {} are {} held",
                                                 link.first, link.second,
                                                 action.kind == hold ? "already" : "not"));
    }
    inject({.kind = sim::FaultKind::partition,
            .actor = link.first,
            .peer = link.second,
            .recovery = action.kind == release,
            .one_way = true});
    if (held_.erase(link) == 0) held_.insert(link);
  });
  return {};
}

// A heal would also end the hold, and a release half of the partition.
void TimedExecutor::require_no_hold(const sim::Fault& fault) const {
  if (fault.kind != sim::FaultKind::partition) return;
  for (const sim::Fault& single : scenario::list_single_faults(list_node_names(cluster_), fault)) {
    for (const auto& link :
         {std::pair(single.actor, single.peer), std::pair(single.peer, single.actor)}) {
      if (!held_.contains(link)) continue;
      throw scenario::ImpossibleStep(
          fmt::format("the messages from {0} to {1} are held; write 'release {0} {1}' first",
                      link.first, link.second));
    }
  }
}

bool TimedExecutor::is_satisfied(const scenario::NodeCondition& condition) {
  using enum scenario::NodeCondition::Kind;
  const scenario::NodeCondition::Kind kind = condition.kind;
  SIM_ASSERT(kind < converged);
  const properties::NodeSnapshot node = cluster_.snapshot_node(condition.node);
  if (node.status != sim::Status::up || !node.view) return false;
  const properties::LocalView& view = *node.view;
  if (kind == is_master) return view.myself().master;
  if (kind == is_ok) return view.state_ok;
  if (kind == is_down) return !view.state_ok;
  if (kind == in_sync) return node.in_sync == true;
  const std::string& id = binding_.find_node(condition.other).id;
  if (kind == is_replica_of) return view.myself().replica && view.myself().master_id == id;
  if (kind == sees_slot_at) {
    const protocol::NodeLine* owner = view.find_owner(condition.slot);
    return owner != nullptr && owner->id == id;
  }
  const protocol::NodeLine* other = view.find_node(id);
  if (other == nullptr) return false;
  return kind == sees_fail ? other->fail : !other->fail && !other->pfail;
}

void TimedExecutor::update_id(const std::string& node) {
  const properties::NodeSnapshot state = cluster_.snapshot_node(node);
  if (state.view) run::rebind_id(binding_, node, state.view->myself().id);
}

DirectContext::DirectContext(cluster::Cluster& cluster) : loop(cluster) {
  binding.nodes.identities = cluster.endpoints();
}

bool DirectExecutor::advance(sim::Duration time, const std::function<bool()>& until) {
  loop.run(time, [&] { return until && until(); });
  return true;
}

void DirectExecutor::call(const StartedStep& step, const std::string& node,
                          const protocol::Args& args, cluster::ReplyHandler on_reply) {
  loop.call(node, args, step.connection, cluster::kCommandTimeout, std::move(on_reply));
}

void DirectExecutor::inject(const sim::Fault& fault) {
  scenario::apply_where_possible(scenario::list_single_faults(list_node_names(cluster_), fault),
                                 [&](const sim::Fault& single) { inject_single(single); });
}

cluster::Quiescence DirectExecutor::await_quiescence() {
  return cluster::await_quiescence(cluster_, {.node_timeout = node_timeout_},
                                   {.advance = [&](sim::Duration time) { return advance(time); }});
}

bool MonitoredExecutor::advance(sim::Duration time, const std::function<bool()>& until) {
  run_.advance(time, until);
  return !run_.must_stop();
}

void MonitoredExecutor::call(const StartedStep& step, const std::string& node,
                             const protocol::Args& args, cluster::ReplyHandler on_reply) {
  run_.call(step.name, node, args, step.connection, std::move(on_reply));
}

// Views that agree may still change, as in an epoch collision, so they do not end the wait.
cluster::Quiescence MonitoredExecutor::await_quiescence() {
  return run_.monitor.await_quiescence(
      {.advance = [&](sim::Duration time) { return advance(time); },
       .is_healthy = [] { return false; }});
}

}  // namespace slotlab::steps
