// A simulated operator: a person or tool that executes a Plan one command at a time and may abort
// between any two commands. It observes nodes only through their replies. A command and its reply
// form one event; other clients and the cluster bus interleave between commands.
//
// The local state is kept small because exhaustive search stores every distinct value. It consists
// mainly of the number of finished steps, the outcome, and the current batch of keys to migrate.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "models/operator/plan.h"
#include "models/operator/tool.h"
#include "models/protocol/command.h"
#include "sim/system/actor.h"

namespace slotlab::oper {

enum class Progress : std::uint8_t {
  working,
  done,     // every step is finished
  stopped,  // aborted by a fault, or gave up waiting for a reply
  refused,  // a node replied with an error, or the tool declined to run
};

struct OperatorState {
  std::uint16_t finished = 0;  // steps finished or skipped
  Progress progress = Progress::working;
  bool waiting = false;  // a command was sent and its reply is outstanding
  std::uint8_t tries = 0;  // failed attempts at the current step
  std::uint8_t connection = 0;  // incremented on a timeout, so that a late reply is ignored
  std::set<std::uint16_t> wanted;  // later steps whose `only_if` condition is met
  std::vector<std::string> keys;  // returned by GETKEYSINSLOT, to be migrated next
  std::string error;  // the error that ended the plan, as received ("ERR ..."), if any
  std::vector<Seen> seen;  // tools only: probe results, which determine the plan
  bool planned = false;  // tools only: probing is complete and the computed plan is running
  bool cleared = false;  // the dependency of the current step is satisfied

  auto members() const {
    return std::tie(finished, progress, waiting, tries, connection, wanted, keys, error, seen,
                    planned, cleared);
  }
  bool operator==(const OperatorState&) const = default;
};

class Operator final : public sim::Actor {
 public:
  static constexpr sim::StepCode kNextCommand = 0;
  static constexpr sim::StepCode kGiveUpWaiting = 1;
  static constexpr sim::StepCode kLookAtOther = 2;  // query another operator's progress

  // A plan without steps is done immediately.
  // ERRORS: throws std::invalid_argument if a label occurs twice, a step does not have exactly one
  // of `args` and `move`, or a number is out of range.
  explicit Operator(ProcedurePtr procedure);

  const Procedure& procedure() const { return *procedure_; }
  const OperatorState& state() const { return state_; }
  bool working() const { return state_.progress == Progress::working; }
  bool done() const { return state_.progress == Progress::done; }
  bool stopped() const { return state_.progress == Progress::stopped; }
  bool refused() const { return state_.progress == Progress::refused; }
  // Returns the error that ended the plan, with node ids replaced by names, or an empty string.
  std::string error_text() const;

  std::unique_ptr<sim::Actor> clone() const override;
  void encode(sim::Encoder& out) const override;
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override;
  void take(sim::StepCode code, sim::Effects& effects) override;
  void receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override;
  void no_answer(sim::ActorId to, const sim::Message& request, sim::Effects& effects) override;
  // REQUIRES: the operator is still running.
  void stop() override;
  bool can_stop() const override { return working(); }
  // Returns the number of finished or skipped steps, from 0 to plan().steps.size(). An operator
  // that ends early keeps its last value.
  std::uint32_t phase() const override { return state_.finished; }
  sim::Sentence step_text(sim::StepCode code) const override;
  std::string message_text(const sim::Message& message) const override;
  std::vector<sim::Fact> beliefs() const override;

 private:
  bool held_back() const { return present().after && !state_.cleared; }
  const Step& present() const { return procedure_->steps[state_.finished]; }
  void send(sim::Effects& effects);
  void unanswered(sim::Effects& effects);
  bool may_try_again();  // returns false if the retry limit is reached
  void note_outcome(const Answered& answered);
  void finish_step(const Answered& answered);
  void plan();
  bool look_again();
  void end(Progress how);
  void on_reply_error(const std::string& error, sim::Effects& effects);
  void on_keys_reply(const sim::Message& message);
  void on_command_reply(const protocol::Reply& reply, sim::Effects& effects);
  void try_again_or_stop(const std::string& why, sim::Effects& effects);
  std::string with_names(std::string_view text) const;
  sim::Fact progress() const;

  // Sorted pairs of step indices: a step, and a step whose `only_if` refers to it.
  using Waiting = std::vector<std::pair<std::uint16_t, std::uint16_t>>;
  void follow(ProcedurePtr procedure);

  ProcedurePtr procedure_;
  std::shared_ptr<const Waiting> waiting_;  // derived from `plan_`
  ProcedurePtr looks_;  // tools only: the probe steps, kept for restarts; otherwise null
  OperatorState state_;
};

}  // namespace slotlab::oper
