// The sample_*() functions run between steps; check_end_state() reports the worst violation.
//   rate      to set a violation's severity, and its excuse if Redis documents such a loss
//   register  the reads and writes of one key, from which its valid values follow
//   members   a snapshot of the nodes that belong to the cluster
//   covered   a check has reached a verdict; a pass requires that of each check in some run
#include "tools/analysis/fuzz/server/property_checks.h"

#include <fmt/format.h>

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"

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

// The violation with the greatest rank is reported. At equal severity, a leftover state such as an
// open slot ranks below the others, unless a tool has left the slot open and reported success.
std::pair<sim::Severity, bool> rank_violation(const Violation& violation) {
  const std::string& found_by = violation.row();  // a property; it may be reported as another
  const bool is_leftover_state = found_by == properties::kNoOpenSlots ||
                                 found_by == properties::kReplicasHaveMaster ||
                                 found_by == properties::kSlotsMoved;
  return {violation.severity,
          !is_leftover_state || violation.kind == Violation::Kind::left_open_by_tool};
}

}  // namespace

PropertyChecks::PropertyChecks(RunContext& context, const ActorGroup& actors)
    : context_(context),
      monitor_(context.monitor),
      actors_(actors),
      roles_(*context.compiled.roles) {
  monitor_.set_participants(*this);
  for (const std::string& key : scenario::list_client_keys(context.scenario)) {
    monitor_.values().registers.try_emplace(key);
  }
  rate_wrong_reads();  // there are none yet, but this initializes valid_values_
}

// Returns the slots for which a member has ever listed an owner, or all slots if the cluster is
// down for lack of the others.
cluster::SlotRanges PropertyChecks::list_assigned_slots(const ClusterSnapshot& members) const {
  protocol::SlotRanges never_owned = protocol::kEverySlot;
  for (const Timeline::Node& node : context_.timeline.nodes()) {
    if (!cluster::is_member(node.name, members)) continue;
    never_owned = intersect_ranges(never_owned, node.never_owned);
  }
  const protocol::SlotRanges owned = subtract_ranges(protocol::kEverySlot, never_owned);
  const auto is_ok = [](const NodeSnapshot& node) { return node.view && node.view->state_ok; };
  const bool is_cluster_down = context_.scenario.servers.require_full_coverage && !owned.empty() &&
                               std::ranges::none_of(members.nodes, is_ok);
  return is_cluster_down ? protocol::kEverySlot : owned;
}

// Returns the slots that must have an owner. A master's anchor is a slot that only serves to give
// it a vote, so it is exempt once that master is permanently down.
cluster::SlotRanges PropertyChecks::list_slots(const ClusterSnapshot& members) const {
  if (roles_.slots.count() == 0) return list_assigned_slots(members);  // the scenario names none
  std::set<sim::ActorId> lost;
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::permanently_down || !context_.is_node(node.name)) continue;
    lost.insert(roles_.directory[roles_.directory.by_name(node.name)].actor);
  }
  std::vector<protocol::SlotRange> slots;
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    if (!lost.contains(roles_.anchor_owner[slot])) slots.push_back(roles_.slots.range(slot));
  }
  return slots;
}

// Tells whether the operators' work was interrupted, which may excuse a violation of `property`.
properties::LossFacts PropertyChecks::describe_task(const std::string& property) const {
  const auto holds = [&](const char* goal) {
    return monitor_.evaluate(goal, /*members=*/{}).verdict == Verdict::holds;
  };
  const bool has_aborted = holds(properties::kOperatorAborted);
  if (property != properties::kSlotsMoved)
    return {.was_interrupted = has_aborted && !holds(properties::kProcedureDone)};
  // A slot that has not moved is no damage, so even a refused command or any fault excuses it.
  const bool has_stopped = has_aborted || holds(properties::kCommandRefused);
  return {.is_unfinished = true, .was_interrupted = has_stopped || context_.last_fault};
}

bool PropertyChecks::delays_messages() const {
  const auto is_crash = [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::crash; };
  return !std::ranges::all_of(context_.active_faults(), is_crash);
}

properties::SnapshotResult PropertyChecks::evaluate(const properties::PropertyInfo& property,
                                                    const ClusterSnapshot& members) const {
  if (property.input != properties::Input::actors) {  // a goal on the nodes' views
    return properties::evaluate_reachability(property.name, members, roles_);
  }
  if (const auto violation = property.find_violation(roles_, ActorView(context_, actors_))) {
    return {Verdict::violated, *violation};
  }
  if (property.describe_approximation != nullptr && roles_.clients != sim::kNoActor) {
    const std::string approximation =
        property.describe_approximation(actors_.actor(roles_.clients));
    if (!approximation.empty()) return {.unknown = approximation};  // the check was inexact
  }
  return {Verdict::holds};
}

