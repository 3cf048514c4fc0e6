// The main loop of a replay. For the event "deliver A -> B: PING", for example, it lets the model's
// B handle that packet, gives the server B the PING that the server A has sent, and compares both.
// An activation is one call of a model node's handler. A node "is blocked" while it is in MIGRATE.
// When comparing, a difference throws Divergence and ends the replay. When observing, `servers_`
// stores it instead, and the replay goes on. catch_and_report() applies this rule to a whole call.
#include "tools/servers/replay/replay.h"

#include <fmt/format.h>

#include "models/protocol/replication.h"
#include "sim/parallel/budget.h"
#include "sim/system/fault_kinds.h"
#include "tools/servers/replay/bus_proxy.h"
#include "tools/servers/replay/client_proxy.h"
#include "tools/servers/replay/observer.h"
#include "tools/servers/replay/sync_proxy.h"
#include "tools/servers/replay/timer_driver.h"

namespace slotlab::replay {
namespace {

// The model numbers its streams: first the bus, then replication, MIGRATE and atomic migration.
bool is_data_stream(std::uint8_t stream) {
  return stream >= protocol::kReplication && stream <= protocol::kMigration;
}

// Partitions and pauses need no counterpart: a server only ever receives what its model node does.
class Replayer {
 public:
  Replayer(const scenario::Scenario& scenario, const sim::System& system,
           const cluster::ServerBinary& binary, const ReplayOptions& options)
      : options_(options),
        scenario_(scenario),
        system_(system),
        model_(system),
        servers_(scenario, model_, binary, options) {}

  ReplayResult run(std::span<const sim::Action> actions) {
    result_.run_length = actions.size();
    attempt([&] {
      look_ahead(actions);
      start_cluster();
      for (const sim::Action action : actions) {
        if (result_.event < options_.last_event) take(action);
      }
      if (options_.last_event >= actions.size()) {
        complete_comparisons();
        if (options_.observes && !options_.on_release) observe_idle_servers();
      }
      result_.status = ReplayStatus::confirmed;
    });
    const bool has_agreed =
        result_.status == ReplayStatus::confirmed || result_.event > options_.required_events;
    if (options_.on_release && has_agreed) attempt([&] { release_servers(); });
    result_.uncompared_replies = comparator_.uncompared_replies();
    if (options_.observes) observer_.finish(result_);
    return std::move(result_);
  }

  bool is_replica_migration(sim::Action action) const {
    return action.kind() == sim::ActionKind::step && model_.is_node(action.actor()) &&
           node::step_kind(/*code=*/action.b()) == node::StepKind::migrate_replica;
  }

 private:
  // Runs a part of the replay, and records why it has ended early.
  void attempt(const std::function<void()>& part) try { part(); } catch (const Divergence& found) {
    result_.status = ReplayStatus::diverged;
    result_.difference = {model_.name(found.node), found.field, found.model, found.server};
    result_.log = servers_.open_log(found.node).take_all();
  } catch (const UnsupportedEvent& unsupported) {
    result_.reason = unsupported.reason;
  } catch (const protocol::ProtocolError& error) {
    result_.reason = std::string("a reply is not RESP2: ") + error.what();
  } catch (const sim::BudgetExceeded& exceeded) {
    result_.reason = format_stop_cause(exceeded.reason);
  }

  void release_servers() {
    for (const ActorId node : model_.nodes()) {  // or the usual node timeout would have passed
      if (model_.is_alive(node)) links_.send_keepalives(node, model_.state(node));
    }
    options_.on_release(*servers_.release(scenario_), model_.world());
  }

  // Executes the run on the model alone, for the decisions that depend on later events.
  void look_ahead(std::span<const sim::Action> actions) {
    ModelExecutor model(system_);
    for (const sim::Action action : actions) {
      for (const Activation& activation : model.take(action)) {
        clock_plan_.append(activation);
        gossip_.look_ahead(activation);  // notes which nodes each packet must gossip about
      }
    }
    clock_plan_.extend_waits();
  }

