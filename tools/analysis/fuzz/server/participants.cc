// To rate a violation is to set its severity, and its excuse if Redis documents such a loss. A
// key's register has its reads and writes, from which its valid values follow.
#include "tools/analysis/fuzz/server/participants.h"

#include "models/client/client.h"
#include "models/properties/clients.h"

namespace slotlab::fuzz::server {
namespace {

using properties::ClusterSnapshot;
using properties::NodeSnapshot;
using properties::Violation;
using sim::Verdict;

// Presents the operators and clients of a run as a state of the model, for its properties.
class ActorView final : public sim::SystemView {
 public:
  ActorView(const RunContext& context, const ActorGroup& actors)
      : system_(*context.compiled.system), actors_(actors) {
    for (const cluster::Endpoint& node : context.cluster.endpoints()) {
      environment_.status.push_back(context.cluster.status(node.name));
    }
    environment_.status.resize(system_.spec().actors.size(), sim::Status::up);  // the non-nodes
    for (const std::string& from : system_.spec().names) {
      for (const std::string& to : system_.spec().names) {
        environment_.link_status.push_back(context.is_partitioned(from, to)
                                               ? sim::LinkStatus::partitioned
                                               : sim::LinkStatus::open);
      }
    }
  }

  const sim::Actor& actor(sim::ActorId id) const override { return actors_.actor(id); }
  const sim::Environment& environment() const override { return environment_; }
  const sim::System& system() const override { return system_; }

 private:
  const sim::System& system_;
  const ActorGroup& actors_;
  sim::Environment environment_;
};

const client::Clients& get_clients(const properties::ActorRoles& roles, const ActorGroup& actors) {
  return dynamic_cast<const client::Clients&>(actors.actor(roles.clients));
}

// Returns a register that accepts any of `values`, as it does after writes without a reply.
client::Register make_register_accepting(const std::set<client::RegisterValue>& values) {
  client::Register result(*values.begin());
  for (const auto& value : values) cluster::record_write(result, value, /*reply=*/std::nullopt);
  return result;
}

// Each write of a workload adds an element to a key. A crash or failover may excuse its loss.
void check_workload(cluster::Workload& workload, cluster::Monitor& monitor,
                    const ClusterSnapshot& members, cluster::Judgement& result) {
  cluster::ValueCheck values = workload.check_values();
  for (const std::string& key : values.unreadable_keys) {
    if (monitor.values().is_unchecked(key)) {
      values.anomalies.push_back({.key = key});
    } else {
      result.merge(monitor.values().judge_failed_read(properties::kWorkloadValues, key, members,
                                                      /*is_final=*/true));
    }
  }
  for (Violation& anomaly : values.anomalies) {
    if (monitor.values().is_unchecked(anomaly.key)) {
      result.unchecked.emplace(properties::kWorkloadValues, "the script may have changed a key");
      continue;
    }
    if (anomaly.kind == Violation::Kind::lost_element) {
      const std::string& element = anomaly.values[0];
      const bool down_nodes_stay_down = true;  // The run is over.
      anomaly.set_rating(monitor.history().rate_loss(anomaly.key, element, down_nodes_stay_down));
    }
    result.violations.push_back(anomaly);
  }
}

// `slots` were open when a tool reported success. Returns a violation for the first that still is.
std::optional<Violation> find_slot_left_open(const std::vector<LeftOpenSlot>& slots,
                                             const ClusterSnapshot& members) {
  for (const LeftOpenSlot& open : slots) {
    const NodeSnapshot* node = find_by(members.nodes, &NodeSnapshot::name, open.node);
    if (node == nullptr) continue;
    properties::SnapshotResult found = properties::evaluate_property(
        properties::kNoOpenSlots, ClusterSnapshot{{*node}}, {{open.slot, open.slot}});
    if (found.verdict != Verdict::violated) continue;
    found.violation.kind = Violation::Kind::left_open_by_tool;
    found.violation.values = {open.tool, open.last_output};
    return found.violation;
  }
  return std::nullopt;
}

}  // namespace

RunParticipants::RunParticipants(RunContext& context, const ActorGroup& actors)
    : context_(context),
      monitor_(context.monitor),
      actors_(actors),
      roles_(*context.compiled.roles) {
  monitor_.set_participants(*this);
  for (const std::string& key : scenario::list_client_keys(context.scenario)) {
    monitor_.values().registers.try_emplace(key);  // The monitor watches each key with a register.
  }
  if (roles_.clients != sim::kNoActor) remember_valid_values();
}

// A master's anchor is a slot that only gives it a vote. It needs no owner once the master is lost.
bool RunParticipants::is_anchor_of_lost_master(protocol::SlotClass slot,
                                               const ClusterSnapshot& members) const {
  return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    return node.status == sim::Status::permanently_down && context_.is_node(node.name) &&
           roles_.directory[roles_.directory.by_name(node.name)].actor == roles_.anchor_owner[slot];
  });
}

