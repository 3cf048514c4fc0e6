#include "tools/analysis/fuzz/server/property_checks.h"

#include <fmt/format.h>

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "tools/analysis/fuzz/server/mechanisms.h"

namespace slotlab::fuzz::server {
namespace {

using properties::ClusterSnapshot;
using properties::NodeSnapshot;
using properties::Violation;
using sim::Verdict;

bool is_about_actors(const std::string& property) {
  return properties::find_property(property)->input == properties::Input::actors;
}

class ActorView final : public sim::SystemView {
 public:
  ActorView(const RunContext& context, const ActorGroup& actors)
      : system_(*context.compiled.system), actors_(actors) {
    for (const cluster::Endpoint& node : context.cluster.endpoints()) {
      environment_.status.push_back(context.cluster.status(node.name));
    }
    environment_.status.resize(system_.spec().actors.size(), sim::Status::up);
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

// Returns the scenario's slots, without the anchor slots of permanently down nodes.
// If it has none, returns those for which a member has listed an owner in the run.
std::vector<protocol::SlotRange> list_checked_slots(const RunContext& context,
                                                    const ClusterSnapshot& snapshot) {
  const properties::ActorRoles& roles = *context.compiled.roles;
  if (roles.slots.count() == 0) {
    SlotRanges never_owned = kEverySlot;
    for (const Timeline::Node& node : context.timeline.nodes()) {
      if (std::ranges::count(snapshot.nodes, node.name, &NodeSnapshot::name) == 0) continue;
      never_owned = intersect_ranges(never_owned, node.never_owned);
    }
    return cluster::subtract_ranges(kEverySlot, never_owned);
  }
  std::set<sim::ActorId> lost;
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (node.status != sim::Status::permanently_down || !context.is_node(node.name)) continue;
    lost.insert(roles.directory[roles.directory.by_name(node.name)].actor);
  }
  std::vector<protocol::SlotRange> slots;
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    if (!lost.contains(roles.anchor_owner[slot])) slots.push_back(roles.slots.range(slot));
  }
  return slots;
}

const client::Clients& get_clients(const properties::ActorRoles& roles, const ActorGroup& actors) {
  return dynamic_cast<const client::Clients&>(actors.actor(roles.clients));
}

// Returns the history of every initial key and every key of the clients.
std::map<std::string, client::Register> collect_registers(const properties::ActorRoles& roles,
                                                          const ActorGroup& actors) {
  if (roles.clients != sim::kNoActor) return get_clients(roles, actors).state().registers;
  std::map<std::string, client::Register> registers;
  for (const auto& [slot, key] : roles.initial_keys) {
    registers.emplace(key, client::Register(client::kInitialValue));
  }
  return registers;
}

}  // namespace

PropertyChecks::PropertyChecks(RunContext& context, const ActorGroup& actors)
    : context_(context), actors_(actors), roles_(*context.compiled.roles) {
  std::set<protocol::Slot> slots;
  for (const auto& [key, history] : collect_registers(roles_, actors)) {
    slots.insert(protocol::key_slot(key));
  }
  key_slots_.assign(slots.begin(), slots.end());
  rate_wrong_reads();
}

ClusterSnapshot PropertyChecks::take_snapshot(bool is_final) const {
  ClusterSnapshot snapshot = context_.monitor.take_snapshot(key_slots_);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (is_final && node.status == sim::Status::down) node.status = sim::Status::permanently_down;
  }
  return context_.monitor.select_members(std::move(snapshot));
}

PropertyChecks::Result PropertyChecks::evaluate_on_actors(const std::string& property) const {
  const ActorView view(context_, actors_);
  const properties::PropertyInfo& info = *properties::find_property(property);
  if (const auto violation = info.find_violation(roles_, view))
    return {Verdict::violated, *violation};
  if (info.describe_approximation != nullptr && roles_.clients != sim::kNoActor) {
    const std::string approximation = info.describe_approximation(actors_.actor(roles_.clients));
    if (!approximation.empty()) return {.unknown = approximation};
  }
  return {Verdict::holds};
}

PropertyChecks::Result PropertyChecks::evaluate(const std::string& property,
                                                const ClusterSnapshot& snapshot) const {
  if (is_about_actors(property)) return evaluate_on_actors(property);
  const properties::PropertyInfo& info = *properties::find_property(property);
  if (info.modality == sim::Modality::sometimes && (info.backends & properties::kServerFuzz) != 0) {
    return properties::evaluate_reachability(property, snapshot, roles_);
  }
  return context_.monitor.evaluate(property, snapshot, list_checked_slots(context_, snapshot));
}