void PropertyChecks::sample_goals() {
  ClusterSnapshot members;
  for (const scenario::CheckSpec& check : monitor_.checks()) {
    if (check.modality != sim::Modality::sometimes) continue;
    const std::string goal = make_reachability_goal(check.name());
    if (context_.outcome.covered.contains(goal)) continue;
    const bool needs_nodes =
        properties::find_property(check.name())->input != properties::Input::actors;
    if (needs_nodes && members.nodes.empty()) members = monitor_.take_members();
    const Verdict verdict = monitor_.evaluate(check.name(), members).verdict;
    if (verdict == Verdict::holds) context_.outcome.covered.insert(goal);
    if (verdict != Verdict::inconclusive)
      context_.outcome.covered.insert(make_check_goal(check.name()));
  }
}

void PropertyChecks::sample_premises() {
  sample_goals();
  monitor_.sample_premises();
}

// Rates each violation as if the cluster recovers. If it does not, check_end_state() finds it.
void PropertyChecks::sample_invariants() {
  if (!sampled_.empty()) return;
  const ClusterSnapshot members = monitor_.take_members();
  const auto sample = [&](const std::string& property) {
    const properties::SnapshotResult result = monitor_.evaluate(property, members);
    if (result.verdict != Verdict::violated) return;
    sampled_.push_back(result.violation);
    sampled_.back().rate(properties::classify({.has_recovered = true}));
  };
  for (const scenario::CheckSpec& check : monitor_.checks()) {
    if (check.modality == sim::Modality::always) sample(check.name());
  }
  if (context_.request.samples_every_run) sample(properties::kStateOk);
}

void PropertyChecks::rate_wrong_reads() {
  if (roles_.clients == sim::kNoActor) return;
  std::map<std::string, Violation>& wrong_reads = monitor_.values().wrong_reads;
  for (const auto& [key, history] : get_clients(roles_, actors_).state().registers) {
    if (!history.has_invalid_read()) {
      valid_values_[key] = history.possible_values();  // to rate a later wrong read against
    } else if (!wrong_reads.contains(key)) {
      wrong_reads[key] = monitor_.evaluate(properties::kLinearizable, {}).violation;
      wrong_reads[key].rate(
          monitor_.history().rate_wrong_read(key, valid_values_[key], /*is_final=*/false));
    }
  }
}

// Whether a new client still gives up on one of the keys after too many redirections.
bool PropertyChecks::has_redirection_loop() const {
  for (const auto& entry : monitor_.values().registers) {
    std::optional<cluster::Exchange> last;
    cluster::RoutingClient reader(context_.loop, [&](const cluster::Exchange& each) {
      if (each.reply) last = each;
    });
    if (!reader.read({"GET", entry.first}) && last && last->redirection()) return true;
  }
  return false;
}

// Rates the two properties of clients. For any other, returns nullopt, and the monitor rates it.
std::optional<properties::Rating> PropertyChecks::rate(const std::string& property) {
  if (property == properties::kBoundedRedirects && !has_redirection_loop()) {
    return properties::classify({.has_recovered = true});
  }
  if (property != properties::kLinearizable) return std::nullopt;
  const std::map<std::string, Violation>& reads = monitor_.values().wrong_reads;
  const auto worst =
      std::ranges::max_element(reads, {}, [](const auto& entry) { return entry.second.severity; });
  if (worst == reads.end()) return properties::Rating{};  // permanent
  return properties::Rating{worst->second.severity, worst->second.excuse};
}

// Gives the clients' registers to the monitor, and returns the client for its final reads.
cluster::RoutingClient& PropertyChecks::prepare_reads() {
  if (reader_) return *reader_;
  for (const std::string& key : scenario::list_client_keys(context_.scenario)) {
    const client::Clients& clients = get_clients(roles_, actors_);
    client::Register& history = monitor_.values().registers[key];
    history = clients.state().registers.at(key);
    if (!history.is_violated()) continue;
    // A violated history cannot judge the final read. Start a new one, in which each possible final
    // value is a write without a reply, so that the read may return any of them.
    const std::set<client::RegisterValue> values = properties::list_final_values(clients, key);
    history = client::Register(*values.begin());
    for (const auto& value : values) cluster::record_write(history, value, /*reply=*/std::nullopt);
  }
  return reader_.emplace(context_.loop, [this](const auto& each) { context_.observe_reply(each); });
}

// Adds the workloads' wrong values, and the first slot that a tool left open and that still is.
void PropertyChecks::add_own_checks(const ClusterSnapshot& members, cluster::Judgement& result) {
  for (cluster::Workload& workload : context_.workloads) {
    cluster::ValueCheck values = workload.check_values();
    if (values.unreadable_keys > 0)
      result.unchecked.emplace(properties::kWorkloadValues, "no node serves a key");
    for (Violation& anomaly : values.anomalies) {
      if (anomaly.kind == Violation::Kind::lost_element) {
        const std::string& element = anomaly.values[0];
        anomaly.rate(monitor_.history().rate_loss(anomaly.key, element, /*is_final=*/true));
      }
      result.violations.push_back(anomaly);
    }
  }
  for (const RunContext::LeftOpenSlot& open : context_.left_open) {
    const auto node = std::ranges::find(members.nodes, open.node, &NodeSnapshot::name);
    if (node == members.nodes.end()) continue;
    properties::SnapshotResult found = properties::evaluate_property(
        properties::kNoOpenSlots, ClusterSnapshot{{*node}}, {{open.slot, open.slot}});
    if (found.verdict != Verdict::violated) continue;
    found.violation.kind = Violation::Kind::left_open_by_tool;
    found.violation.values = {open.tool, open.last_output};
    result.violations.push_back(found.violation);
    return;
  }
}

