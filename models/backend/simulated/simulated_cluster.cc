#include "models/backend/simulated/simulated_cluster.h"

#include <algorithm>
#include <utility>

#include "models/operator/operator.h"
#include "models/scenario/build.h"
#include "sim/base/assert.h"

namespace slotlab::live {
namespace {

using sim::Action;

constexpr sim::Duration kReplyTimeout = sim::seconds(70);  // exceeds the usual MIGRATE timeout
constexpr sim::Duration kDrain = sim::milliseconds(5);  // delivers messages still in flight
constexpr sim::Duration kStart = sim::seconds(40);
constexpr sim::Duration kNever = sim::seconds(1'000'000'000);
constexpr std::uint16_t kMessagesMax = 4096;  // per link; peers keep sending to a paused node

// Represents all external clients. It takes no steps, and appends the messages that it receives to
// a queue that is not part of the system state.
class Outsider final : public sim::Actor {
 public:
  explicit Outsider(std::shared_ptr<std::vector<Told>> told) : told_(std::move(told)) {}

  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<Outsider>(*this); }
  void encode(sim::Encoder&) const override {}
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override { SIM_ASSERT(false); }
  void receive(sim::ActorId from, std::uint8_t, const sim::Message& message,
               sim::Effects&) override {
    Told& told = told_->emplace_back(Told{.node = from});
    const auto* answer = dynamic_cast<const protocol::ReplyMessage*>(&message);
    told.ended = answer == nullptr;
    if (answer == nullptr) return;
    told.connection = answer->connection;
    told.reply = answer->reply;
    told.asked = answer->asked;
  }
  void no_answer(sim::ActorId to, const sim::Message& message, sim::Effects&) override {
    const auto* command = dynamic_cast<const protocol::Command*>(&message);
    if (command != nullptr) told_->push_back({.node = to, .connection = command->connection});
  }
  sim::Sentence step_text(sim::StepCode) const override { return {}; }

 private:
  std::shared_ptr<std::vector<Told>> told_;
};

scenario::FaultSpec any_node(sim::FaultKind kind) {
  scenario::FaultSpec fault;
  fault.kind = kind;
  fault.any = true;
  fault.at_most = 254;
  return fault;
}

scenario::Built build_live(scenario::Scenario scenario, const ClusterOptions& options,
                           std::shared_ptr<const sim::Actor> outsider) {
  scenario.network = {
      .merged_heartbeats = false, .streams = 2, .messages_in_flight = kMessagesMax, .silent = {}};
  scenario.servers.failure_detection = true;
  // Reachable nodes are never suspected.
  scenario.servers.suspicions_max = 0;
  scenario.faults = {any_node(sim::FaultKind::crash), any_node(sim::FaultKind::pause)};
  for (std::size_t i = 0; i < options.ports.size(); ++i) scenario.nodes[i].port = options.ports[i];
  if (scenario.nodes.size() > 1) scenario.faults.push_back(any_node(sim::FaultKind::cut));
  const scenario::LiveOptions live{.slots = options.slots,
                                   .guests = {{"client", std::move(outsider)}}};
  return scenario::build(
      scenario,
      {.dialect = options.dialect, .pause_min = kNever, .pause_max = kNever, .live = live});
}

}  // namespace

Cluster::Cluster(const scenario::Scenario& scenario, const ClusterOptions& options)
    : watch_(options.watch), told_(std::make_shared<std::vector<Told>>()) {
  scenario::Built built = build_live(scenario, options, std::make_shared<const Outsider>(told_));
  cast_ = built.cast;
  nodes_ = built.cast->nodes;
  operators_ = built.cast->operators;
  outsider_ = sim::ActorId{static_cast<std::uint8_t>(built.system->actor_count() - 1)};
  world_ = std::make_unique<sim::World>(std::move(built.system));
  driver_ = std::make_unique<sim::TimedDriver>(
      *world_, sim::TimedOptions{.seed = options.seed,
                                 .latency_min = sim::microseconds(100),
                                 .latency_max = sim::milliseconds(1),
                                 .events_max = UINT64_MAX,
                                 .mend = false});
  if (options.settle) wait_until_stable(kStart);
}

Cluster::Sent Cluster::send(const std::string& node, std::vector<std::string> words,
                            std::uint32_t connection) {
  const Sent sent{.connection = connection, .told_before = told_->size()};
  auto command = std::make_shared<protocol::Command>();
  command->words = std::move(words);
  command->connection = connection;
  tell(actor_of(node), std::move(command));
  return sent;
}

const Told* Cluster::told(const Sent& sent) const {
  const auto from = told_->begin() + static_cast<std::ptrdiff_t>(sent.told_before);
  const auto at = std::find_if(from, told_->end(), [&](const Told& each) {
    return each.ended || (each.asked && each.connection == sent.connection);
  });
  return at == told_->end() ? nullptr : &*at;
}

std::optional<protocol::Reply> Cluster::answer_to(const Sent& sent) const {
  const Told* const answer = told(sent);
  return answer == nullptr ? std::nullopt : answer->reply;
}

std::optional<protocol::Reply> Cluster::call(const std::string& node,
                                             std::vector<std::string> words,
                                             std::uint32_t connection) {
  const Sent sent = send(node, std::move(words), connection);
  if (!is_answered(sent)) {
    let_pass(kReplyTimeout, [&](const sim::World&) { return is_answered(sent); });
  }
  return answer_to(sent);
}

void Cluster::tell(sim::ActorId node, sim::MessagePtr message) {
  driver_->call(outsider_, node, std::move(message));
}

std::vector<Told> Cluster::take_told() { return std::exchange(*told_, {}); }

void Cluster::let_pass(sim::Duration time, const sim::Until& until) {
  driver_->run(time, {.keep_steps = false, .until = until, .watch = watch_});
}

bool Cluster::wait_until_stable(sim::Duration limit) {
  const bool stable = live::wait_until_stable(*world_, *driver_, nodes_, limit, watch_);
  if (stable) let_pass(kDrain);
  return stable;
}

void Cluster::fault(sim::FaultKind kind, const std::string& node) {
  const std::vector<sim::FaultRule>& rules = world_->system().spec().faults;
  const auto rule =
      std::ranges::find_if(rules, [&](const sim::FaultRule& each) { return each.kind == kind; });
  const auto target = std::ranges::find(rule->actors, actor_of(node));
  driver_->take(Action::fault(kind, static_cast<std::uint32_t>(rule - rules.begin()),
                              static_cast<std::uint32_t>(target - rule->actors.begin())));
}

void Cluster::kill(const std::string& node) {
  fault(sim::FaultKind::crash, node);
  let_pass(kDrain);  // let its peers detect the closed connections
}

void Cluster::pause(const std::string& node) { fault(sim::FaultKind::pause, node); }

void Cluster::restart(const std::string& node) {
  driver_->take(
      Action::mending(sim::FaultKind::crash, 0, static_cast<std::uint32_t>(index(actor_of(node)))));
}

void Cluster::resume(const std::string& node) {
  driver_->take(
      Action::mending(sim::FaultKind::pause, 0, static_cast<std::uint32_t>(index(actor_of(node)))));
}

// The partition rule has one target per pair of nodes, with the lower actor ID first.
void Cluster::change_cut(const std::string& a, const std::string& b, bool mend) {
  const std::vector<sim::FaultRule>& rules = world_->system().spec().faults;
  const auto rule = std::ranges::find(rules, sim::FaultKind::cut, &sim::FaultRule::kind);
  const sim::ActorId one = actor_of(a), other = actor_of(b);
  const auto pair =
      std::ranges::find(rule->pairs, std::pair(std::min(one, other), std::max(one, other)));
  SIM_ASSERT(pair != rule->pairs.end(), a);
  const auto number = static_cast<std::uint32_t>(rule - rules.begin());
  const auto target = static_cast<std::uint32_t>(pair - rule->pairs.begin());
  driver_->take(mend ? Action::mending(sim::FaultKind::cut, number, target)
                     : Action::fault(sim::FaultKind::cut, number, target));
}

void Cluster::cut(const std::string& a, const std::string& b) { change_cut(a, b, false); }
void Cluster::heal(const std::string& a, const std::string& b) { change_cut(a, b, true); }

bool Cluster::let_operate(sim::ActorId oper) {
  const Action next = Action::make(sim::ActionKind::step, static_cast<std::uint32_t>(index(oper)),
                                   oper::Operator::kNextCommand);
  if (!world_->is_possible(next)) return false;
  driver_->take(next);
  return true;
}

sim::ActorId Cluster::actor_of(const std::string& node) const {
  const std::vector<std::string>& names = world_->system().spec().names;
  const auto at = std::ranges::find(names, node);
  SIM_ASSERT(at != names.end(), node);
  return sim::ActorId{static_cast<std::uint8_t>(at - names.begin())};
}

sim::Status Cluster::status(const std::string& node) const {
  return world_->environment().status[index(actor_of(node))];
}

const node::Node& Cluster::node(const std::string& name) const {
  return node_at(*world_, actor_of(name));
}

}  // namespace slotlab::live
