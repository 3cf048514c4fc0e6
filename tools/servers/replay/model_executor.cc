#include "tools/servers/replay/model_executor.h"

#include "sim/base/assert.h"

namespace slotlab::replay {

// Behaves like the node that it contains, and appends an Activation for each handler.
class ModelExecutor::RecordingNode final : public sim::Process {
 public:
  RecordingNode(ModelExecutor& run, ActorId id, const node::Node& initial)
      : run_(run), id_(id), node_(initial) {}
  const node::Node& contained() const { return node_; }

  void take(sim::StepCode code, sim::Effects& effects) override {
    record({.kind = Activation::Kind::step, .step = code}, effects,
           [&] { node_.take(code, effects); });
  }
  void receive(ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override {
    const sim::MessagePtr shared = share(message);
    record({.kind = Activation::Kind::receive, .from = from, .stream = stream, .message = shared},
           effects, [&] { node_.receive(from, stream, message, effects); });
  }
  void crash(sim::CrashKind kind, sim::Effects& effects) override {
    record({.kind = Activation::Kind::crash, .crash = kind}, {},
           [&] { node_.crash(kind, effects); });
  }
  void restart(sim::Effects& effects) override {
    record({.kind = Activation::Kind::restart}, effects, [&] { node_.restart(effects); });
  }

  void on_call_failed(ActorId to, const sim::Message& request, sim::Effects& effects) override {
    node_.on_call_failed(to, request, effects);  // only adds a note, so it is not recorded
  }
  void resume() override { node_.resume(); }  // A server has no counterpart of this either.
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override {
    node_.enabled_steps(out);
  }
  bool is_blocked() const override { return node_.is_blocked(); }
  bool accepts_while_blocked(ActorId from, std::uint8_t stream) const override {
    return node_.accepts_while_blocked(from, stream);
  }
  sim::EventLabel describe_step(sim::StepCode code) const override {
    return node_.describe_step(code);
  }
  std::vector<std::string> identify_message(const sim::Message& message) const override {
    return node_.identify_message(message);
  }
  std::string describe_message(const sim::Message& message) const override {
    return node_.describe_message(message);
  }

 private:
  // Returns an owning pointer, or null. A client's command is copied, as it ends with its event.
  sim::MessagePtr share(const sim::Message& message) const {
    if (const auto* sent = find_or_null(run_.sent_, &message)) return *sent;
    const auto* command = dynamic_cast<const protocol::Command*>(&message);
    return command == nullptr ? nullptr : std::make_shared<protocol::Command>(*command);
  }

  void record(Activation activation, const sim::Effects& effects,
              const std::function<void()>& handler) {
    activation.number = run_.activation_count_++;
    activation.node = id_;
    activation.before = node_.state();
    handler();
    activation.after = node_.state();
    activation.outputs = effects.outputs;
    activation.rearmed = effects.rearmed;
    activation.settings = &node_.settings();
    for (const sim::Output& output : effects.outputs) {
      run_.sent_[output.message.get()] = output.message;
    }
    run_.activations_.push_back(std::move(activation));
  }

  ModelExecutor& run_;
  ActorId id_;
  node::Node node_;
};

ModelExecutor::ModelExecutor(const sim::System& system) {
  // Copy the system, and add a step budget that allows the nodes 255 MIGRATE timeouts in total.
  sim::SystemSpec spec = system.spec();
  const auto budget = static_cast<std::uint8_t>(spec.step_budgets.size());  // its index
  const auto allow_timeouts = [&](node::NodeSettings settings) {
    settings.migrate_timeout_budget = budget;
    return std::make_shared<node::NodeSettings>(std::move(settings));
  };
  spec.step_budgets.push_back({.name = "MIGRATE timeout", .max_count = UINT8_MAX});
  std::vector<std::unique_ptr<sim::Process>> processes;
  for (auto& actor : spec.actors) {
    const auto* initial = dynamic_cast<const node::Node*>(actor.get());
    if (initial == nullptr) break;  // the nodes come first
    const auto settings = allow_timeouts(initial->settings());
    // `upgrade` replaces the settings when the node restarts with a newer version.
    if (settings->upgrade) settings->upgrade = allow_timeouts(*settings->upgrade);
    ids_.push_back(static_cast<ActorId>(ids_.size()));
    auto process =
        std::make_unique<RecordingNode>(*this, ids_.back(), node::Node(settings, initial->state()));
    nodes_.push_back(&process->contained());
    processes.push_back(std::move(process));
    actor = nullptr;  // the RecordingNode takes its place
  }
  SIM_ASSERT(!nodes_.empty());
  world_ = std::make_unique<sim::World>(std::make_shared<const sim::System>(std::move(spec)),
                                        std::move(processes));
}

std::vector<Activation> ModelExecutor::take(sim::Action action) {
  world_->take(action, sim::TraceLevel::none);
  return std::exchange(activations_, {});
}

}  // namespace slotlab::replay
