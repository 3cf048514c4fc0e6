#include "tools/analysis/replay/event_script.h"

#include <span>

#include "models/node/node.h"
#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/trace/event_text.h"

namespace slotlab::replay {
namespace {

constexpr std::size_t kMaxSettlingEvents = 60;  // per `flush` or `settle`

std::string make_operator_name(const ScriptEvent& event) {
  std::string name = "to-" + find_connection(event);
  std::ranges::replace(name, '/', '-');
  return name;
}

void add_command(scenario::Scenario& scenario, const ScriptEvent& event) {
  const bool takes_address = event[1] == "MIGRATE" || (event.size() > 2 && event[2] == "MEET");
  std::vector<oper::CommandArg> args;
  for (const std::string& word : std::span(event).subspan(1)) {
    if (scenario.node(word) == nullptr) {
      args.emplace_back(word == "''" ? "" : word);  // '' denotes an empty argument
    } else {
      args.push_back(takes_address ? oper::address_arg(word) : oper::id_arg(word));  // a node name
    }
  }
  const Sourced<std::string> name{make_operator_name(event), {}};
  auto* op = find_by(scenario.operators, &scenario::OperatorSpec::name, name);
  if (op == nullptr) op = &scenario.operators.emplace_back();
  op->name = name;
  op->steps.push_back(oper::make_command_step(find_receiver(event), std::move(args)));
  op->steps.back().error_policy.on_error = oper::OnError::proceed;
  oper::number_steps(op->steps);
}

// Whether a server takes the action without a timer. Bus packets count only with `includes_bus`.
bool is_immediate(const sim::World& world, sim::Action action, bool includes_bus) {
  if (action.kind() == sim::ActionKind::deliver) {
    const auto link = static_cast<sim::LinkId>(action.a());
    const sim::Message* head = world.link(link).front().get();
    return includes_bus || dynamic_cast<const protocol::Packet*>(head) == nullptr;
  }
  if (action.kind() != sim::ActionKind::step) return false;
  if (dynamic_cast<const node::Node*>(&world.actor(action.actor())) == nullptr) return false;
  using enum node::StepKind;
  const node::StepKind step = node::step_kind(/*code=*/action.b());
  return step == full_sync || step == load_snapshot || step == migrate_connect ||
         step == migrate_refused || step == job_resume;
}

bool states_streams(const scenario::Tree& file) {
  for (std::size_t i = 0; i < file.keys.size(); ++i) {
    if (file.keys[i].text == "network")
      return contains(file.items[i].keys, "streams", &scenario::Key::text);
  }
  return false;
}

}  // namespace

EventScript split_script(const std::string& text) {
  EventScript events;
  for (const std::string_view event : split(text, ';')) {
    const auto words = split_whitespace(event);
    if (!words.empty()) events.emplace_back(words.begin(), words.end());
  }
  return events;
}

std::string find_connection(const ScriptEvent& event) {
  return event[0].ends_with(':') ? event[0].substr(0, event[0].size() - 1) : "";
}

std::string find_receiver(const ScriptEvent& event) {
  const std::string connection = find_connection(event);
  return connection.substr(0, connection.find('/'));
}

scenario::Scenario load_script_cluster(const std::string& yaml) {
  const std::string name = "built-in run", text = "title: " + name + "\n" + yaml;
  scenario::Scenario cluster = scenario::load_for_serving(text, name);
  if (!states_streams(scenario::parse_tree(text, name))) cluster.network.streams = 1;
  return cluster;
}

scenario::Scenario add_script_commands(scenario::Scenario scenario, const EventScript& script) {
  for (const ScriptEvent& event : script) {
    if (!find_connection(event).empty()) add_command(scenario, event);
  }
  return scenario;
}

bool ScriptPlayer::take_first(const std::function<bool(sim::Action)>& matches) {
  const std::vector<sim::Action> enabled = world_.enabled_actions();
  const sim::Action* action = find_first_if(enabled, matches);
  if (action == nullptr) return false;
  world_.take(*action, sim::TraceLevel::none);
  actions_.push_back(*action);
  return true;
}

bool ScriptPlayer::take(const std::string& prefix) {
  return take_first([&](sim::Action action) {
    // Formatting is slow, so the kind is compared first.
    return (action.kind() == sim::ActionKind::deliver) == prefix.starts_with("deliver") &&
           (action.kind() == sim::ActionKind::step) == prefix.starts_with("step") &&
           sim::format_event_id(world_.identify(action)).starts_with(prefix);
  });
}

bool ScriptPlayer::take(sim::ActionKind kind,
                        const std::function<bool(const sim::EventId&)>& matches) {
  return take_first([&](sim::Action action) {
    return action.kind() == kind && matches(world_.identify(action));
  });
}

void ScriptPlayer::play(const ScriptEvent& event) {
  if (event[0] == "gossip") {
    const auto is_bus_packet = [&](const sim::EventId& id) {
      return id.actor == event[1] && id.peer == event[2] && id.variant == protocol::kOutbound;
    };
    const sim::EventId heartbeat{.actor = event[1], .args = {"heartbeat", event[2]}};
    while (take(sim::ActionKind::deliver, is_bus_packet)) {  // the packets in flight
    }
    take(sim::ActionKind::step, [&](const sim::EventId& id) { return id == heartbeat; });
    take(sim::ActionKind::deliver, is_bus_packet);
  } else if (event[0] == "flush" || event[0] == "settle") {
    const auto is_due = [&](sim::Action action) {
      return is_immediate(world_, action, event[0] == "settle");
    };
    for (std::size_t i = 0; i < kMaxSettlingEvents && take_first(is_due); ++i) {
    }
  } else if (find_connection(event).empty()) {
    take(join_with_spaces(event));
  } else {
    const auto is_next_command = [&](const sim::EventId& id) {
      return id.actor == make_operator_name(event) && !id.peer.empty();
    };
    take(sim::ActionKind::step, is_next_command);
  }
}

std::vector<sim::Action> resolve_script(const EventScript& script,
                                        std::shared_ptr<const sim::System> system) {
  ScriptPlayer player(std::move(system));
  for (const ScriptEvent& event : script) player.play(event);
  return player.actions();
}

}  // namespace slotlab::replay
