// Executes a list of model actions on a binary or a model. That gives a Record of the nodes' states
// and outputs after each event, which `slotlab compare` compares with the Record of the other side.
#include "tools/servers/compare/replayed_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "models/node/persistence/nodes_format.h"
#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/scenario/build.h"
#include "models/scenario/ranges.h"
#include "sim/base/shrink_list.h"
#include "sim/base/text.h"
#include "sim/drive/run.h"
#include "sim/parallel/budget.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/saved/trace_file.h"
#include "tools/servers/replay/observer.h"

namespace slotlab::compare {
namespace {

using replay::Activation;  // one call of a model node's handler, with its states and outputs

// Whether an operator or client sends a command: only such a step names a peer.
bool is_command_event(const sim::EventId& id) {
  const bool is_step = id.kind == sim::EventKind::step || id.kind == sim::EventKind::drop_reply;
  return is_step && !id.peer.empty();
}

// Logs the state and the nodes.conf of a node, as far as they have changed.
void observe_model_node(const replay::ModelExecutor& model, sim::ActorId id, std::size_t event,
                        replay::ObservationLog& log) {
  const node::NodeState& state = model.state(id);
  const node::NodeSettings& settings = model.settings(id);
  const auto name_of = [&](const std::string& node_id) {
    return protocol::replace_ids(node_id, settings.directory.identities);
  };
  replay::Fields fields = replay::describe_node_table(
      protocol::parse_nodes_text(node::format_nodes(state.config, settings), "model").nodes,
      name_of);
  fields[replay::kCurrentEpochField] = std::to_string(state.config.current_epoch);
  fields[replay::kClusterStateField] = state.memory.state_ok ? "ok" : "fail";
  for (const node::Keys& slot : state.keys.by_slot()) {
    for (const auto& [key, value] : slot) {
      fields[{FieldKind::keys, "key", key}] =
          fmt::format("\"{}\"{}", value, state.expires.contains(key) ? " with an expiry" : "");
    }
  }
  log.update(event, model.name(id), "state", std::move(fields));
  // A model node's nodes.conf is the configuration that it has last synced to disk.
  const std::string file = node::format_nodes_conf(*state.synced, settings);
  const bool adds_power_loss_label = false;  // Report it as the ordinary nodes.conf.
  log.update(event, model.name(id), "file",
             replay::describe_nodes_conf(file, adds_power_loss_label, name_of));
}

void observe_model_outputs(const replay::ModelExecutor& model, const Activation& activation,
                           std::size_t event, replay::ObservationLog& log) {
  for (const sim::Output& output : activation.outputs) {
    const auto* reply = replay::message_as<protocol::ReplyMessage>(output.message);
    // Skip multi-line replies (INFO, CLUSTER NODES), which can differ although the states agree.
    if (reply != nullptr && reply->reply.text.find('\n') != std::string::npos) continue;
    replay::Field field = replay::other_field("message", "message to", model.name(output.to));
    if (reply != nullptr) field = {FieldKind::reply, "reply"};
    if (replay::message_as<protocol::Packet>(output.message) != nullptr)
      field = {FieldKind::packet, "packet to", model.name(output.to)};
    const std::string text =
        model.world().process(activation.node).describe_message(*output.message);
    const std::string if_not_sent = "none";  // the value for a side without such an output
    log.add({event, model.name(activation.node), field, text, if_not_sent});
  }
}

// Removes the actions that are not enabled on their turn, and describes the others.
std::vector<sim::EventLabel> keep_enabled_actions(const std::shared_ptr<const sim::System>& system,
                                                  std::vector<sim::Action>& actions) {
  std::vector<sim::EventLabel> events;
  sim::World world(system);
  for (const sim::Action action : std::exchange(actions, {})) {
    if (!world.is_enabled(action)) continue;
    actions.push_back(action);
    events.push_back(world.describe(action));
    world.take(action, sim::TraceLevel::none);
  }
  return events;
}

}  // namespace

// Returns the kind of event for a command, such as "cluster-setslot". Declared in test_case.h.
std::string classify_command(const std::vector<std::string>& words) {
  const std::string name = to_lower(words.front());
  if (name == "cluster" && words.size() > 1) return name + "-" + to_lower(words[1]);
  if (name.starts_with("restore")) return "restore";
  return name == "migrate" ? name : kDataCommand;
}

std::string classify_label(const sim::EventLabel& label) {
  const sim::EventId& id = label.id;
  if (is_command_event(id)) {
    // An operator's event has the command. A client's is "refresh" (its slot map) or "send".
    if (id.args.front() == "refresh") return "cluster-slots";
    return id.args.front() == "send" ? kDataCommand : classify_command(id.args);
  }
  if (id.kind == sim::EventKind::crash || id.kind == sim::EventKind::restart) return "restart";
  if (id.args.empty()) return "network";         // A fault such as a partition has no arguments.
  std::string kind = to_lower(id.args.front());  // the name of the message or of the node's step
  std::ranges::replace(kind, '_', '-');
  if (kind == "ping" || kind == "pong" || kind.starts_with("heartbeat")) return "heartbeat";
  // Replies and SELECT travel between nodes only as a part of MIGRATE.
  if (kind == "status" || kind == "error" || kind == "select") return "migrate";
  if (kind == "full-sync" || kind == "load-snapshot" || kind.starts_with("sync-")) return "sync";
  for (const char* family : {"suspect", "election", "job", "restore"}) {
    if (kind.starts_with(family)) return family;
  }
  if (kind == "migrate-replica") return kind;  // Replica migration is unrelated to MIGRATE.
  return kind.starts_with("migrate-") ? "migrate" : kind;
}

ReplayedRun::ReplayedRun(std::string run_name, std::string run_dialect,
                         const scenario::Scenario& cluster, std::vector<scenario::Step> script)
    : TestCase(std::move(run_name), std::move(run_dialect)), script_(std::move(script)) {
  try {
    steps::DirectedRun run = steps::resolve_steps(cluster, script_, dialect);
    scenario_ = std::move(run.scenario);
    system_ = run.system;
    actions_ = std::move(run.actions);
  } catch (const InputError& error) {
    throw InputError(name + ": " + error.message());
  }
}

ReplayedRun::ReplayedRun(std::uint64_t walk_seed, const std::string& run_dialect)
    : ReplayedRun(fmt::format("walk/{}", walk_seed), run_dialect,
                  generate_walk(walk_seed, run_dialect)) {}

ReplayedRun::ReplayedRun(std::string run_name, std::string run_dialect, Walk walk)
    : TestCase(std::move(run_name), std::move(run_dialect)),
      scenario_(*std::move(walk.target.scenario)),
      system_(walk.target.system),
      actions_(std::move(walk.actions)) {}

// A script has one operator for each of its connections. A report shows them all as "client".
RecordedEvent ReplayedRun::record_label(sim::EventLabel label) const {
  const auto name_of = [](const scenario::OperatorSpec& each) { return each.name.value; };
  if (!script_.empty() && contains(scenario_.operators, label.from, name_of)) label.from = "client";
  return {.text = label.text(), .kind = classify_label(label)};
}

std::vector<protocol::Args> ReplayedRun::list_commands() const {
  std::vector<protocol::Args> commands;
  for (const scenario::OperatorSpec& op : scenario_.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.send) commands.push_back(scenario::SendAction{.command = *step.send}.words());
    }
  }
  for (const scenario::SessionSpec& session : scenario_.clients.sessions) {
    for (const client::ProgramItem& item : session.program) append_range(commands, item.commands);
  }
  return commands;
}

