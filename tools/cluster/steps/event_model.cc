#include "tools/cluster/steps/event_model.h"

#include <cstdint>

#include "models/scenario/build.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::steps {
namespace {

constexpr std::size_t kConsoles = 4;
constexpr std::uint8_t kPracticallyUnlimited = 254;  // for counts that are stored in a byte

// Compares as Extensions::add() specifies. The arity matters since it bounds the keys of a MIGRATE.
bool is_same_kind(const oper::PlanCommand& a, const oper::PlanCommand& b) {
  if (a.slots != b.slots || a.args.size() != b.args.size()) return false;
  const std::size_t words = equals_ignore_case(a.args[0].text, "CLUSTER") ? 3 : 1;
  for (std::size_t i = 0; i < std::min(words, a.args.size()); ++i) {
    if (!equals_ignore_case(a.args[i].text, b.args[i].text)) return false;
  }
  return true;
}

// Skips names in use: a scenario that was exported from a session has an operator "console".
std::vector<std::string> choose_console_names(const scenario::Scenario& scenario) {
  std::vector<std::string> used = scenario.node_names(), names;
  for (const scenario::OperatorSpec& each : scenario.operators) used.push_back(each.name.value);
  for (std::size_t n = 1; names.size() < kConsoles; ++n) {
    const std::string name = n == 1 ? "console" : "console" + std::to_string(n);
    if (!contains(used, name)) names.push_back(name);
  }
  return names;
}

}  // namespace

void Console::take(sim::StepCode, sim::Effects&) { SIM_ASSERT(false); }

void Console::receive(sim::ActorId, std::uint8_t, const sim::Message& message, sim::Effects&) {
  const auto* response = dynamic_cast<const protocol::ReplyMessage*>(&message);
  if (response != nullptr && !response->solicited) return;  // a Pub/Sub message
  last_reply_ = response != nullptr ? response->reply : protocol::Reply::error("connection closed");
  ++reply_count_;
}

bool Extensions::add(const scenario::SendAction& command) {
  const auto is_same = [&](auto& known) { return is_same_kind(known.command, command.command); };
  if (std::ranges::any_of(commands, is_same)) return false;
  commands.push_back(command);
  return true;
}

bool Extensions::add(const sim::Fault& fault) {
  if (!fault.is_permanent && !fault.power_loss) return !std::exchange(has_all_faults, true);
  const scenario::FaultSpec crash{.any = true,
                                  .actors = {},
                                  .recovers = !fault.is_permanent,
                                  .power_loss = fault.power_loss,
                                  .max_count = kPracticallyUnlimited,
                                  .window = {}};
  if (contains(special_crashes, crash)) return false;
  has_all_faults = true;  // whose rule comes first, and so remains that of a plain crash
  special_crashes.push_back(crash);
  return true;
}

std::string name_sender(const scenario::SendAction& command) {
  return "to-" + command.node() + (command.connection.empty() ? "" : "-" + command.connection);
}

void allow_many_elections(scenario::Scenario& scenario) {
  if (scenario::has_failure_detection(scenario) && !scenario.servers.max_elections) {
    scenario.servers.max_elections = kPracticallyUnlimited;
  }
}

void append_console_step(scenario::OperatorSpec& console, const scenario::SendAction& command) {
  oper::PlanStep& step = console.steps.emplace_back();
  step.label.value = console.name.value + " " + std::to_string(console.steps.size());
  step.to.value = command.node();
  step.send = command.command;
  step.error_policy = oper::kContinueOnFailure;
}

std::shared_ptr<const Model> build_model(scenario::Scenario scenario, const std::string& dialect,
                                         const Extensions& extensions) {
  std::vector<sim::FaultKind> added_faults;
  if (extensions.has_all_faults) {
    added_faults = {sim::FaultKind::crash, sim::FaultKind::pause};
    if (scenario.nodes.size() > 1) added_faults.push_back(sim::FaultKind::partition);
  }
  for (const sim::FaultKind kind : added_faults) {
    scenario::FaultSpec& fault = scenario.faults.emplace_back();
    fault.kind = kind;
    fault.any = true;  // on any node
    fault.max_count = kPracticallyUnlimited;
  }
  append_range(scenario.faults, extensions.special_crashes);
  // scenario::build() derives what the nodes track from the operators' steps. So the typed commands
  // are declared as an operator, whose actor is then replaced by the first Console.
  const std::vector<std::string> names = choose_console_names(scenario);
  scenario::OperatorSpec& declared = scenario.operators.emplace_back();
  declared.name.value = names.front();
  for (const scenario::SendAction& command : extensions.commands)
    append_console_step(declared, command);
  allow_many_elections(scenario);
  const scenario::CompiledScenario compiled = scenario::build(scenario, {.dialect = dialect});

  auto model = std::make_shared<Model>();
  auto roles = std::make_shared<properties::ActorRoles>(*compiled.roles);
  sim::SystemSpec spec = compiled.system->spec();
  model->consoles.push_back(roles->operators.back());
  roles->operators.pop_back();
  spec.actors[sim::index(model->consoles.front())] = std::make_shared<Console>();
  for (std::size_t i = 1; i < names.size(); ++i) {
    model->consoles.push_back(static_cast<sim::ActorId>(spec.actors.size()));
    spec.names.push_back(names[i]);
    spec.actors.push_back(std::make_shared<Console>());
  }
  model->scenario_fault_rules =
      spec.faults.size() - added_faults.size() - extensions.special_crashes.size();
  model->system = std::make_shared<const sim::System>(std::move(spec));
  model->roles = roles;
  model->dialect = compiled.dialect;
  for (const scenario::CheckSpec& check : scenario.checks) {
    if (check.modality == sim::Modality::leads_to) continue;  // has no value in a single state
    model->properties.push_back(
        properties::make_property(check.property.value, check.modality, roles));
  }
  return model;
}

}  // namespace slotlab::steps