PropertyChecks::Result PropertyChecks::evaluate(const scenario::CheckSpec& check,
                                                const ClusterSnapshot& snapshot) const {
  if (check.modality == sim::Modality::sometimes) return {Verdict::holds};  // no run violates it
  if (check.modality != sim::Modality::leads_to) return evaluate(check.property.value, snapshot);
  const Result consequent = evaluate(check.then, snapshot);
  if (consequent.verdict != Verdict::violated) return consequent;
  if (awaited_.contains(check.name()) ||
      evaluate(check.property.value, snapshot).verdict == Verdict::holds) {
    return consequent;
  }
  // Only steps and faults change the actors, so their premises are never missed.
  if (is_about_actors(check.property.value)) return {Verdict::holds};
  return {.unknown = "the premise may have held between two steps"};
}

void PropertyChecks::sample_goals() {
  std::optional<ClusterSnapshot> members;
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    const std::string goal = make_reachability_goal(check.name());
    if (check.modality != sim::Modality::sometimes || context_.outcome.covered.contains(goal)) {
      continue;
    }
    const bool needs_nodes = !is_about_actors(check.name());
    if (needs_nodes && !members) members = take_snapshot(/*is_final=*/false);
    const Result result =
        needs_nodes ? evaluate(check.name(), *members) : evaluate_on_actors(check.name());
    if (result.verdict == Verdict::holds) context_.outcome.covered.insert(goal);
    if (result.verdict != Verdict::inconclusive) {
      context_.outcome.covered.insert(make_check_goal(check.name()));
    }
  }
}

void PropertyChecks::sample_premises() {
  sample_goals();
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    // A finished procedure stays finished, so the final state suffices.
    if (check.modality != sim::Modality::leads_to ||
        check.property.value == properties::kProcedureDone)
      continue;
    const ClusterSnapshot members = take_snapshot(/*is_final=*/false);
    if (evaluate(check.property.value, members).verdict == Verdict::holds)
      awaited_.insert(check.name());
    if (evaluate(check.then, members).verdict == Verdict::holds) awaited_.erase(check.name());
  }
}

void PropertyChecks::add(const std::string& check, Violation violation,
                         const properties::Rating& rating) {
  violation.report_as(check);
  violation.rate(rating);
  violations_.push_back({std::move(violation)});
}

// The final state shows whether a violation lasts.
void PropertyChecks::sample_invariants() {
  if (!violations_.empty()) return;
  const ClusterSnapshot members = take_snapshot(/*is_final=*/false);
  const auto sample = [&](const std::string& property) {
    const Result result = evaluate(property, members);
    if (result.verdict != Verdict::violated) return;
    add(property, result.violation, properties::classify({.has_recovered = true}));
  };
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    if (check.modality == sim::Modality::always) sample(check.name());
  }
  if (context_.request.samples_every_run) sample(properties::kStateOk);
}

void PropertyChecks::rate_wrong_reads() {
  if (roles_.clients == sim::kNoActor) return;
  for (const auto& [key, history] : collect_registers(roles_, actors_)) {
    if (!history.has_invalid_read()) {
      valid_values_[key] = history.possible_values();
    } else if (!wrong_reads_.contains(key)) {
      wrong_reads_[key] =
          context_.monitor.history().rate_wrong_read(key, valid_values_[key], /*is_final=*/false);
    }
  }
}

// Whether a new client still gives up on one of the keys after too many redirections.
bool PropertyChecks::has_redirection_loop() const {
  for (const auto& entry : collect_registers(roles_, actors_)) {
    std::optional<cluster::Exchange> last;
    cluster::RoutingClient reader(context_.loop, [&](const cluster::Exchange& each) {
      if (each.reply) last = each;
    });
    if (!reader.read({"GET", entry.first}) && last && last->redirection()) return true;
  }
  return false;
}

properties::Rating PropertyChecks::rate(const std::string& property,
                                        const ClusterSnapshot& members) const {
  if (property == properties::kBoundedRedirects && !has_redirection_loop()) {
    return properties::classify({.has_recovered = true});
  }
  if (property == properties::kLinearizable) {
    const auto worst = std::ranges::max_element(
        wrong_reads_, {}, [](const auto& entry) { return entry.second.severity; });
    return worst == wrong_reads_.end() ? properties::Rating{} : worst->second;
  }
  const bool was_interrupted =
      evaluate_on_actors(properties::kOperatorAborted).verdict == Verdict::holds;
  return context_.monitor.rate(property, members, list_checked_slots(context_, members),
                               {.was_interrupted = was_interrupted});
}