// Returns the slots that must have an owner: those that the scenario names or the run has assigned.
cluster::SlotRanges RunParticipants::list_slots(const ClusterSnapshot& members) const {
  const protocol::SlotRanges assigned = context_.list_assigned_slots(members);
  // If a run creates the cluster but assigns only some slots, cluster-require-full-coverage keeps
  // it down. All slots are then required, so that the missing ones are reported as the cause.
  const bool has_created_cluster = roles_.slots.count() == 0 && !assigned.empty();
  const auto is_ok = [](const NodeSnapshot& node) { return node.view && node.view->state_ok; };
  const bool is_cluster_down =
      context_.scenario.servers.require_full_coverage && std::ranges::none_of(members.nodes, is_ok);
  if (has_created_cluster && is_cluster_down) return protocol::kEverySlot;

  // A slot class is a slot or a range that the scenario names.
  protocol::SlotRanges named, required;
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    named.push_back(roles_.slots.range(slot));
    if (!is_anchor_of_lost_master(slot, members)) required.push_back(named.back());
  }
  append_range(required, subtract_ranges(assigned, named));
  return required;
}

// Evaluates a property of the operators and clients, and returns nullopt if it is true.
std::optional<Violation> RunParticipants::find_actor_violation(std::string_view property) const {
  return properties::find_property(property)->find_violation(roles_, ActorView(context_, actors_));
}

// An operator aborts the migration of slot 7, which stays open. The monitor excuses such unfinished
// work if the operator was interrupted. A slot that has not moved is unfinished work too.
properties::LossFacts RunParticipants::describe_task(const std::string& property) const {
  const bool has_aborted = holds(properties::kOperatorAborted);
  if (property == properties::kSlotsMoved) {
    // A slot that has not moved is no damage, so even a refused command or any fault excuses it.
    const bool has_stopped = has_aborted || holds(properties::kCommandRefused);
    return {.is_unfinished = true, .was_interrupted = has_stopped || context_.last_fault()};
  }
  // After an abort, the operator's recovery steps may still have finished the procedure.
  return {.was_interrupted = has_aborted && !holds(properties::kProcedureDone)};
}

// Any lasting fault but a crash can hold up gossip, so the monitor cannot judge failure flags.
bool RunParticipants::delays_messages() const {
  const auto is_crash = [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::crash; };
  return !std::ranges::all_of(context_.active_faults(), is_crash);
}

// The monitor delegates two kinds of property: those of the operators and clients, and the
// reachability goals, which ask whether the nodes ever get into some state.
properties::SnapshotResult RunParticipants::evaluate(const properties::PropertyInfo& property,
                                                     const ClusterSnapshot& members) const {
  if (property.input != properties::Input::actors)
    return properties::evaluate_reachability(property.name, members, roles_);
  const auto is_unchecked = [&](const auto& key) { return monitor_.values().is_unchecked(key); };
  if (property.name == std::string_view(properties::kLinearizable) && context_.scenario.script &&
      std::ranges::any_of(scenario::list_client_keys(context_.scenario), is_unchecked))
    return {.unknown = "the script may have changed a key of the clients"};
  if (const auto violation = find_actor_violation(property.name))
    return {Verdict::violated, *violation};
  // The check of linearizability can miss a violation if, say, several clients write equal values.
  if (property.describe_approximation != nullptr && roles_.clients != sim::kNoActor) {
    const std::string why_inexact = property.describe_approximation(actors_.actor(roles_.clients));
    if (!why_inexact.empty()) return {.unknown = why_inexact};
  }
  return {Verdict::holds};
}

