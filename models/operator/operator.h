// A simulated operator: a person or tool that executes a Plan one command at a time and may abort
// between any two commands. It observes nodes only through their replies. A command and its reply
// form one event; other clients and the cluster bus interleave between commands. There are two
// exceptions. A command that the operator gives up on can wait on a link, and execute much later.
// And a partition can begin after a command has executed, and lose its reply.
//
// The local state is kept small because exhaustive search stores every distinct value. It consists
// mainly of the number of finished steps, the outcome, and the current batch of keys to migrate.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "models/operator/binding.h"
#include "models/operator/plan.h"
#include "models/operator/tool.h"
#include "models/protocol/command.h"
#include "sim/system/actor.h"
#include "sim/time/instant.h"

namespace slotlab::oper {

enum class Progress : std::uint8_t {
  running,
  done,     // every step is finished
  aborted,  // aborted by a fault, or gave up waiting for a reply
  refused,  // an error or unexpected reply, or the tool declined to run
};

struct OperatorState {
  std::uint32_t finished = 0;  // steps finished or skipped
  Progress progress = Progress::running;
  bool waiting = false;              // a command was sent and its reply is outstanding
  std::uint8_t failed_attempts = 0;  // failed attempts at the current step
  std::uint8_t connection = 0;       // incremented on a timeout, so that a late reply is ignored
  std::set<std::uint32_t> enabled_conditionals;  // later steps whose `only_if` condition is met
  std::vector<std::string> keys;                 // returned by GETKEYSINSLOT, to be migrated next
  ReportedEpochs epochs;  // recorded only if the plan has a knows_epoch condition
  std::string error;      // the error that ended the plan, as received ("ERR ..."), if any
  std::vector<NodeReport> snapshots;  // tools only: probe results, which determine the plan
  bool planned = false;         // tools only: probing is complete and the computed plan is running
  bool dependency_met = false;  // the dependency of the current step is satisfied
  // The last executed step, if it has OnError::proceed and has succeeded.
  std::optional<std::uint32_t> succeeded_step;
  std::vector<protocol::Slot> found_slots;    // see ToolPlan
  std::uint32_t begun_slots = 0;              // of those; the tool is working on the last
  bool is_error_unmodelled = false;           // see protocol::Reply
  bool has_missed_master = false;             // A fix has found a master unreachable.
  bool has_abandoned = false;                 // The current step has left a command on a link.
  bool delays_reply = false;                  // The awaited reply will be kept in `late_reply`.
  std::optional<protocol::Reply> late_reply;  // It is on its way.
  std::vector<std::uint8_t> tied_nodes;       // While a tie is undecided: see ToolPlan.
  Precedence precedence;                      // from the ties that are decided

  auto members() const {
    return std::tie(finished, progress, waiting, failed_attempts, connection, enabled_conditionals,
                    keys, epochs, error, snapshots, planned, dependency_met, succeeded_step,
                    found_slots, begun_slots, is_error_unmodelled, has_missed_master, has_abandoned,
                    delays_reply, late_reply, tied_nodes, precedence);
  }
  bool operator==(const OperatorState&) const = default;
};

struct OperatorConfig {
  Binding binding;
  // If true, an enabled command is eventually sent in every fair execution. If false, the operator
  // may idle indefinitely between any two commands, as a person might.
  bool fair = false;
  sim::Duration min_pause = sim::milliseconds(10);  // between commands; timed runs only
  sim::Duration max_pause = sim::milliseconds(1000);
  // If set, the initial plan is make_probe_steps(), and the tool computes the rest from the
  // replies.
  std::optional<Tool> tool;
  // Added to each MIGRATE that is sent, but not to its description: AUTH and the password.
  std::vector<std::string> migrate_options = {};
  // The nodes to which the operator has a link on protocol::kAbandoned.
  std::vector<sim::ActorId> linked_nodes = {};
  std::vector<sim::ActorId> partitioned_nodes = {};  // A fault can cut the operator off from them.
  // If set, returns true for commands that change nothing, so that it does not matter if they run.
  std::function<bool(const PlanCommand&)> is_query = {};
  // If true, each node in a tie of the tool has a step that lets it win. Otherwise the first wins.
  bool varies_ties = false;
};

class Operator final : public sim::Actor {
 public:
  static constexpr sim::StepCode kNextCommand = 0;
  static constexpr sim::StepCode kGiveUpWaiting = 1;
  static constexpr sim::StepCode kPollDependency = 2;  // query another operator's progress
  // Sends the command to an unresponsive node, and gives up on it in the same event.
  static constexpr sim::StepCode kAbandonCommand = 3;
  // Like kNextCommand, but the reply arrives only with kReceiveReply, unless it is lost before.
  static constexpr sim::StepCode kDelayReply = 4;
  static constexpr sim::StepCode kReceiveReply = 5;
  static constexpr sim::StepCode kPreferNode = 6;  // plus the index of the node that wins a tie