  void start_cluster() {
    servers_.start_all();
    for (const ActorId node : model_.nodes()) {
      start_timer_driver(node, model_.state(node), /*ready_at=*/WallTime{kStartupDelay});
      links_.send_replica_epochs(node);  // which nodes.conf does not store
    }
    for (const ActorId node : model_.nodes())
      servers_.catch_and_report([&] { syncs_.sync_initial_replicas(node); });
    for (const ActorId node : model_.nodes()) compare_or_record(node, model_.state(node));
    if (options_.observes)
      observer_.record_event(result_.event, {model_.nodes().begin(), model_.nodes().end()});
  }

  void start_timer_driver(ActorId node, const node::NodeState& state, WallTime ready_at) {
    drivers_.erase(node);  // a restarted server needs a new one
    drivers_.try_emplace(node, node, model_, clock_plan_, servers_, links_, data_, comparator_);
    drivers_.at(node).pass_startup_delay(state, ready_at);  // until then a master is in state FAIL
  }

  void start_event(sim::EventLabel label) {
    ++result_.event;
    result_.label = std::move(label);
    result_.labels.push_back(result_.label);
    if (options_.stop_at == result_.event) {
      options_.on_stop(result_.label, servers_.list_debug_targets());
    }
  }

  // Executes one event in the model, and repeats each of its activations on a server.
  void take(sim::Action action) {
    start_event(model_.world().describe(action));
    std::set<ActorId> affected;
    for (const Activation& activation : model_.take(action)) {
      execute(activation);
      const bool has_packet = activation.received_packet() != nullptr;
      if (has_packet || activation.before != activation.after) affected.insert(activation.node);
    }
    for (const ActorId node : model_.nodes()) {
      const bool has_delivered = syncs_.deliver_unmodelled_commands(node);  // such as SELECT
      if (!has_delivered) continue;
      compare_or_record(node, model_.state(node));
      affected.insert(node);
    }
    for (const ActorId node : bus_.deliver_unmodelled()) {
      compare_or_record(node, model_.state(node));
      affected.insert(node);
    }
    if (options_.observes) observer_.record_event(result_.event, affected);
  }

  // Makes a server do what its model node has done: sets its clock, gives it the input, and then
  // compares its replies, its state and its messages.
  void execute(const Activation& activation) {
    const ActorId node = activation.node;
    // look_ahead() has not seen the events that complete_comparisons() adds.
    if (activation.number == clock_plan_.size()) clock_plan_.append(activation);
    if (activation.kind == Activation::Kind::crash) {
      servers_.crash(node, activation.crash);
      clients_.disconnect(node);
      return;
    }
    if (activation.kind == Activation::Kind::restart) {
      servers_.start(node);
      start_timer_driver(node, activation.after, clock_plan_[activation].event_time);
      syncs_.make_replica_lag(activation.after);  // In the model, it has missed its master's PINGs.
    }
    run_server(activation, drivers_.at(node));
    if (activation.before.config.me != activation.after.config.me) {  // CLUSTER RESET HARD
      servers_.bind_id(model_.settings().directory[activation.after.config.me].id,
                       servers_.execute(node, {"CLUSTER", "MYID"}).text);
    }
    result_.replies += clients_.collect(activation);
    compare_or_record(node, activation.after);
    result_.packets += bus_.collect(activation);
    data_.collect(activation);
    syncs_.update_replica_links(activation);
  }

  // prepare() sets the server's clock and options for the input, and finish() restores them. Both
  // send commands, so neither can run while the server is blocked.
  void run_server(const Activation& activation, TimerDriver& timers) {
    const bool ends_unblocked = !is_blocked(activation.after);
    if (is_blocked(activation.before)) {
      fire_or_deliver(activation, timers);
      if (ends_unblocked) timers.prepare_after_migrate(activation);
      send_queued_commands(activation);
      if (ends_unblocked) timers.finish(activation);
    } else if (starts_postponed_migrate(activation)) {  // The input ends a pause of writes.
      clients_.requeue_postponed_migrate(activation);   // or it would block before finish()
      timers.prepare(activation);
      fire_or_deliver(activation, timers);
      timers.finish(activation);
      send_queued_commands(activation);
    } else {
      timers.prepare(activation);
      fire_or_deliver(activation, timers);
      send_queued_commands(activation);
      if (ends_unblocked) timers.finish(activation);
    }
  }