// A documented loss of keys does not heal, so it need not be waited for.
bool PropertyChecks::is_healthy() {
  const ClusterSnapshot members = take_snapshot(/*is_final=*/true);
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    if (evaluate(check, members).verdict != Verdict::violated) continue;
    if (check.name() != properties::kNoKeyLoss || rate(check.name(), members).excuse.empty())
      return false;
  }
  const auto is_permanent = [](const Violation& each) {
    return each.severity == sim::Severity::permanent;
  };
  return std::ranges::none_of(check_topology(members), is_permanent) &&
         context_.monitor.check_state(members, list_checked_slots(context_, members))
             .violations.empty();
}

// Reads a key at the end of the run. `history` applies unless the key was written directly.
PropertyChecks::Result PropertyChecks::read_value(const std::string& key,
                                                  const client::Register& history,
                                                  cluster::RoutingClient& reader,
                                                  properties::Rating& rating) {
  cluster::History& run_history = context_.monitor.history();
  const DirectWrites::Contents& written = context_.direct_writes.contents();
  std::set<client::RegisterValue> valid = history.possible_values();
  if (history.is_violated())
    valid = properties::list_final_values(get_clients(roles_, actors_), key);
  if (written.contains(key)) valid = written.at(key);
  if (written.contains(key) && valid.empty()) return {Verdict::holds};
  const bool accepts_any_value = written.contains(key) && valid.contains(cluster::kKeyExists);
  if (accepts_any_value) {
    const auto count = reader.read_even_if_down({"EXISTS", key});
    if (count && count->number == 1) return {Verdict::holds};
  }
  const auto reply = reader.read_even_if_down({"GET", key});
  if (!reply) {
    // The loss of its owner must not hide that the key was already gone.
    rating = run_history.rate_loss(key, cluster::kKeyExists, /*is_final=*/true);
    if (valid.contains(std::nullopt) || !rating.excuse.empty() ||
        cluster::has_copy(key, take_snapshot(/*is_final=*/true)) != false) {
      return {.unknown = "no node serves a key"};
    }
    return {
        Verdict::violated,
        {.property = properties::kNoLostWrites, .kind = Violation::Kind::unlisted_key, .key = key}};
  }
  client::RegisterValue value;
  if (reply->type != protocol::Reply::Type::nil) value = reply->text;
  if (valid.contains(value)) return {Verdict::holds};
  rating = run_history.rate_wrong_read(key, valid, /*is_final=*/true);
  return {Verdict::violated,
          {.property = properties::kNoLostWrites,
           .kind = Violation::Kind::wrong_value,
           .key = key,
           .values = {accepts_any_value ? "a value" : client::format_value(valid),
                      client::format_value(value)}}};
}

// Returns the first permanent violation, or else the last one.
PropertyChecks::Result PropertyChecks::read_client_values(properties::Rating& rating) {
  cluster::RoutingClient reader(context_.loop, [&](const cluster::Exchange& exchange) {
    context_.monitor.history().record_reply(exchange);
  });
  std::map<std::string, client::Register> registers = collect_registers(roles_, actors_);
  for (const auto& entry : context_.direct_writes.contents()) {
    registers.try_emplace(entry.first);
    const protocol::Slot slot = protocol::key_slot(entry.first);
    if (std::ranges::count(key_slots_, slot) == 0) key_slots_.push_back(slot);
  }
  for (const auto& [key, command] : context_.direct_writes.unknown_values()) {
    context_.outcome.unchecked.insert(fmt::format("no-lost-writes: the value of {} after {}",
                                                  printable(key), printable(command)));
  }
  Result worst{Verdict::holds};
  const auto note = [&](const std::string& key, const Result& result, properties::Rating loss) {
    const bool is_violated = result.verdict == Verdict::violated;
    if (is_violated && loss.excuse.empty()) damaged_keys_.insert(key);
    if (result.verdict == Verdict::holds) return;
    if (worst.verdict == Verdict::violated && (!is_violated || rating.excuse.empty())) return;
    worst = result;
    rating = std::move(loss);
  };
  for (const auto& [key, history] : registers) {
    if (history.has_invalid_read())
      note(key, evaluate_on_actors(properties::kLinearizable), wrong_reads_[key]);
    if (!history.is_exact()) note(key, {.unknown = "a key's history is too ambiguous"}, {});
    properties::Rating loss;
    const Result result = read_value(key, history, reader, loss);
    note(key, result, loss);
  }
  return worst;
}

