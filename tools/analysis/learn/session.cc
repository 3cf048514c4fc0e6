#include "tools/analysis/learn/session.h"

#include <fmt/format.h>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/judge/trace_replay.h"

namespace slotlab::learn {
namespace {

// Rejects a slot that the scenario does not name. If the model were rebuilt with that slot, no node
// would own it, and the whole cluster would be down from the session's first line onwards.
void require_known_slots(const scenario::Scenario& scenario, const oper::Command& command) {
  const auto missing = protocol::subtract_ranges(command.slots, scenario::named_slots(scenario));
  if (missing.empty()) return;
  throw InputError(
      fmt::format("the scenario does not have slot {}; add it to the 'slots' of a master",
                  missing.front().first));
}

void add_console_step(scenario::Scenario& scenario, const std::string& name,
                      const RedisCommand& command) {
  auto* console =
      find_by(scenario.operators, &scenario::OperatorSpec::name, Sourced<std::string>{name});
  if (!console) {
    console = &scenario.operators.emplace_back();
    console->name.value = name;
  }
  append_console_step(*console, command);
}

void add_injected_fault(std::vector<scenario::FaultSpec>& faults, const sim::World::Event& event) {
  scenario::FaultSpec fault;
  fault.kind = event.action.fault_kind();
  fault.actors = {{event.label.id.actor}};
  if (!event.label.id.peer.empty()) fault.actors.push_back({event.label.id.peer});
  for (scenario::FaultSpec& known : faults) {
    if (known.kind != fault.kind || known.actors != fault.actors) continue;
    ++known.max_count;
    return;
  }
  faults.push_back(std::move(fault));
}

}  // namespace

Session::Session(Setup setup)
    : setup_(std::move(setup)),
      scenario_(std::make_shared<const scenario::Scenario>(
          scenario::load_for_serving(setup_.text, setup_.name))),  // needs no `check` or `expect`
      driver_(build_model(*scenario_, setup_.dialect, extensions_)) {}

Line Session::parse(std::string_view text, const std::string& default_node) const {
  const std::vector<std::string> nodes = scenario_->node_names();
  Line line = parse_line(text, nodes, contains(nodes, default_node) ? default_node : "");
  if (const auto* command = std::get_if<RedisCommand>(&line.request)) {
    require_known_slots(*scenario_, command->command);
  }
  return line;
}

Driver Session::replay(const Extensions& extensions) const {
  Driver result(build_model(*scenario_, setup_.dialect, extensions));
  for (const Line& line : lines_) {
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
  Extensions extended = extensions_;
  for (const std::string& text : lines) {
    try {
      const Line line = parse(text);
      if (const auto* command = std::get_if<RedisCommand>(&line.request)) extended.add(*command);
    } catch (const InputError&) {  // reported when the line is executed
    }
  }
  if (extended.commands.size() == extensions_.commands.size()) return;
  driver_ = replay(extended);
  extensions_ = std::move(extended);
}

std::vector<Answer> Session::execute(const Line& line, const Driver::Observer& observer) {
  Extensions extended = extensions_;  // work on copies, so that an error changes nothing
  const auto* command = std::get_if<RedisCommand>(&line.request);
  const bool needs_new_model = command != nullptr && extended.add(*command);
  Driver next = needs_new_model ? replay(extended) : driver_;
  std::vector<Answer> answers;
  try {
    answers = next.execute(line, observer);
  } catch (const FaultNotAllowed&) {
    if (!setup_.allows_all_faults || extended.has_all_faults) throw;
    extended.has_all_faults = true;
    next = replay(extended);
    answers = next.execute(line, observer);
  }
  driver_ = std::move(next);
  extensions_ = std::move(extended);
  lines_.push_back(line);
  return answers;
}

void Session::undo_to(std::size_t count) {
  SIM_ASSERT(count <= lines_.size());
  lines_.erase(lines_.begin() + static_cast<std::ptrdiff_t>(count), lines_.end());
  driver_ = replay(extensions_);
}

sim::Trace Session::export_trace() const {
  // Run the lines again to collect the events, and the commands and faults that the scenario lacks.
  scenario::Scenario extended = *scenario_;
  std::vector<scenario::FaultSpec> faults;
  std::vector<sim::TraceEvent> events;
  Driver rerun(build_model(*scenario_, setup_.dialect, extensions_));
  const Model& model = rerun.model();
  for (const Line& line : lines_) {
    const auto on_event = [&](Driver&, const EventRecord& record) {
      const sim::World::Event& event = record.event;
      events.push_back(sim::make_trace_event(event.label));
      const sim::ActorId sender = rerun.find_actor(event.label.from);
      const bool is_typed_command = contains(model.consoles, sender);
      const bool is_unlisted_fault = event.action.kind() == sim::ActionKind::fault &&
                                     event.action.rule() >= model.scenario_fault_rules;
      if (is_typed_command) {
        add_console_step(extended, event.label.from, std::get<RedisCommand>(line.request));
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
  allow_many_elections(extended);
  texts.push_back(scenario::to_yaml(extended));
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