  void send_queued_commands(const Activation& activation) {
    clients_.send_queued(activation);  // deliver() only queues a client's command
    // A manual failover needs the master's exact offset, so deliver the rest of the stream.
    if (activation.after.memory.manual.offset_known)
      syncs_.deliver_unmodelled_commands(activation.node);
  }

  void fire_or_deliver(const Activation& activation, TimerDriver& timers) {
    servers_.catch_and_report([&] { syncs_.load_pending_snapshot(activation); });
    if (activation.kind == Activation::Kind::step) timers.fire(activation);
    if (activation.kind == Activation::Kind::receive)
      servers_.catch_and_report([&] { deliver(activation); });
  }

  // Passes the message that the model node has received to the proxy for its kind of traffic.
  void deliver(const Activation& activation) {
    const sim::MessagePtr& message = activation.message;
    if (const auto* packet = message_as<protocol::Packet>(message)) {
      bus_.deliver(activation, *packet);
      links_.end_redundant_handshakes(activation);  // with nodes that the gossip has just added
    } else if (is_data_stream(activation.stream)) {
      data_.deliver(activation);
    } else if (const auto* command = message_as<protocol::Command>(message)) {
      protocol::Command sent = *command;
      if (const std::optional<Milliseconds> timeout = clock_plan_[activation].setslot_timeout) {
        // Valkey's default timeout for SETSLOT would expire while the model still waits.
        sent.args.insert(sent.args.end(), {"TIMEOUT", std::to_string(*timeout)});
      }
      clients_.enqueue(activation, sent);
    } else if (const auto* request = message_as<protocol::SyncRequest>(message)) {
      syncs_.note_sync_request(activation, *request);  // The servers sync when the reply arrives.
    } else if (const auto* snapshot = message_as<protocol::SyncData>(message)) {
      syncs_.sync_fully(activation, *snapshot);
    } else if (message_as<protocol::SyncContinue>(message) != nullptr) {
      syncs_.sync_partially(activation.node, activation.from);
    } else if (message_as<protocol::Disconnected>(message) != nullptr) {
      if (activation.before.memory.migration != activation.after.memory.migration)
        data_.reset_migrate(activation.node, activation.from);
    } else {
      const sim::Process& receiver = model_.world().process(activation.node);
      throw UnsupportedEvent{"a replay cannot deliver " + receiver.describe_message(*message)};
    }
  }

  // Compares the view and the keys of a server with `state`, or records them when observing.
  // What cannot be compared now is compared after a later event, or by complete_comparisons().
  void compare_or_record(ActorId node, const node::NodeState& state, bool is_final = false) {
    if (is_blocked(state)) {
      if (is_final) throw UnsupportedEvent{model_.name(node) + " stays blocked in MIGRATE"};
      return;
    }
    if (options_.observes)
      return observer_.record_state(result_.event, node, comparator_.read_state(node, state));
    if (auto found = comparator_.compare_view(node, state, /*with_cluster_state=*/true))
      throw *found;
    // The model takes several events for a transaction, or to delete ("trim") migrated keys.
    const bool is_midway = data_.has_partial_command(node) || !state.jobs.pending_trims.empty();
    if (is_midway && !is_final) return;
    if (auto found = comparator_.compare_keys(node, state)) throw *found;
    ++result_.states;
  }

  // Whether the action brings a node closer to a state in which it can be compared: it restarts or
  // resumes the node, advances its MIGRATE, or completes an incoming transaction or snapshot.
  bool enables_comparison(sim::Action action) const {
    if (action.kind() == sim::ActionKind::recovery) {
      return sim::find_fault_handler(action.fault_kind()).changes_status();  // crash or pause
    }
    if (action.kind() == sim::ActionKind::deliver) {
      const sim::LinkSpec& link = model_.world().system().spec().links[/*link ID*/ action.a()];
      // A MIGRATE ends once its RESTOREs have reached the target, and the replies the source.
      const bool carries_restores = link.stream == protocol::kData;
      if (carries_restores) return is_blocked(model_.state(link.from));
      const bool awaits_replies = is_blocked(model_.state(link.to));
      return awaits_replies || (is_data_stream(link.stream) && data_.has_partial_command(link.to));
    }
    if (action.kind() != sim::ActionKind::step || !model_.is_node(action.actor())) return false;
    const node::StepKind step = node::step_kind(/*code=*/action.b());
    return is_blocked(model_.state(action.actor())) || step == node::StepKind::load_snapshot;
  }

