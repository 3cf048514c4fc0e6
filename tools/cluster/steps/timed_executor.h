// Executes steps in virtual time on any Cluster: for TestCluster, `serve`, the timed runs and
// transcripts of `compare`, and the script of a scenario. The other executor is EventExecutor.
//
// TimedExecutor defines what each step does. Its two subclasses only decide how that reaches the
// nodes: directly, or through a RunContext, whose monitor lets the judge rate the run.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "models/scenario/step.h"
#include "tools/cluster/run/run_context.h"

namespace slotlab::steps {

struct TimedStepResult {
  std::string error = {};   // empty if the step has succeeded
  std::string output = {};  // the error text of the server or tool, if any
  std::optional<properties::Violation> violation = {};  // a failed assertion; an error is none
  std::set<run::Goal> achieved = {};
  std::optional<std::string> log = {};  // all output of a tool, if the run is recorded
  std::map<std::string, protocol::Reply> replies = {};  // to a command, by node
  bool is_impossible = false;                           // The step has had no effect.

  // Returns the reply to a command for one node, if there was one.
  std::optional<protocol::Reply> reply() const {
    return replies.empty() ? std::nullopt : std::optional(replies.begin()->second);
  }
};
using ResultHandler = std::function<void(const TimedStepResult&)>;

inline TimedStepResult make_impossible(std::string reason) {
  return {.error = std::move(reason), .is_impossible = true};
}

struct StartedStep {
  const scenario::Step& spec;
  std::size_t index = 0;  // how many steps have started before it
  std::uint32_t connection = 0;
  sim::Instant start = {};
  std::string name = run::name_step(index);  // "step 3"
};

class TimedExecutor {
 public:
  // The arguments must outlive the executor.
  TimedExecutor(cluster::EventLoop& loop, oper::Binding& binding)
      : loop_(loop), binding_(binding) {}
  TimedExecutor(const TimedExecutor&) = delete;
  virtual ~TimedExecutor() = default;

  // Executes a step, and lets time pass until it has ended, unless it runs in the background.
  // REQUIRES: the event loop is not running. A step in the background outlives the executor.
  // ERRORS: throws cluster::NeedsBinary, even for an optional step.
  // The optional `on_end` gets the result also of a step that ends in the background.
  TimedStepResult run(const scenario::Step& step, const ResultHandler& on_end = {});
  // Starts a step, without its `after`. Callbacks of the event loop continue it, and call `end`.
  // REQUIRES: `step` lives until then. If the loop is running, a script can have this step.
  void start(const scenario::Step& step, const ResultHandler& end);

  // Runs the event loop for `time`, or until the optional `until` holds. Returns false if the run
  // cannot go on.
  virtual bool advance(sim::Duration time, const std::function<bool()>& until = {}) = 0;

 protected:
  // A subclass may add the kinds of step that only it has. Here, they are impossible.
  virtual void execute(const StartedStep& step, const ResultHandler& end);

  virtual void call(const StartedStep& step, const std::string& node, const protocol::Args& args,
                    cluster::ReplyHandler on_reply) = 0;
  // ERRORS: throws scenario::ImpossibleStep.
  virtual void inject(const sim::Fault& fault) = 0;
  virtual cluster::Quiescence await_quiescence() = 0;
  // Binds the node's name to its ID, which is new after a hard reset or without nodes.conf.
  virtual void update_id(const std::string& node);

  // A change of the host of a server binary.
  struct HostChange {
    enum class Kind : std::uint8_t { terminate, kill, exit, move, deletion, edit };
    Kind kind;
    std::string node;
    const scenario::FaultAction* action = nullptr;  // null for an edit
  };
  // Called before a signal or a deletion takes effect, and after the other changes.
  virtual void record(const HostChange&) {}

  cluster::EventLoop& loop_;
  cluster::Cluster& cluster_ = loop_.cluster();
  oper::Binding& binding_;
  bool calls_down_nodes_ = false;  // Otherwise a command to a node that is down is impossible.
  std::set<std::pair<std::string, std::string>> held_;  // (sender, receiver)

 private:
  struct CommandPart;
  struct FaultStep;

  void send(const StartedStep& step, const scenario::SendAction& action, const ResultHandler& end);
  void start_fault(const scenario::FaultAction& action, const ResultHandler& end);
  // These return once the step has ended.
  TimedStepResult perform(const scenario::AdvanceAction& action);
  TimedStepResult perform(const scenario::SettleAction&);
  TimedStepResult perform(const scenario::FlushAction& action);
  TimedStepResult perform(const scenario::AwaitAction& action);
  TimedStepResult perform(const scenario::ReplyAction& action);
  TimedStepResult perform(const scenario::LinkAction& action);
  TimedStepResult perform(const scenario::EditAction& action);
  template <class Other>
  TimedStepResult perform(const Other&) {
    return make_impossible("this step is not available here");
  }
  void require_no_hold(const sim::Fault& fault) const;
  bool is_satisfied(const scenario::NodeCondition& condition);
  std::uint32_t select_connection(const scenario::Step& step);

  std::size_t started_steps_ = 0, background_steps_ = 0;
  std::map<std::string, std::uint32_t> connections_ = {{"", loop_.allocate_connection()}};
  // By SendAction::reply_name. Each is that of the last such command, and unset until it has ended.
  std::map<std::string, std::shared_ptr<std::optional<TimedStepResult>>> replies_;
  oper::ReportedEpochs epochs_;  // from earlier replies, for assertions about epochs
};

// The event loop and the names of a DirectExecutor, which must exist before its TimedExecutor.
struct DirectContext {
  explicit DirectContext(cluster::Cluster& cluster);

  cluster::EventLoop loop;
  oper::Binding binding;
};

// Acts on the cluster itself, and records nothing.
class DirectExecutor : private DirectContext, public TimedExecutor {
 public:
  DirectExecutor(cluster::Cluster& cluster, sim::Duration node_timeout)
      : DirectContext(cluster), TimedExecutor(loop, binding), node_timeout_(node_timeout) {}

  bool advance(sim::Duration time, const std::function<bool()>& until = {}) override;

 protected:
  void call(const StartedStep& step, const std::string& node, const protocol::Args& args,
            cluster::ReplyHandler on_reply) override;
  void inject(const sim::Fault& fault) final;
  virtual void inject_single(const sim::Fault& fault) { cluster_.inject(fault); }  // has one peer
  cluster::Quiescence await_quiescence() override;

 private:
  sim::Duration node_timeout_;
};

// Acts through a RunContext, which must outlive it.
class MonitoredExecutor : public TimedExecutor {
 public:
  explicit MonitoredExecutor(run::RunContext& context)
      : TimedExecutor(context.loop, context.binding), run_(context) {}

  bool advance(sim::Duration time, const std::function<bool()>& until = {}) override;

 protected:
  void call(const StartedStep& step, const std::string& node, const protocol::Args& args,
            cluster::ReplyHandler on_reply) override;
  void inject(const sim::Fault& fault) override { run_.inject(fault); }
  cluster::Quiescence await_quiescence() override;

 private:
  run::RunContext& run_;
};

}  // namespace slotlab::steps