void PropertyChecks::record_coverage(const cluster::FinalJudgement& result) {
  std::vector<std::string> completed = properties::list_default_checks(properties::kServerFuzz);
  completed.emplace_back(properties::kWorkloadValues);
  for (const scenario::CheckSpec& check : monitor_.checks()) {  // sample_goals() covers `sometimes`
    if (check.modality != sim::Modality::sometimes) completed.push_back(check.name());
  }
  const bool has_damage = std::ranges::any_of(result.violations, [](const Violation& each) {
    return each.severity > sim::Severity::transient;
  });
  for (const auto& [check, reason, is_slot_unserved] : result.unchecked) {
    // If lasting damage explains why a key cannot be read, the check still counts as covered.
    const bool is_explained = has_damage && is_slot_unserved;
    if (!is_explained) std::erase(completed, check);
  }
  for (const std::string& name : completed) context_.outcome.covered.insert(make_check_goal(name));
}

void PropertyChecks::record_unchecked(const cluster::FinalJudgement& result) {
  RunOutcome& outcome = context_.outcome;
  if (monitor_.is_checked(properties::kNoLostWrites)) {
    for (const auto& [key, command] : context_.direct_writes.unknown_values()) {
      outcome.unchecked.insert(fmt::format("no-lost-writes: the value of {} after {}",
                                           printable(key), printable(command)));
    }
  }
  for (const auto& [check, reason, is_slot_unserved] : result.unchecked) {
    outcome.unchecked.insert(check + ": " + reason);
    // Only a check "P leads to Q" is not in the registry. Without its verdict, a run is incomplete.
    const bool is_leads_to = properties::find_property(check) == nullptr;
    if (is_leads_to) outcome.has_final_state = false;
  }
  if (list_slots(result.members).empty())
    outcome.unchecked.insert("the owners of slots: none was assigned");
  for (const std::string& node : result.foreign_nodes) {
    outcome.unchecked.insert(node + ", which belongs to another cluster");
  }
}

void PropertyChecks::report_worst(const cluster::FinalJudgement& result) {
  std::vector<Violation> violations = sampled_;
  violations.insert(violations.end(), result.violations.begin(), result.violations.end());
  if (violations.empty()) return;
  RunViolation worst{*std::ranges::max_element(violations, {}, rank_violation)};
  std::set<std::string> damaged_keys;  // with `other_checks`, for the comparison with an old binary
  for (const Violation& other : violations) {
    if (other.severity == sim::Severity::permanent && !other.key.empty())
      damaged_keys.insert(other.key);
    if (other.severity != worst.severity || other.property == worst.property) continue;
    if (std::ranges::count(worst.other_checks, other.property) == 0)
      worst.other_checks.push_back(other.property);
  }
  for (const auto& entry : monitor_.values().registers) {
    const bool may_exist = cluster::has_copy(entry.first, result.members).value_or(true);
    if (!may_exist) damaged_keys.insert(entry.first);
  }
  worst.damaged_keys.assign(damaged_keys.begin(), damaged_keys.end());
  context_.report(std::move(worst));
}

void PropertyChecks::check_end_state() {
  const auto advance = [&](sim::Duration time) {
    context_.advance(time);
    return !context_.must_stop();
  };
  const cluster::Quiescence state =
      monitor_.await_quiescence({.advance = advance,
                                 .is_healthy = [&] { return monitor_.is_healthy(); },
                                 .is_provisional = context_.request.is_provisional});
  if (context_.must_stop()) return;
  // A cluster that keeps changing can fail a check, but cannot pass one.
  const bool would_pass_too_early = state == cluster::Quiescence::changing && monitor_.is_healthy();
  if (state == cluster::Quiescence::unknown || would_pass_too_early) {
    context_.outcome.unchecked.insert("the final state: the cluster did not become quiescent");
    return;
  }
  context_.outcome.has_final_state = true;
  sample_goals();
  // Let the final reads use every member: a node with a new ID may be the only one with the keys.
  if (!context_.loop.foreign_nodes.empty()) {
    for (const NodeSnapshot& node : monitor_.take_members().nodes)
      context_.loop.foreign_nodes.erase(node.name);
  }
  cluster::FinalJudgement result = monitor_.finish();
  std::erase_if(result.violations, [&](const Violation& each) {
    return each.row() == properties::kNoLostWrites &&
           context_.direct_writes.may_have_expired(each.key);
  });
  if (monitor_.is_checked(properties::kNoLostWrites)) result.merge(context_.direct_writes.finish());
  record_coverage(result);
  record_unchecked(result);
  report_worst(result);
  // Wrong CLUSTER SLOTS replies and failure flags are reported too, so that the worst hides none.
  for (const Violation& defect : result.defects) context_.report({defect});
}

}  // namespace slotlab::fuzz::server
