// The system that a session runs: the one that `slotlab check` explores, plus consoles that send
// the typed commands. A console behaves like an operator, so a session is also a run of the
// scenario that has those commands as steps.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "models/properties/registry.h"
#include "models/protocol/command.h"
#include "models/scenario/scenario.h"
#include "models/scenario/step.h"

namespace slotlab::steps {

// The sender of typed commands. steps::EventExecutor sends them on its behalf, so a console takes
// no steps. It keeps the last reply, which is not part of the system's state.
class Console final : public sim::Actor {
 public:
  std::size_t reply_count() const { return reply_count_; }
  const protocol::Reply& last_reply() const { return last_reply_; }

  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<Console>(*this); }
  void encode(sim::Encoder&) const override {}
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override;
  void receive(sim::ActorId, std::uint8_t, const sim::Message& message, sim::Effects&) override;
  sim::EventLabel describe_step(sim::StepCode) const override { return {}; }
  std::string describe_message(const sim::Message&) const override { return {}; }

 private:
  std::size_t reply_count_ = 0;
  protocol::Reply last_reply_;
};

// What a session adds to its scenario. A model tracks only the state that its declared commands and
// faults can observe, so a new kind of command or fault needs a new model.
struct Extensions {
  std::vector<scenario::SendAction> commands = {};
  bool has_all_faults = false;  // any node may crash or pause, and any two may be partitioned
  std::vector<scenario::FaultSpec> special_crashes = {};  // permanent, or with a power loss

  // Returns false, and adds nothing, if a listed command has the same name, slots and arity.
  // For CLUSTER, the name is the first three words.
  bool add(const scenario::SendAction& command);
  bool add(const sim::Fault& fault);  // returns false if it has this kind of fault
};

struct Model {
  std::shared_ptr<const sim::System> system;
  properties::ActorRolesPtr roles;  // which actors are nodes, operators or clients; omits consoles
  std::vector<sim::Property> properties = {};
  // Each is busy until its command has a reply. The model of a directed run has none.
  std::vector<sim::ActorId> consoles = {};
  std::size_t scenario_fault_rules = 0;  // how many fault rules precede those of Extensions
  std::string dialect;
};

// An empty `dialect` selects the scenario's first.
// ERRORS: throws InputError for an unknown dialect or a scenario with a script.
std::shared_ptr<const Model> build_model(scenario::Scenario scenario, const std::string& dialect,
                                         const Extensions& extensions);

// Returns the operator that sends a command in a directed run, such as "to-A" or "to-A-2".
std::string name_sender(const scenario::SendAction& command);

// Lifts the default bound on the number of elections, which only a search needs.
void allow_many_elections(scenario::Scenario& scenario);

// Appends a step to an operator that stands for a console.
void append_console_step(scenario::OperatorSpec& console, const scenario::SendAction& command);

}  // namespace slotlab::steps