  // Continues the run until every node that can run again has been compared in full. This ends,
  // because it sends no command and injects no fault.
  void complete_comparisons() {
    while (true) {
      const std::vector<sim::Action> enabled = model_.world().enabled_actions();
      const auto* next =
          find_first_if(enabled, [&](auto each) { return enables_comparison(each); });
      if (next == nullptr) break;
      take(*next);
    }
    for (const ActorId node : model_.nodes()) {
      if (!model_.is_alive(node)) continue;
      compare_or_record(node, model_.state(node), /*is_final=*/true);
      bus_.collect_unmodelled(node);
    }
  }

  // A replay fires only the model's timers, so it would miss a server that acts on another one.
  // This lets the servers' own timers run. The first wait exceeds the election delay of rank 0, but
  // not that of rank 1. The second ends a manual failover and the replica migration delay.
  // SOURCE: Redis 7.0.15, clusterHandleSlaveFailover and CLUSTER_MF_TIMEOUT in src/cluster.h.
  void observe_idle_servers() {
    for (const Milliseconds time : {1200, 5000}) {
      start_event({.description = fmt::format("{} ms pass, and no message arrives", time),
                   .id = {.args = {"idle"}}});
      for (const ActorId node : model_.nodes()) {
        const node::NodeState& state = model_.state(node);
        const bool has_postponed_commands = !state.memory.waiting.empty();  // perhaps a MIGRATE
        if (!model_.is_alive(node) || is_blocked(state) || has_postponed_commands) continue;
        drivers_.at(node).run_freely(time);
        links_.poll(node);
        bus_.drop_unpaired(node);  // record_outputs() lists them
        observer_.record_nodes_conf(result_.event, node);
      }
      servers_.take_interventions();  // discarded, as they only restore the default settings
      observer_.record_outputs(result_.event);
    }
  }

  const ReplayOptions& options_;
  const scenario::Scenario& scenario_;
  const sim::System& system_;
  ModelExecutor model_;
  ClockPlan clock_plan_;  // what each server's clock shows in each activation
  ServerGroup servers_;
  Comparator comparator_{model_, servers_};
  BusLinks links_{model_, servers_};
  GossipSelector gossip_{model_, servers_, links_};
  BusProxy bus_{model_, servers_, links_, gossip_};  // carries cluster bus packets
  DataProxy data_{model_, servers_};  // carries replication, MIGRATE and atomic migration
  SyncProxy syncs_{model_, servers_, data_};
  ClientProxy clients_{model_, servers_, comparator_};
  std::map<ActorId, TimerDriver> drivers_;
  ReplayObserver observer_{model_, servers_, bus_};
  ReplayResult result_;
};

}  // namespace

ReplayResult replay_on_servers(const scenario::Scenario& scenario, const sim::System& system,
                               std::span<const sim::Action> actions,
                               const cluster::ServerBinary& binary, const ReplayOptions& options) {
  // A migrating replica picks an orphaned master in the order of its hash table, so another seed
  // can give the master that the run needs. SOURCE: Redis 7.0.15, clusterHandleSlaveMigration.
  constexpr std::uint64_t kMaxSeeds = 16;
  for (ReplayOptions attempt = options;; ++attempt.seed) {
    Replayer replayer(scenario, system, binary, attempt);
    ReplayResult result = replayer.run(actions);
    const bool ended_in_migration = result.event >= 1 && result.event <= actions.size() &&
                                    replayer.is_replica_migration(actions[result.event - 1]);
    if (result.status != ReplayStatus::diverged || !ended_in_migration) return result;
    if (attempt.seed - options.seed + 1 == kMaxSeeds) return result;
  }
}

}  // namespace slotlab::replay