Record ReplayedRun::execute(const cluster::ServerBinary& binary, const RunOptions& options,
                            ClusterCache& cache) const {
  // With `observes`, the replay records the values instead of ending where the model differs.
  replay::ReplayOptions replay_options{.seed = options.seed,
                                       .observes = options.pairing == Pairing::two_binaries,
                                       .last_event = options.last_event,
                                       .cache = &cache.replayed};
  if (options.on_stop) {  // for a debugger
    replay_options.stop_at = options.last_event;
    replay_options.on_stop = [&](const sim::EventLabel& label, const auto& targets) {
      options.on_stop(record_label(label).text, targets);
    };
  }
  scenario::Scenario scenario = scenario_;
  if (options.on_end) {
    scenario.servers.node_timeout_ms = kShortNodeTimeoutMs;
    replay_options.on_release = [&](auto& servers, const auto&) { options.on_end(servers); };
  }
  replay::ReplayResult result;
  try {
    result = replay::replay_on_servers(scenario, *system_, actions_, binary, replay_options);
  } catch (const sim::process::SimulationError&) {
    throw;  // an InputError too, but a failure of the simulator is not a result of the run
  } catch (const InputError& error) {  // the server does not start
    result = {.status = replay::ReplayStatus::inconclusive, .reason = error.what()};
  }
  sim::BudgetScope::check();  // An interrupted replay is no result either.
  Record record{.observations = std::move(result.observations),
                .logs = std::move(result.logs),
                .interventions = std::move(result.interventions)};
  const replay::ModelExecutor model(*system_);  // only to replace node IDs with names
  for (const sim::EventLabel& label : result.labels) {
    RecordedEvent& event = record.events.emplace_back(record_label(label));
    event.text = protocol::replace_ids(event.text, model.settings().directory.identities);
  }
  const replay::Difference& found = result.difference;
  if (result.status == replay::ReplayStatus::diverged) {
    // If the other side does not stop here too, it has the value of the model.
    record.end = {.event = result.event,
                  .node = found.node,
                  .field = found.field,
                  .value = found.server,
                  .normal_value = found.model};
  } else if (result.status == replay::ReplayStatus::inconclusive) {
    record.end_as_impossible(result.reason);
  }
  return record;
}