void RunParticipants::remember_valid_values() {
  for (const auto& [key, key_register] : get_clients(roles_, actors_).state().registers) {
    if (!key_register.has_invalid_read()) valid_values_[key] = key_register.possible_values();
  }
}

// A client writes 2 to a key, and later reads the old value 1. The monitor knows whether a crash or
// failover excuses that, but needs to know which values the read should have returned.
void RunParticipants::rate_wrong_reads() {
  if (roles_.clients == sim::kNoActor) return;
  std::map<std::string, Violation>& wrong_reads = monitor_.values().wrong_reads;
  for (const auto& [key, key_register] : get_clients(roles_, actors_).state().registers) {
    if (!key_register.has_invalid_read() || wrong_reads.contains(key)) continue;
    // The clients can describe only the first wrong reply of the run. If several keys have wrong
    // reads, they therefore share that description, but each gets its own severity.
    wrong_reads[key] = find_actor_violation(properties::kLinearizable).value_or(Violation{});
    const bool down_nodes_stay_down = false;  // They may still restart.
    wrong_reads[key].set_rating(
        monitor_.history().rate_wrong_read(key, valid_values_[key], down_nodes_stay_down));
  }
  remember_valid_values();
}

// Whether a new client still gives up on one of the keys after too many redirections.
bool RunParticipants::has_redirection_loop() const {
  for (const auto& entry : monitor_.values().registers) {
    std::optional<cluster::Exchange> last;
    cluster::RoutingClient reader(context_.loop, [&](const cluster::Exchange& each) {
      if (each.reply) last = each;
    });
    if (!reader.read({"GET", entry.first}) && last && last->redirection()) return true;
  }
  return false;
}

// A redirection loop that has ended is transient, and a violation of linearizability is as severe
// as the worst wrong read.
std::optional<properties::Rating> RunParticipants::rate(const std::string& property) {
  if (property == properties::kBoundedRedirects && !has_redirection_loop()) {
    return properties::classify({.has_recovered = true});
  }
  if (property != properties::kLinearizable) return std::nullopt;
  const std::map<std::string, Violation>& reads = monitor_.values().wrong_reads;
  const auto worst =
      std::ranges::max_element(reads, {}, [](const auto& entry) { return entry.second.severity; });
  // If no read was wrong, nothing can excuse the violation.
  if (worst == reads.end()) return properties::Rating{sim::Severity::permanent};
  return properties::Rating{worst->second.severity, worst->second.excuse};
}

// The monitor compares each final value with a register, so it gets those of the clients first.
cluster::RoutingClient& RunParticipants::prepare_reads() {
  if (reader_) return *reader_;
  for (const std::string& key : scenario::list_client_keys(context_.scenario)) {
    const client::Clients& clients = get_clients(roles_, actors_);
    client::Register& copy = monitor_.values().registers[key] = clients.state().registers.at(key);
    if (copy.is_violated())  // It would reject even a correct final value.
      copy = make_register_accepting(properties::list_final_values(clients, key));
  }
  return reader_.emplace(context_.loop, [this](const auto& each) { context_.observe_reply(each); });
}

void RunParticipants::add_own_checks(const ClusterSnapshot& members, cluster::Judgement& result) {
  for (cluster::Workload& workload : context_.workloads)
    check_workload(workload, monitor_, members, result);
  result.add(find_slot_left_open(context_.open_slots.left_by_tools, members));
}

}  // namespace slotlab::fuzz::server
