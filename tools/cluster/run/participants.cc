// To rate a violation is to set its severity, and its excuse if Redis documents such a loss. A
// key's register has its reads and writes, from which its valid values follow.
#include "tools/cluster/run/participants.h"

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/own_writes.h"
#include "tools/cluster/run/remaining_work.h"

namespace slotlab::run {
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

}  // namespace

Participants::Participants(RunContext& context, const ActorGroup& actors)
    : context_(context),
      history_(context.monitor.history()),
      actors_(actors),
      roles_(*context.compiled.roles) {
  for (const std::string& key : scenario::list_client_keys(context.scenario)) {
    history_.values.edit_register(key);  // Only a key with a register is checked.
  }
}

// A master's anchor is a slot that only gives it a vote. It needs no owner once the master is lost.
bool Participants::is_anchor_of_lost_master(protocol::SlotClass slot,
                                            const ClusterSnapshot& members) const {
  return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    return node.status == sim::Status::permanently_down && context_.is_node(node.name) &&
           roles_.directory[roles_.directory.by_name(node.name)].actor == roles_.anchor_owner[slot];
  });
}

// Returns the slots that must have an owner: those that the scenario names or the run has assigned.
cluster::SlotRanges Participants::list_slots(const ClusterSnapshot& members) const {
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
std::optional<Violation> Participants::find_actor_violation(std::string_view property) const {
  return properties::find_property(property)->find_violation(roles_, ActorView(context_, actors_));
}

// Evaluates a property of the operators and clients, or a reachability goal, which asks whether the
// nodes ever get into some state.
properties::SnapshotResult Participants::evaluate(const properties::PropertyInfo& property,
                                                  const ClusterSnapshot& members) const {
  if (property.input != properties::Input::actors)
    return properties::evaluate_reachability(property.name, members, roles_);
  const auto is_unchecked = [&](const auto& key) { return history_.values.is_unchecked(key); };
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

cluster::RunTask Participants::describe_task(const ClusterSnapshot& members,
                                             const std::vector<scenario::CheckSpec>& checks) const {
  // Any lasting fault but a crash can hold up gossip.
  const auto is_crash = [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::crash; };
  cluster::RunTask task{
      .slots = list_slots(members),
      .delays_messages = !std::ranges::all_of(context_.active_faults(), is_crash)};
  for (const properties::PropertyInfo* property : list_task_properties(history_, checks))
    task.verdicts[std::string(property->name)] = evaluate(*property, members);
  return task;
}

void Participants::record_wrong_reads() {
  if (roles_.clients == sim::kNoActor) return;
  for (const properties::WrongReply& reply :
       list_wrong_replies(roles_, ActorView(context_, actors_),
                          properties::list_own_writes(roles_, ActorView(context_, actors_)))) {
    if (!history_.values.is_unchecked(reply.violation.key)) history_.record_wrong_reply(reply);
  }
}

// Whether a new client still gives up on one of the keys after too many redirections.
bool Participants::has_redirection_loop() const {
  for (const cluster::KnownKey key : history_.values.list_keys()) {
    std::optional<cluster::Exchange> last;
    cluster::RoutingClient reader(context_.loop, [&](const cluster::Exchange& each) {
      if (each.reply) last = each;
    });
    const protocol::Args get = {"GET", history_.values.keys.name(key)};
    if (!reader.read(get) && last && last->redirection()) return true;
  }
  return false;
}

// The final values are compared with the registers of the history, so it gets those of the clients.
void Participants::record_client_writes() {
  for (const std::string& key : scenario::list_client_keys(context_.scenario)) {
    const client::Clients& clients = get_clients(roles_, actors_);
    client::Register& copy = history_.values.edit_register(key) = clients.state().registers.at(key);
    auto own = properties::list_own_writes(roles_, ActorView(context_, actors_))[key].values;
    if (!copy.is_violated() && own.empty()) continue;  // Otherwise it would reject a correct value.
    own.merge(properties::list_final_values(clients, key));
    copy = client::Register::make_ambiguous(own);
  }
}

cluster::Evidence Participants::read_end_state(cluster::Evidence end) {
  // Clients avoid the nodes that have been outside the cluster at some time. One that is a member
  // now may have the only copy of a key, so the final reads must be able to use it.
  for (const NodeSnapshot& node : end.members.nodes) context_.loop.foreign_nodes.erase(node.name);
  cluster::Procedure& procedure = end.task.procedure;
  const cluster::SlotRanges interrupted_slots = procedure.interrupted_slots;
  procedure = cluster::describe_procedure(roles_, ActorView(context_, actors_));
  procedure.interrupted_slots = interrupted_slots;
  // Too many redirections are a lasting violation only if they have not ended.
  auto* const redirects = find_or_null(end.task.verdicts, properties::kBoundedRedirects);
  if (redirects && cluster::is_violated(*redirects) && !has_redirection_loop())
    redirects->violation.set_rating(properties::classify({.has_recovered = true}));
  for (const std::string& node : context_.list_members_with_untracked_keys()) {
    end.task.unchecked.emplace(properties::kNoLostWrites,
                               "the keys that " + node + " stored before it joined the cluster");
  }
  procedure.has_remaining_work = cluster::is_violated(
      evaluate(*properties::find_property(properties::kSlotsMoved), end.members));
  procedure.has_remaining_work |= !context_.member_requests.find_unmet(context_).empty();
  for (std::size_t i = 0; i < roles_.operators.size(); ++i) {
    const auto& op = dynamic_cast<const oper::Operator&>(actors_.actor(roles_.operators[i]));
    procedure.has_remaining_work |=
        has_remaining_work(context_, context_.scenario.operators[i], op, end.members);
  }
  record_client_writes();
  cluster::RoutingClient reader(context_.loop,
                                [this](const auto& each) { context_.observe_reply(each); });
  using enum cluster::FinalReads;
  return context_.monitor.read_keys(std::move(end), reader,
                                    context_.request.ordinary ? batched : single);
}

}  // namespace slotlab::run