  // A plan without steps is done immediately.
  // ERRORS: throws std::invalid_argument if a label occurs twice, a step does not have exactly one
  // of `send` and `move`, a name is not bound, or a number is out of range.
  Operator(Plan plan, OperatorConfig config);

  const Plan& plan() const { return plan_->steps; }
  const OperatorConfig& config() const { return *config_; }
  const OperatorState& state() const { return state_; }
  // Whether the current step still waits for another operator. REQUIRES: is_running()
  bool is_blocked_on_dependency() const {
    return current_step().wait_for && !state_.dependency_met;
  }
  bool is_running() const { return state_.progress == Progress::running; }
  bool is_done() const { return state_.progress == Progress::done; }
  bool is_aborted() const { return state_.progress == Progress::aborted; }
  bool is_refused() const { return state_.progress == Progress::refused; }
  // Returns the error that ended the plan, with node ids replaced by names, or an empty string.
  std::string format_error() const;
  // Returns why a reshard or a rebalance has planned no move, as a clause, or an empty string.
  const std::string& idle_reason() const { return idle_reason_; }
  // If the current step polls, returns excerpt_reply() of its last reply, if it has had one.
  std::optional<std::string> excerpt_last_poll() const;

  std::unique_ptr<sim::Actor> clone() const override;
  void encode(sim::Encoder& out) const override;
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override;
  void take(sim::StepCode code, sim::Effects& effects) override;
  void receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override;
  void on_call_failed(sim::ActorId to, const sim::Message& request, sim::Effects& effects) override;
  void abort() override;  // REQUIRES: can_abort()
  // An operator that waits for its turn cannot abort, or those that wait for it would start early.
  bool can_abort() const override {
    return is_running() && !state_.late_reply &&
           (state_.finished > 0 || !is_blocked_on_dependency());
  }
  // Returns the number of finished or skipped steps, from 0 to plan().size(). An operator
  // that ends early keeps its last value.
  std::uint32_t phase() const override { return state_.finished; }
  sim::EventLabel describe_step(sim::StepCode code) const override;
  std::string describe_message(const sim::Message& message) const override;
  std::vector<sim::Fact> local_view() const override;

 private:
  const PlanStep& current_step() const { return plan_->steps[state_.finished]; }
  sim::ActorId current_target() const { return plan_->targets[state_.finished]; }
  // Returns the command that kNextCommand sends. `migrate_options` are added to a MIGRATE.
  std::vector<CommandArg> next_args(const std::vector<std::string>& migrate_options = {}) const;
  const Dependency& current_dependency() const;
  bool has_effect() const;  // Whether the command that kNextCommand sends can change its node.
  sim::MessagePtr make_command() const;
  void on_reply(const protocol::Reply& reply, sim::Effects& effects);
  void on_missing_reply(sim::Effects& effects);
  bool consume_retry();  // returns false if the retry limit is reached
  void record_result(const StepResult& result);
  void finish_step(const StepResult& result);
  void start_tool_plan();
  void restart_probing();
  void finish_plan();
  void end(Progress outcome);
  void on_reply_error(const std::string& error, sim::Effects& effects);
  void on_move_reply(const protocol::Reply& reply, sim::Effects& effects);
  void on_command_reply(const protocol::Reply& reply, sim::Effects& effects);
  const char* retry_or_abort();  // returns the decision, for a note
  sim::Fact make_progress_fact() const;

  // A plan with its names and labels resolved. All copies of an operator share it.
  struct BoundPlan {
    Plan steps;
    std::vector<sim::ActorId> targets;  // indexed by step
    // Step indices: from a step to the steps whose `only_if` refers to it.
    std::multimap<std::uint32_t, std::uint32_t> dependents;
    bool records_epochs = false;
    bool is_probe = false;    // from make_probe_steps()
    std::string final_error;  // see ToolPlan
  };
  void set_plan(Plan plan, std::string final_error = {});

  std::shared_ptr<const OperatorConfig> config_;
  std::shared_ptr<const BoundPlan> plan_;
  std::shared_ptr<const Tool> tool_;  // that of `config_`, with the slot that it is working on
  OperatorState state_;
  // These affect no later event, and so are not a part of the state.
  std::string idle_reason_;
  std::shared_ptr<const std::string> last_poll_;  // the reply that has not met `until`
};

}  // namespace slotlab::oper
