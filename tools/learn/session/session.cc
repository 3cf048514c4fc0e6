#include "tools/learn/session/session.h"

#include <fmt/format.h>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/check/counterexample/trace_replay.h"

namespace slotlab::learn {
namespace {

void require_plain_line(std::string_view text) {
  constexpr std::size_t kMaxLineBytes = 4096;
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  // `take` is exempt from the limit, because the identity of an event in a trace can be longer.
  if (text.size() > kMaxLineBytes && !text.starts_with("take "))
    throw InputError("the line is longer than 4096 bytes");
  if (first_invalid_utf8(text) < text.size() || std::ranges::any_of(text, is_control))
    throw InputError("the line contains a control character or is not UTF-8");
}

// Rejects a slot that the scenario does not name. If the model were rebuilt with that slot, no node
// would own it, and the whole cluster would be down from the session's first line onwards.
void require_known_slots(const scenario::Scenario& scenario, const oper::PlanCommand& command) {
  const auto missing = protocol::subtract_ranges(command.slots, scenario::named_slots(scenario));
  if (missing.empty()) return;
  throw InputError(
      fmt::format("the scenario does not have slot {}; add it to the 'slots' of a master",
                  missing.front().first));
}

void add_console_step(scenario::Scenario& scenario, const std::string& name,
                      const scenario::SendAction& command) {
  auto* console =
      find_by(scenario.operators, &scenario::OperatorSpec::name, Sourced<std::string>{name});
  if (!console) {
    console = &scenario.operators.emplace_back();
    console->name.value = name;
  }
  steps::append_console_step(*console, command);
}

void add_injected_fault(std::vector<scenario::FaultSpec>& faults, const sim::World::Event& event) {
  scenario::FaultSpec fault;
  fault.kind = event.action.fault_kind();
  fault.actors = {{event.label.id.actor}};
  if (!event.label.id.peer.empty()) fault.actors.push_back({event.label.id.peer});
  fault.recovers = !contains(event.label.id.args, "permanent");
  fault.power_loss = contains(event.label.id.args, "power-loss");
  for (scenario::FaultSpec& known : faults) {
    fault.max_count = known.max_count;
    if (known != fault) continue;
    ++known.max_count;
    return;
  }
  fault.max_count = 1;
  faults.push_back(std::move(fault));
}

}  // namespace

Session::Session(Setup setup)
    : setup_(std::move(setup)),
      scenario_(std::make_shared<const scenario::Scenario>(scenario::load_for_serving(
          setup_.text, setup_.name, setup_.defaults))),  // needs no `check` or `expect`
      executor_(steps::build_model(*scenario_, setup_.dialect, extensions_)) {}

scenario::Step Session::parse(std::string_view text, const std::string& default_node,
                              std::vector<std::string> suggested) const {
  const std::vector<std::string> nodes = scenario_->node_names();
  scenario::StepScope scope = scenario::make_step_scope(scenario::kInSession, nodes);
  scope.default_node = contains(nodes, default_node) ? default_node : nodes.front();
  scope.suggested = std::move(suggested);
  require_plain_line(text);
  scenario::Step line = scenario::parse_step(text, scope);
  if (const auto* command = std::get_if<scenario::SendAction>(&line.action)) {
    require_known_slots(*scenario_, command->command);
  }
  return line;
}

steps::EventExecutor Session::replay(const steps::Extensions& extensions) const {
  steps::EventExecutor result(steps::build_model(*scenario_, setup_.dialect, extensions));
  for (const scenario::Step& line : lines_) {
    try {
      result.execute(line, {});
    } catch (const InputError& error) {
      throw InputError(fmt::format("this needs a more detailed model, in which '{}' fails: {}",
                                   line.text, error.what()));
    }
  }
  return result;
}

void Session::prepare(const std::vector<std::string>& lines) {
  steps::Extensions extended = extensions_;
  for (const std::string& text : lines) {
    try {
      const scenario::Step line = parse(text);
      if (const auto* command = std::get_if<scenario::SendAction>(&line.action))
        extended.add(*command);
    } catch (const InputError&) {  // reported when the line is executed
    }
  }
  if (extended.commands.size() == extensions_.commands.size()) return;
  executor_ = replay(extended);
  extensions_ = std::move(extended);
}

std::vector<steps::TypedReply> Session::execute(const scenario::Step& line,
                                                const steps::EventExecutor::Observer& observer) {
  steps::Extensions extended = extensions_;  // work on copies, so that an error changes nothing
  const auto* command = std::get_if<scenario::SendAction>(&line.action);
  const bool needs_new_model = command != nullptr && extended.add(*command);
  steps::EventExecutor next = needs_new_model ? replay(extended) : executor_;
  std::vector<steps::TypedReply> answers;
  try {
    answers = next.execute(line, observer);
  } catch (const steps::FaultNotAllowed&) {
    const sim::Fault& fault = std::get<scenario::FaultAction>(line.action).fault;
    if (!setup_.allows_all_faults || !extended.add(fault)) throw;
    next = replay(extended);
    answers = next.execute(line, observer);
  }
  executor_ = std::move(next);
  extensions_ = std::move(extended);
  lines_.push_back(line);
  return answers;
}

void Session::undo_to(std::size_t count) {
  SIM_ASSERT(count <= lines_.size());
  lines_.erase(lines_.begin() + static_cast<std::ptrdiff_t>(count), lines_.end());
  executor_ = replay(extensions_);
}

sim::Trace Session::export_trace() const {
  // Run the lines again to collect the events, and the commands and faults that the scenario lacks.
  scenario::Scenario extended = *scenario_;
  std::vector<scenario::FaultSpec> faults;
  std::vector<sim::TraceEvent> events;
  steps::EventExecutor rerun(steps::build_model(*scenario_, setup_.dialect, extensions_));
  const steps::Model& model = rerun.model();
  for (const scenario::Step& line : lines_) {
    const auto on_event = [&](steps::EventExecutor&, const steps::EventRecord& record) {
      const sim::World::Event& event = record.event;
      events.push_back(sim::make_trace_event(event.label));
      const sim::ActorId sender = rerun.find_actor(event.label.from);
      const bool is_typed_command = contains(model.consoles, sender);
      const bool is_unlisted_fault = event.action.kind() == sim::ActionKind::fault &&
                                     event.action.rule() >= model.scenario_fault_rules;
      if (is_typed_command) {
        add_console_step(extended, event.label.from, std::get<scenario::SendAction>(line.action));
      } else if (is_unlisted_fault) {
        add_injected_fault(faults, event);
      }
    };
    rerun.execute(line, {sim::TraceLevel::notes, on_event});
  }
  append_range(extended.faults, faults);
  // A chosen dialect replaces the scenario's only one, unless an expectation depends on its name.
  const auto names_dialect = [](const auto& expect) { return !expect.dialect.empty(); };
  const bool is_named = std::ranges::any_of(extended.expects, names_dialect);
  if (!setup_.dialect.empty() && extended.dialects.size() == 1 && !is_named)
    extended.dialects.front().value = model.dialect;

  // Try three scenarios, and embed the first that can replay the events: the original, the extended
  // one, and one that also raises the bound on elections, as the session's model does.
  std::vector<std::string> texts = {setup_.text, scenario::to_yaml(extended)};
  steps::allow_many_elections(extended);
  texts.push_back(scenario::to_yaml(extended));
  // The original text does not say that the session has the defaults of another version.
  if (scenario::load_for_serving(setup_.text, setup_.name) != *scenario_)
    texts.erase(texts.begin());
  std::string problem;
  for (const std::string& text : texts) {
    try {
      const CheckTarget target = parse_target(setup_.name, text, model.dialect, SearchKind::full);
      sim::World world(target.system);
      if (const auto disabled = sim::replay(world, events)) {
        problem = "it does not allow the event " + sim::format_event_id(*disabled);
        continue;
      }
      sim::Trace trace = make_trace(target, "replay");
      trace.events = std::move(events);
      return trace;
    } catch (const InputError& error) {
      problem = error.message();
    }
  }
  throw InputError("a scenario file cannot express this session: " + problem);
}

std::vector<std::string> list_trace_lines(const sim::Trace& trace) {
  const auto make_line = [](const auto& event) { return "take " + sim::format_event_id(event.id); };
  return map_to_vector(trace.events, make_line);
}

}  // namespace slotlab::learn
