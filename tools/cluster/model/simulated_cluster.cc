#include "tools/cluster/model/simulated_cluster.h"

#include <utility>

#include "models/node/ownership/setslot.h"
#include "models/node/served_settings.h"
#include "models/operator/operator.h"
#include "models/properties/membership_change.h"
#include "models/protocol/packet.h"
#include "models/protocol/slot_migration.h"
#include "models/scenario/build.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/replay.h"

namespace slotlab::cluster {
namespace {

constexpr sim::Duration kStartupTimeout = sim::seconds(40);
constexpr sim::Duration kNever = sim::seconds(1'000'000'000);  // operators await step_operator()
// The limit per link. It is large because peers keep sending to a paused node.
constexpr std::uint16_t kMaxMessagesInFlight = 4096;

// Represents all external clients. It takes no steps, and appends the messages that it receives to
// a queue that is not part of the system state.
class ExternalClient final : public sim::Actor {
 public:
  explicit ExternalClient(std::shared_ptr<std::vector<ClientEvent>> events)
      : events_(std::move(events)) {}

  std::unique_ptr<sim::Actor> clone() const override {
    return std::make_unique<ExternalClient>(*this);
  }
  void encode(sim::Encoder&) const override {}
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override { SIM_ASSERT(false); }
  void receive(sim::ActorId from, std::uint8_t, const sim::Message& message,
               sim::Effects&) override {
    ClientEvent& event = events_->emplace_back(ClientEvent{.node = from});
    const auto* response = sim::cast_message<protocol::ReplyMessage>(message);
    event.node_exited = response == nullptr;  // the only other kind
    if (event.node_exited) return;
    event.connection = response->connection;
    event.reply = response->reply;
    event.solicited = response->solicited;
  }
  void on_call_failed(sim::ActorId to, const sim::Message& message, sim::Effects&) override {
    const auto* command = dynamic_cast<const protocol::Command*>(&message);
    if (command != nullptr) events_->push_back({.node = to, .connection = command->connection});
  }
  sim::EventLabel describe_step(sim::StepCode) const override { return {}; }

 private:
  std::shared_ptr<std::vector<ClientEvent>> events_;
};

scenario::FaultSpec make_any_node_fault(sim::FaultKind kind) {
  scenario::FaultSpec fault;
  fault.kind = kind;
  fault.any = true;
  fault.max_count = 254;  // the maximum that a FaultSpec allows
  return fault;
}

// Removes the abstractions of a search, and permits the faults of inject().
void prepare_for_timed_runs(scenario::Scenario& scenario) {
  scenario.network = {.merged_heartbeats = false,
                      .streams = 2,
                      .max_messages_in_flight = kMaxMessagesInFlight,
                      .suppressed_heartbeats = {}};
  scenario.servers.failure_detection = true;
  scenario.servers.max_false_suspicions = 0;  // reachable nodes are never suspected
  scenario.faults = {make_any_node_fault(sim::FaultKind::crash),
                     make_any_node_fault(sim::FaultKind::pause)};
  if (scenario.nodes.size() > 1)
    scenario.faults.push_back(make_any_node_fault(sim::FaultKind::partition));
}

// The copies of the result share one random stream.
std::function<sim::Duration(bool fsync)> make_save_sampler(const scenario::TimingSpec& timing,
                                                           const sim::Random& stream) {
  return [write = timing.get(scenario::Delay::config_write),
          sync = timing.get(scenario::Delay::config_fsync),
          random = std::make_shared<sim::Random>(stream)](bool fsync) {
    const std::uint64_t us = random->between(write.min.us, write.max.us);
    return sim::Duration{us + (fsync ? random->between(sync.min.us, sync.max.us) : 0)};
  };
}

scenario::CompiledScenario compile_cluster(scenario::Scenario scenario,
                                           const ClusterOptions& options,
                                           std::shared_ptr<const sim::Actor> external_client,
                                           std::function<sim::Instant()> clock) {
  const bool has_own_faults = !options.timing || options.has_unlisted_steps;
  const bool may_restart = has_own_faults || scenario::can_restart_node(scenario);
  prepare_for_timed_runs(scenario);
  if (options.has_unlisted_steps && scenario.nodes.size() > 1)
    scenario.faults.emplace_back(make_any_node_fault(sim::FaultKind::partition)).symmetric = false;
  scenario::LiveOptions live{.slots = options.slots,
                             .extra_actors = {{"client", std::move(external_client)}},
                             .retransmits = options.timing.has_value(),
                             .is_timed_run = options.timing.has_value(),
                             .has_unlisted_commands = has_own_faults,
                             .may_restart = may_restart};
  if (options.timing) {
    live.random_seed = options.seed;
    live.draws = options.draws;
    live.clock = clock;
    live.sample_save_time = make_save_sampler(
        *options.timing,
        sim::Random(options.seed).stream("saves").recorded_in(options.draws, "saves"));
  }
  if (options.unix_time_ms) {
    live.served = std::make_shared<node::ServedSettings>(
        node::ServedSettings{.clock = std::move(clock),
                             .start_ms = *options.unix_time_ms,
                             .seed = options.seed,
                             .password = scenario.servers.password,
                             .prefer_hostnames = scenario.servers.prefer_hostnames});
  }
  return scenario::build(
      scenario,
      {.dialect = options.dialect, .min_pause = kNever, .max_pause = kNever, .live = live});
}

scenario::TimeRange get_latency(const ClusterOptions& options) {
  if (options.timing) return options.timing->get(scenario::Delay::latency);
  return {sim::microseconds(100), sim::milliseconds(1)};
}

// Returns the time from the start of an atomic migration until its snapshot begins to arrive, or on
// Redis until the fork. The model has no messages for the connections and their handshakes.
// SOURCE: Redis 8.8.0, asmSyncWithSource; Valkey 9.1.0, proceedWithSlotMigration; the times are
// from 80 trials on each, see docs/reference/results.md.
sim::Duration sample_snapshot_delay(node::AtomicMigration kind, scenario::TimeRange latency,
                                    sim::Random& random) {
  constexpr sim::Duration kFork = scenario::kForkTime;
  constexpr sim::Duration kCronPeriod = sim::milliseconds(100),
                          kShortestWait = sim::milliseconds(43);
  const std::uint64_t round_trip_us = latency.min.us + latency.max.us;
  if (kind == node::AtomicMigration::by_target) return {6 * round_trip_us};
  // Valkey does not fork while its ACK is unsent, and tries again only in the next tick.
  return {2 * round_trip_us + std::max(random.below(kCronPeriod.us) + kFork.us, kShortestWait.us)};
}

// A server writes to its replicas and clients first, and then to one link of the cluster bus after
// the other. After a start, it accepts commands before it has connected to its peers.
// SOURCE: a trace of the system calls of Redis 8.8.0; see docs/reference/results.md.
sim::SendTime sample_send_time(const std::optional<scenario::TimingSpec>& timing,
                               node::AtomicMigration migrations, const sim::Message& message,
                               sim::Random& random) {
  const auto sample = [&](scenario::Delay delay) -> sim::Duration {
    const auto [min, max] = timing ? timing->get(delay) : scenario::TimingSpec().get(delay);
    return {min == max ? min.us : random.between(min.us, max.us)};
  };
  sim::SendTime time;
  if (const auto* packet = sim::cast_message<protocol::Packet>(message)) {
    if (timing) time.write = sample(scenario::Delay::socket_write);
    if (packet->header.first_after_start) time.wait = sample(scenario::Delay::reconnect);
  } else if (const auto* job = sim::cast_message<protocol::JobMessage>(message)) {
    // The write pause has begun before that, so a source that stalls here can hand over too late.
    if (timing && job->kind == protocol::JobMessage::Kind::grant)
      time.write = sample(scenario::Delay::socket_write);
    if (timing && job->kind == protocol::JobMessage::Kind::snapshot) {
      time.wait = sample_snapshot_delay(migrations, timing->get(scenario::Delay::latency), random);
      // On Redis, the child writes to the socket itself, so a stall of its parent does not stop it.
      // SOURCE: Redis 8.8.0, slotSnapshotSaveRio; 60 trials with a stopped source.
      const bool is_direct = migrations == node::AtomicMigration::by_target;
      if (is_direct) time.child = scenario::kForkTime;
      (is_direct ? time.child : time.wait).us +=
          job->writes.size() * sample(scenario::Delay::snapshot_key).us;
    }
  }
  return time;
}

// Returns the part of a MIGRATE that a message between nodes causes; see scenario::KeyTimes.
sim::Duration compute_work_time(const ClusterOptions& options, const sim::Process& receiver,
                                const sim::Message& message) {
  if (!options.timing) return {};
  const auto& node = static_cast<const node::Node&>(receiver);
  const auto get_times = [&](const std::string& key) {
    const scenario::KeyTimes times =
        options.timing->sample_key_times(key, options.seed, options.draws);
    // SOURCE: Valkey 8.0, the default of lazyfree-lazy-server-del.
    const bool frees_lazily = node.settings().dialect.descends_from(protocol::Release::valkey_8_0);
    return frees_lazily ? scenario::KeyTimes{times.dump, times.restore + times.removal, {}} : times;
  };
  if (const auto* command = sim::cast_message<protocol::Command>(message)) {
    if (is_call_of(command->args, "RESTORE-ASKING", /*min_operands=*/1))
      return get_times(command->args[1]).restore;
  } else if (const auto* write = sim::cast_message<protocol::ReplicatedCommand>(message)) {
    if (write->is_restore && write->master == node.state().memory.replicating_from)
      return get_times(write->key).restore;
  } else if (const auto* response = sim::cast_message<protocol::ReplyMessage>(message)) {
    const auto& migration = node.state().memory.migration;
    if (migration && !migration->copy && !response->reply.is_error())
      return get_times(migration->keys.front()).removal;
  }
  return {};
}

// A System keeps its initial actors, and with them the keys that have since moved. This one has
// none.
std::unique_ptr<sim::World> make_world_without_start(sim::SystemSpec spec) {
  std::vector<std::unique_ptr<sim::Process>> actors;
  for (auto& actor : spec.actors) actors.push_back(std::exchange(actor, nullptr)->clone());
  return std::make_unique<sim::World>(std::make_shared<const sim::System>(std::move(spec)),
                                      std::move(actors));
}

// Returns nullopt for a master.
std::optional<protocol::NodeId> find_own_master(const node::Node* model) {
  const node::NodeRecord& me = model->state().config.nodes.at(model->me());
  return me.replica ? std::optional(me.master) : std::nullopt;
}

}  // namespace

std::vector<scenario::Assumption> list_served_assumptions(scenario::Scenario scenario,
                                                          const std::string& dialect) {
  prepare_for_timed_runs(scenario);
  // Served nodes implement these two settings, so the list must not say that they are ignored.
  scenario.servers.password.clear();
  scenario.servers.prefer_hostnames = false;
  auto list = scenario::assumptions(scenario, dialect);
  // The following assumptions apply only to untimed runs.
  std::erase_if(list, [](const auto& each) {
    return contains(std::array{"links", "no-false-suspicion", "dropped-packets", "clean-abort",
                               "no-command-timeout", "one-late-copy", "client-replies",
                               scenario::kKeyOrder, "no-migrate-timeout", "busy-node",
                               "permanent-forget"},
                    each.name) ||
           each.name.ends_with("-bound");
  });
  return list;
}

SimulatedCluster::SimulatedCluster(scenario::Scenario scenario, const ClusterOptions& options)
    : options_(options), events_(std::make_shared<std::vector<ClientEvent>>()) {
  scenario::CompiledScenario compiled =
      compile_cluster(std::move(scenario), options, std::make_shared<const ExternalClient>(events_),
                      [this] { return driver_ ? driver_->now() : sim::Instant{}; });
  roles_ = compiled.roles;
  // The extra actor of compile_cluster() comes last.
  external_client_ = sim::ActorId{static_cast<std::uint8_t>(compiled.system->actor_count() - 1)};
  world_ = options.timing ? make_world_without_start(compiled.system->spec())
                          : std::make_unique<sim::World>(std::move(compiled.system));
  const auto send_time = std::bind_front(sample_send_time, std::cref(options_.timing),
                                         get_node(*world_, nodes().front()).settings().migrations);
  const auto work_time = std::bind_front(compute_work_time, std::cref(options_));
  driver_ = std::make_unique<sim::TimedDriver>(
      *world_, sim::TimedOptions{.seed = options.seed,
                                 .draws = options.draws,
                                 .latency_min = get_latency(options).min,
                                 .latency_max = get_latency(options).max,
                                 .send_time = send_time,
                                 .work_time = work_time,
                                 .random_phases = options.timing.has_value(),
                                 .advances_when_idle = options.timing.has_value(),
                                 .max_events = UINT64_MAX});
  for (const sim::ActorId actor : nodes()) {
    models_.push_back(&get_node(*world_, actor));
    endpoints_.push_back(roles_->directory[models_.back()->me()]);
  }
  if (options.settle) wait_until_stable(kStartupTimeout);
}

ConnectionKey SimulatedCluster::resolve_connection(const std::string& node,
                                                   std::uint32_t connection) const {
  ConnectionKey key{node, connection};
  key.second = find_or_default(reopened_, key, connection);
  return key;
}

void SimulatedCluster::collect_replies() {
  if (events_->empty()) return;
  for (; collected_events_ < events_->size(); ++collected_events_) {
    ClientEvent& event = (*events_)[collected_events_];
    const std::string& name = world_->system().name(event.node);
    if (failures_.empty() && models_[index(event.node)]->state().memory.has_aborted)
      failures_.push_back(
          {ServerFailure::Kind::assertion, name, now(), node::kSetslotInTransaction});
    if (event.node_exited) {
      calls_.fail_node(name);
    } else if (!event.reply) {
      calls_.complete_all({name, event.connection}, std::nullopt);
    } else if (event.solicited) {
      calls_.complete_oldest({name, event.connection},
                             options_.timing ? *std::move(event.reply) : *event.reply);
    }
  }
  if (!options_.timing) return;
  events_->clear();
  collected_events_ = 0;
}

CallId SimulatedCluster::send_async(const std::string& node, protocol::Args args,
                                    std::uint32_t connection, sim::Duration work) {
  collect_replies();  // so that an earlier reply or exit cannot complete the new call
  const ConnectionKey key = resolve_connection(node, connection);
  auto command = std::make_shared<protocol::Command>();
  command->args = std::move(args);
  command->connection = key.second;  // its current number; see `reopened_`
  post(find_actor(node), std::move(command), work);
  return calls_.add(key);
}

CallResult SimulatedCluster::poll(CallId call) {
  collect_replies();
  return calls_.poll(call);
}

std::uint64_t SimulatedCluster::count_completed_calls() {
  collect_replies();
  return calls_.count_completed();
}

std::uint64_t SimulatedCluster::count_changes(const std::string& name, bool is_of_view) {
  if (!is_of_view) return count_events();
  const node::NodeState& state = node(name).state();
  PolledView& last = polled_views_[name];
  if (last.config != state.config || last.jobs != state.jobs)
    last = {state.config, state.jobs, last.changes + 1};
  return last.changes;
}

void SimulatedCluster::disconnect(const std::string& node, std::uint32_t connection) {
  collect_replies();
  const ConnectionKey key = resolve_connection(node, connection);
  calls_.complete_all(key, std::nullopt);
  reopened_[{node, connection}] = next_reopened_++;
  if (status(node) != sim::Status::up) return;
  auto closed = std::make_shared<protocol::ConnectionClosed>();
  closed->connection = key.second;  // its number until now
  post(find_actor(node), std::move(closed));
}

void SimulatedCluster::post(sim::ActorId node, sim::MessagePtr message, sim::Duration work) {
  SIM_ASSERT(options_.timing || work.us == 0);
  if (options_.timing && world_->system().is_alive(world_->environment(), node))
    return driver_->queue_call(external_client_, node, std::move(message), work);
  const sim::TraceLevel level = options_.observer ? sim::TraceLevel::notes : sim::TraceLevel::none;
  report_event(driver_->call(external_client_, node, std::move(message), level));
}

void SimulatedCluster::report_event(const sim::World::Event& event) const {
  if (options_.observer) options_.observer(*world_, {now(), event});
}

std::vector<ClientEvent> SimulatedCluster::take_events() {
  collect_replies();
  collected_events_ = 0;
  return std::exchange(*events_, {});
}

void SimulatedCluster::set_listener(ClusterListener* listener) {
  listener_ = listener;
  masters_ = map_to_vector(models_, find_own_master);
}

void SimulatedCluster::report_role_changes(std::span<const sim::ActorId> actors) {
  for (const sim::ActorId actor : actors) {
    const std::size_t i = index(actor);
    if (listener_ == nullptr || i >= models_.size()) continue;
    const std::optional<protocol::NodeId> master = find_own_master(models_[i]);
    if (std::exchange(masters_[i], master) == master) continue;
    NodeEvent event{master ? NodeEvent::Kind::follow : NodeEvent::Kind::promotion,
                    endpoints_[i].name};
    if (master && master != protocol::kNoNode)
      event.master = world_->system().name(roles_->directory[*master].actor);
    listener_->on_event(event);
  }
}

bool SimulatedCluster::has_messages_in_flight() {
  if (next_due() == now()) return true;  // such as a command that has just been sent
  for (sim::LinkId link = 0; link < world_->system().link_count(); ++link) {
    if (world_->is_enabled(sim::Action::make(sim::ActionKind::deliver, link))) return true;
  }
  return false;
}

bool SimulatedCluster::is_partitioned(const std::string& node) const {
  const sim::ActorId actor = find_actor(node);
  const auto is_open = [&](sim::ActorId from, sim::ActorId to) {
    return world_->system().is_open(world_->environment(), from, to);
  };
  return std::ranges::any_of(nodes(), [&](sim::ActorId peer) {
    return peer != actor && world_->environment().status[index(peer)] < sim::Status::down &&
           !(is_open(actor, peer) && is_open(peer, actor));
  });
}

bool SimulatedCluster::advance(sim::Duration time, const std::function<bool()>& until) {
  sim::RecordOptions record{.keep_steps = false, .until = {}, .observer = options_.observer};
  if (!options_.timing) report_role_changes(nodes());  // post() may have run a command.
  if (until || listener_ != nullptr) {
    record.until = [&](const sim::World&) {  // runs after every event
      report_role_changes(driver_->touched());
      return until && until();
    };
  }
  const bool is_met = driver_->run(time, record).stop_reason == sim::StopReason::condition_met;
  return is_met || (until && until());
}

sim::Action SimulatedCluster::prepare_fault(const sim::Fault& fault, std::size_t count) {
  if (!sim::is_modelled(fault.kind)) {
    throw NeedsBinary(scenario::fault_keyword(fault) + " needs server binaries; add --server");
  }
  if (fault.power_loss) throw NeedsBinary("this backend does not support power loss");
  if (fault.one_way && !options_.has_unlisted_steps)
    throw NeedsBinary("this backend does not support one-way faults");
  if (!fault.binary.empty()) throw NeedsBinary("this backend cannot change a node's binary");
  const sim::ActorId target = find_actor(fault.actor);
  if (fault.kind == sim::FaultKind::partition) {
    const sim::ActorId peer = find_actor(fault.peer);
    const bool forward = world_->system().is_open(world_->environment(), target, peer);
    const bool backward =
        fault.one_way ? forward : world_->system().is_open(world_->environment(), peer, target);
    check_partition(fault, fault.recovery ? forward && backward : forward || backward);
  } else {
    check_process_fault(fault, *this);
  }
  sim::Fault recoverable = fault;  // The system has no other rules.
  recoverable.is_permanent = false;
  const std::optional<sim::Action> action = sim::find_action(*world_, recoverable);
  if (!action ||
      (!fault.recovery && world_->environment().faults_used[action->rule()] + count > 254))
    throw FaultError("the limit of 254 faults of this kind is reached; reset the cluster");
  report_role_changes(nodes());  // the listener must see earlier events before the fault
  if (listener_ != nullptr) listener_->on_fault(fault);
  if (fault.is_permanent) permanent_crashes_.insert(fault.actor);
  const bool is_killed = fault.kind == sim::FaultKind::crash && !fault.recovery;
  if (is_killed && options_.timing) {  // It stops now, and its links drain.
    driver_->discard_unsent(target);
    const sim::Fault stop{.kind = sim::FaultKind::pause, .actor = fault.actor};
    if (const auto pause = sim::find_action(*world_, stop)) report_event(driver_->take(*pause));
  }
  return *action;
}

void SimulatedCluster::inject_together(const std::vector<sim::Fault>& faults) {
  const std::vector<sim::Action> actions =
      map_to_vector(faults, [&](const auto& fault) { return prepare_fault(fault, faults.size()); });
  const bool is_killed = faults.front().kind == sim::FaultKind::crash && !faults.front().recovery;
  if (is_killed && options_.timing) advance(get_latency(options_).max);
  for (const sim::Action action : actions) report_event(driver_->take(action));
  for (const sim::Fault& fault : faults) {
    if (fault.kind == sim::FaultKind::crash && fault.recovery && listener_ != nullptr)
      listener_->on_event({NodeEvent::Kind::start, fault.actor});
  }
  if (options_.timing) report_role_changes(nodes());
  if (!is_killed) return;
  // The peers of a crashed node detect the closed connections. In a timed run, the operators and
  // other faults have already waited for its last messages, and must not be any later.
  if (!options_.timing) advance(kDrainTime);
  collect_replies();
  for (const sim::Fault& fault : faults) calls_.fail_node(fault.actor);
}

bool SimulatedCluster::step_operator(sim::ActorId oper) {
  for (const sim::StepCode code : {oper::Operator::kNextCommand, oper::Operator::kPollDependency}) {
    const sim::Action next = sim::make_step_action(oper, code);
    if (!world_->is_enabled(next)) continue;
    report_event(driver_->take(next));
    return true;
  }
  return false;
}

std::string SimulatedCluster::describe_membership_change() const {
  return properties::describe_membership_change(*roles_, *world_);
}

sim::Status SimulatedCluster::status(const std::string& node) const {
  return world_->environment().status[index(find_actor(node))];
}

const node::Node& SimulatedCluster::node(const std::string& name) const {
  return *models_[node_index(name)];
}

}  // namespace slotlab::cluster