Record ReplayedRun::execute_model(const std::string& model_dialect,
                                  const RunOptions& options) const {
  sim::World original(system_);  // in the dialect for which the actions were chosen
  replay::ModelExecutor model(*scenario::build(scenario_, {.dialect = model_dialect}).system);
  replay::ObservationLog log;
  Record record;
  for (const sim::ActorId id : model.nodes()) observe_model_node(model, id, 0, log);
  for (const sim::Action action : actions_) {
    if (record.events.size() == options.last_event) break;
    const sim::EventLabel label = original.describe(action);
    original.take(action, sim::TraceLevel::none);
    record.events.push_back(record_label(label));
    const std::size_t event = record.events.size();
    // Actions are numbered per dialect, so the event is looked up by its identity. The original
    // action usually matches, so trying it first saves identifying all the others.
    std::vector<sim::Action> enabled = model.world().enabled_actions();
    std::ranges::stable_partition(enabled, [&](sim::Action each) { return each == action; });
    const sim::Action* same = find_first_if(
        enabled, [&](sim::Action each) { return model.world().identify(each) == label.id; });
    if (same == nullptr) {
      record.end_as_impossible("this event cannot happen");
      break;
    }
    for (const Activation& activation : model.take(*same)) {
      observe_model_outputs(model, activation, event, log);
      if (activation.before == activation.after) continue;
      observe_model_node(model, activation.node, event, log);
    }
  }
  record.observations = log.take();
  return record;
}

std::vector<std::size_t> ReplayedRun::list_commands_without_effect() const {
  if (!script_.empty()) return {};  // shrink() removes such commands from a script
  replay::ModelExecutor model(*system_);
  std::vector<std::size_t> idle;
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const bool is_command = is_command_event(model.world().identify(actions_[i]));
    const auto is_idle = [](const Activation& each) {
      return each.before == each.after && each.outputs.size() <= 1;  // at most the reply
    };
    const std::vector<Activation> activations = model.take(actions_[i]);
    if (is_command && std::ranges::all_of(activations, is_idle)) idle.push_back(i + 1);
  }
  return idle;
}

std::string ReplayedRun::format_trace() const {
  if (scenario_.checks.empty()) return {};  // a script has no check, which `check` requires
  scenario::Scenario saved = scenario_;
  std::set<std::string> labels;  // A file needs different ones for all its operators.
  for (scenario::OperatorSpec& op : saved.operators) {
    for (oper::PlanStep& step : op.steps) {
      if (!labels.insert(step.label.value).second) scenario::qualify_label(step, op.name.value);
    }
  }
  sim::Trace trace = make_trace(make_target(saved, dialect, SearchKind::full), "random");
  sim::World world(system_);
  for (const sim::RunStep& step : sim::execute_actions(world, actions_)) {
    trace.events.push_back(sim::make_trace_event(step.event.label));
  }
  return format_trace_file(trace);
}

// Removes the events after the difference, then lines of the script, and then single events.
TestCasePtr ReplayedRun::shrink(std::size_t differing_event,
                                const std::function<bool(const TestCase&)>& accept) const {
  auto best = std::make_shared<ReplayedRun>(*this);
  if (differing_event < actions_.size()) {
    best->actions_.resize(differing_event);
    // A replay plans the servers' clocks from the whole run, so even later events can matter.
    if (!accept(*best)) best->actions_ = actions_;
  }
  if (best->actions_.empty()) return best;
  // After its actions, a replay of two binaries lets the servers idle. A difference before that
  // needs an event like the last one.
  const bool differs_while_idle = differing_event > actions_.size();
  const auto identify = [](const sim::EventLabel& label) {
    return std::tuple(label.from, label.to, classify_label(label));
  };
  const auto last = identify(keep_enabled_actions(system_, best->actions_).back());
  std::set<std::vector<std::string>> tried;
  const auto keep_if_better = [&](ReplayedRun run) {
    std::vector<sim::EventLabel> events = keep_enabled_actions(run.system_, run.actions_);
    while (!differs_while_idle && !events.empty() && identify(events.back()) != last)
      events.pop_back();
    run.actions_.resize(events.size());
    if (events.empty() || events.size() >= best->actions_.size() ||
        !tried.insert(map_to_vector(events, &sim::EventLabel::text)).second || !accept(run))
      return false;
    best = std::make_shared<ReplayedRun>(std::move(run));
    return true;
  };
  // An operator cannot skip a command, so only a change of the script can remove one.
  scenario::Scenario cluster = scenario_;
  cluster.operators.clear();  // The constructor makes new ones from the script.
  sim::shrink_list(script_, [&](const std::vector<scenario::Step>& fewer) {
    return keep_if_better(ReplayedRun(name, dialect, cluster, steps::make_optional(fewer)));
  });
  const auto remove_actions = [&](std::size_t first, std::size_t count) {
    ReplayedRun candidate = *best;
    candidate.actions_ = sim::omit_items(best->actions_, first, count);
    return keep_if_better(std::move(candidate));
  };
  while (sim::remove_chunks([&] { return best->actions_.size(); }, remove_actions)) {
  }
  return best;
}

}  // namespace slotlab::compare