void PropertyChecks::check_properties(const ClusterSnapshot& members) {
  for (const scenario::CheckSpec& check : context_.scenario.checks) {
    if (check.modality == sim::Modality::sometimes) continue;
    const std::string name = check.name();
    const bool reads_values = name == properties::kNoLostWrites;
    properties::Rating rating;
    const Result result = reads_values ? read_client_values(rating) : evaluate(check, members);
    if (result.verdict == Verdict::inconclusive) {
      context_.outcome.unchecked.insert(name + ": " + result.unknown);
      if (check.modality == sim::Modality::leads_to) context_.outcome.has_final_state = false;
      // A lost slot or master explains why a key cannot be read.
      const auto is_lasting = [](const Violation& each) {
        return each.severity > sim::Severity::transient;
      };
      if (reads_values && std::ranges::any_of(violations_, is_lasting)) {
        context_.outcome.covered.insert(make_check_goal(name));
      }
      continue;
    }
    context_.outcome.covered.insert(make_check_goal(name));
    if (result.verdict != Verdict::violated) continue;
    if (!reads_values) rating = rate(check.then.empty() ? name : check.then, members);
    const std::optional<Violation> damage =
        rating.excuse.empty() ? std::nullopt : find_unchecked_damage(members, rating);
    add(name, damage.value_or(result.violation), rating);
  }
}

// As in the model, permanent damage that has no verdict of its own outweighs an excuse. Scripts and
// initial views can cause such damage on purpose.
std::optional<Violation> PropertyChecks::find_unchecked_damage(const ClusterSnapshot& members,
                                                               properties::Rating& rating) {
  const scenario::Scenario& scenario = context_.scenario;
  if (scenario.script || !scenario.views.empty()) return std::nullopt;
  for (const std::string name :
       {properties::kNoLostWrites, properties::kSlotHasOwner, properties::kViewsAgree}) {
    if (std::ranges::count(scenario.checks, name, &scenario::CheckSpec::name) > 0) continue;
    properties::Rating other;
    const bool reads_values = name == properties::kNoLostWrites;
    const Result result = reads_values ? read_client_values(other) : evaluate(name, members);
    if (result.verdict != Verdict::violated) continue;
    if (!reads_values) other = rate(name, members);
    if (other.severity <= rating.severity) continue;
    rating = other;
    return result.violation;
  }
  return std::nullopt;
}

void PropertyChecks::check_workloads() {
  bool has_read_all = true;
  for (cluster::Workload& workload : context_.workloads) {
    const cluster::ValueCheck values = workload.check_values();
    if (values.unreadable_keys > 0) {
      has_read_all = false;
      context_.outcome.unchecked.insert(
          fmt::format("{}: no node serves a key", properties::kWorkloadValues));
    }
    for (const Violation& anomaly : values.anomalies) {
      const bool is_lost = anomaly.kind == Violation::Kind::lost_element;
      add(properties::kWorkloadValues, anomaly,
          is_lost ? context_.monitor.history().rate_loss(anomaly.key, anomaly.values[0],
                                                         /*is_final=*/true)
                  : properties::Rating{});
      if (violations_.back().severity == sim::Severity::permanent)
        damaged_keys_.insert(anomaly.key);
    }
  }
  if (has_read_all) context_.outcome.covered.insert(make_check_goal(properties::kWorkloadValues));
}

void PropertyChecks::check_left_open_slots(const ClusterSnapshot& members) {
  for (const RunContext::LeftOpenSlot& open : context_.left_open) {
    const auto node = std::ranges::find(members.nodes, open.node, &NodeSnapshot::name);
    if (node == members.nodes.end()) continue;
    const Result result = properties::evaluate_property(
        properties::kNoOpenSlots, ClusterSnapshot{{*node}}, {{open.slot, open.slot}});
    if (result.verdict != Verdict::violated) continue;
    add(properties::kNoOpenSlots,
        {.property = properties::kNoOpenSlots,
         .kind = Violation::Kind::left_open_by_tool,
         .slots = protocol::SlotRange{open.slot, open.slot},
         .nodes = {open.node},
         .values = {open.tool}},
        properties::classify({.is_unfinished = true}));
    violations_.back().cause = {
        "The tool did not close the slot. Its last output is: " + open.last_output,
        "A tool reports success and leaves a slot open", kCampaignEntry};
    return;
  }
}

// These violations are defects of their own, and so are reported in addition to the worst one.
std::vector<Violation> PropertyChecks::check_topology(const ClusterSnapshot& members) {
  std::vector<Violation> violations;
  bool has_all_replies = true;
  const auto note = [&](const std::optional<Violation>& violation) {
    if (violation && !context_.is_skipped(violation->property)) violations.push_back(*violation);
  };
  for (const NodeSnapshot& node : members.nodes) {
    if (context_.is_skipped(properties::kTopologyRepliesAgree)) break;
    if (node.status != sim::Status::up || !node.view) continue;
    const auto query = [&](const std::string& subcommand) {
      const auto reply = context_.cluster.query(node.name, {"CLUSTER", subcommand});
      if (reply && !reply->is_error()) return reply;
      context_.outcome.unchecked.insert("CLUSTER " + subcommand + ": the command failed");
      has_all_replies = false;
      return std::optional<protocol::Reply>();
    };
    note(cluster::check_own_address(context_.cluster, node));
    if (const auto slots = query("SLOTS")) note(cluster::check_slots_reply(node, *slots));
    if (context_.cluster.binary(node.name).major < 7) continue;
    if (const auto shards = query("SHARDS")) note(cluster::check_shards_reply(node, *shards));
  }
  if (has_all_replies)
    context_.outcome.covered.insert(make_check_goal(properties::kTopologyRepliesAgree));
  const auto is_crash = [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::crash; };
  if (std::ranges::all_of(context_.active_faults(), is_crash)) {
    note(cluster::check_failure_flags(members));
  }
  return violations;
}

void PropertyChecks::check_end_state() {
  const auto advance = [&](sim::Duration time) {
    context_.advance(time);
    return !context_.must_stop();
  };
  const cluster::Quiescence state =
      context_.monitor.await_quiescence({.advance = advance,
                                         .is_healthy = [&] { return is_healthy(); },
                                         .is_provisional = context_.request.is_provisional});
  if (context_.must_stop()) return;
  if (state == cluster::Quiescence::unknown ||
      (state == cluster::Quiescence::changing && is_healthy())) {
    context_.outcome.unchecked.insert("the final state: the cluster did not become quiescent");
    return;
  }
  context_.outcome.has_final_state = true;
  sample_goals();
  const ClusterSnapshot members = take_snapshot(/*is_final=*/true);
  // Nodes with a new ID may be the only ones at which the keys can be read.
  for (const NodeSnapshot& node : members.nodes) context_.loop.foreign_nodes.erase(node.name);
  const std::vector<Violation> topology = check_topology(members);
  const SlotRanges slots = list_checked_slots(context_, members);
  if (slots.empty()) context_.outcome.unchecked.insert("the owners of slots: none was assigned");
  cluster::CheckResults built_in[] = {context_.monitor.check_failovers(),
                                      context_.monitor.check_state(members, slots)};
  check_properties(members);
  check_workloads();
  check_left_open_slots(members);
  std::vector<std::string> completed = properties::list_default_checks(properties::kServerFuzz);
  std::erase(completed, properties::kTopologyRepliesAgree);
  for (cluster::CheckResults& results : built_in) {
    for (const Violation& violation : results.violations) violations_.push_back({violation});
    for (const auto& [check, reason] : results.incomplete) {
      context_.outcome.unchecked.insert(check + ": " + reason);
      std::erase(completed, check);
    }
    for (const std::string& node : results.foreign_nodes) {
      context_.outcome.unchecked.insert(node + ", which belongs to another cluster");
    }
  }
  for (const std::string& check : completed)
    context_.outcome.covered.insert(make_check_goal(check));
  if (!violations_.empty()) {
    RunViolation worst = *std::ranges::max_element(violations_, {}, &Violation::severity);
    for (const Violation& other : violations_) {
      if (other.severity != worst.severity || other.property == worst.property) continue;
      if (std::ranges::count(worst.other_checks, other.property) > 0) continue;
      worst.other_checks.push_back(other.property);
    }
    for (const auto& [key, history] : collect_registers(roles_, actors_)) {
      if (cluster::has_copy(key, members) == false) damaged_keys_.insert(key);
    }
    worst.damaged_keys.assign(damaged_keys_.begin(), damaged_keys_.end());
    context_.report(std::move(worst));
  }
  for (const Violation& violation : topology) context_.report({violation});
}

}  // namespace slotlab::fuzz::server
