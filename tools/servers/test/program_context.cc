#include "tools/servers/test/program_context.h"

#include "sim/base/text.h"

namespace slotlab::test {
namespace {

using properties::Violation;
using Origin = ViolationPeriod::Origin;

// A command such as CLUSTER FAILOVER or MIGRATESLOTS takes effect some time after its reply.
constexpr unsigned kSamplesPerMutation = 12;
// If more slots have keys, try_sample() does not list keys. That affects causes, not the verdict.
constexpr std::size_t kMaxMonitoredKeySlots = 16;

// Returns the master that had the key and its slot `before`, and is one without that slot `after`.
std::optional<std::string> find_loser_of_slot(const std::string& key, const ClusterSnapshot& before,
                                              const ClusterSnapshot& after) {
  const protocol::Slot slot = protocol::key_slot(key);
  for (const NodeSnapshot& node : before.nodes) {
    const NodeSnapshot* const now = find_by(after.nodes, &NodeSnapshot::name, node.name);
    if (node.view && node.view->claims(slot) && contains(find_or_default(node.keys, slot), key) &&
        now && now->view && !now->view->claims(slot) && !now->view->myself().replica)
      return node.name;
  }
  return std::nullopt;
}

// Returns a key of the scenario that must exist but that no master lists.
std::optional<std::string> find_unlisted_key(const cluster::Values& values,
                                             const ClusterSnapshot& members) {
  const auto is_listed = [&](const std::string& key) {
    return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
      const auto* keys = find_or_null(node.keys, protocol::key_slot(key));
      return node.view && node.view->myself().master && keys &&
             std::ranges::binary_search(*keys, key, ShortTextLess());
    });
  };
  for (const std::string& key : values.list_scenario_keys()) {
    if (values.is_unchecked(key)) continue;
    const bool must_exist = !values.find_register(key)->possible_values().contains(std::nullopt);
    if (must_exist && !is_listed(key)) return key;
  }
  return std::nullopt;
}

}  // namespace

std::vector<scenario::CheckSpec> list_named_checks(const scenario::Scenario& scenario) {
  return filter_to_vector(scenario.checks, [](const scenario::CheckSpec& check) {
    const bool is_in_file = check.property.at.line != 0;  // a default check has no position
    return is_in_file && check.modality != sim::Modality::sometimes;
  });
}

bool is_testable(const scenario::CheckSpec& check) {
  return check.modality != sim::Modality::leads_to &&
         (properties::find_property(check.name())->backends & properties::kToolTest) != 0;
}

ProgramContext::ProgramContext(const ToolTestOptions& options, serve::ClusterServer& server,
                               const scenario::CompiledScenario& model)
    : RunContext(server.scenario(), model, server.cluster(),
                 {.seed = server.options().seed, .fail_on = options.fail_on, .has_program = true}),
      clients(options, *this, std::bind_front(&ProgramContext::report_wrong_reply, this)),
      server_(server) {
  for (const scenario::CheckSpec& check : monitor.history().checks) {
    const properties::PropertyInfo& registered = *properties::find_property(check.name());
    if (!is_snapshot_property(registered)) continue;
    properties_.push_back(check.name());
    if (registered.modality == sim::Modality::always || check.modality == sim::Modality::always)
      invariants_.insert(check.name());
  }
  observe_views_and_keys();
  position_.origin = Origin::none;  // Later violations are not part of the initial state.
}

void ProgramContext::record_command(const ToolCommand& command, const protocol::Args& args) {
  const serve::LogEntry& entry = server_.log().back();
  scenario::PlannedWrite write =
      scenario::classify_write(args, program_connections_[entry.connection]);
  // The scenario's keys must keep their values, so it does not matter if a transaction executes.
  if (scenario::classify_write(args).kind == scenario::PlannedWrite::plain) {
    std::erase_if(write.keys, [&](const auto& each) {
      return monitor.history().values.is_scenario_key(each.first);
    });
  }
  // A model node turns SHUTDOWN into an injected crash, so it is not recorded as a command too.
  const bool is_fault = server_.has_model_nodes() && command.is("SHUTDOWN");
  if ((command.is_mutating || command.is("CONFIG")) && !is_fault)
    unanswered_[entry.number] = {{command.node, args}, before_send(command.node, args, write)};
  if (!command.is_mutating) return;
  position_ = {Origin::command, entry.number};
  last_slot_ = find_command_slot(args);
  const bool may_set_ttl = !command.is_migrate() && !command.is("CLUSTER");
  if (may_set_ttl) clients.watch_ttls();
  remaining_samples_ = may_last_mutation_affect_keys() ? kSamplesPerMutation : 1;
}

// The log has only a summary of the reply. It tells if the command has failed, or found no key.
void ProgramContext::record_reply(const serve::LogEntry& entry, const ToolCommand& command) {
  if (entry.injected) return;  // The reply is not that of the node.
  program_connections_[entry.connection].record_reply(entry.args, !command.error.empty());
  const auto pending = unanswered_.extract(entry.number);
  if (pending.empty()) return;
  auto& [exchange, before] = pending.mapped();
  exchange.reply = command.error.empty() ? protocol::Reply::integer(command.has_empty_reply ? 0 : 1)
                                         : protocol::Reply::error("ERR");
  after_reply(exchange, before);
}

void ProgramContext::record_exit() {
  observe_views_and_keys();
  position_.origin = Origin::after_exit;
}

void ProgramContext::finish_commands() {
  for (const auto& [number, pending] : std::exchange(unanswered_, {}))
    after_reply(pending.exchange, pending.before);
  clients.finish();
}

void ProgramContext::record_period(const Violation& violation, ViolationPeriod period) {
  period.property = violation.property;
  periods_.try_emplace({violation.property, violation.severity}, std::move(period));
}

void ProgramContext::report(const Violation& violation, ViolationPeriod period) {
  record_period(violation, std::move(period));
  record_violation({violation});
}

ViolationPeriod ProgramContext::find_period(const Violation& violation) const {
  return find_or_default(periods_, std::pair(violation.property, violation.severity));
}

// The program is not to blame for a wrong read before its first mutating command.
void ProgramContext::report_wrong_reply(Violation violation) {
  if (!position_.follows_mutation())
    violation.set_rating(properties::classify({.predates_task = true}));
  report(violation, position_);
}

// `violation` is nullopt if the property holds.
void ProgramContext::update_property(const std::string& property,
                                     std::optional<Violation> violation) {
  if (violation) {  // If it is not new, it keeps the position at which it began.
    active_.try_emplace(property, ActiveViolation{{}, position_}).first->second.violation =
        *std::move(violation);
  } else if (const auto ended = active_.extract(property)) {
    auto& [last_seen, period] = ended.mapped();
    period.property = last_seen.property;
    if (position_.origin == Origin::command) period.until = position_.since;
    resolved_.push_back(period);
    last_seen.set_rating(properties::classify({.has_recovered = true}));
    if (invariants_.contains(property) && period.origin != Origin::initial_state)
      report(last_seen, period);
  }
}

// A slot is checked once it has been assigned.
void ProgramContext::evaluate_properties(const ClusterSnapshot& members) {
  if (assigned_slots_ != protocol::kEverySlot)
    assigned_slots_ = test::list_assigned_slots(members, std::move(assigned_slots_));
  if (assigned_slots_.empty()) return;
  properties::SnapshotEvaluator views(members);
  for (const std::string& property : properties_) {
    const properties::SnapshotResult result = views.evaluate(property, assigned_slots_);
    if (cluster::is_violated(result)) update_property(property, result.violation);
    if (cluster::is_satisfied(result)) update_property(property, std::nullopt);
  }
}

ClusterSnapshot ProgramContext::observe_views() {
  ClusterSnapshot members = monitor.take_members(/*key_slots=*/{});
  evaluate_properties(members);
  return members;
}

void ProgramContext::observe_views_and_keys() {
  using properties::kNoKeyLoss;
  ClusterSnapshot members = monitor.take_members(key_slots);
  evaluate_properties(members);
  if (!are_all_running(members)) return;  // a key may be on a node that cannot be read
  const properties::SnapshotResult orphan = cluster::find_orphaned_key(members);
  update_property(properties::kNoOrphanedKeys,
                  cluster::is_violated(orphan) ? std::optional(orphan.violation) : std::nullopt);
  const std::optional<std::string> key = find_unlisted_key(monitor.history().values, members);
  // If the missing key is no longer the same, end its violation, so that a new one begins here.
  const ActiveViolation* earlier = find_or_null(active_, kNoKeyLoss);
  if (earlier && earlier->violation.key != key) update_property(kNoKeyLoss, std::nullopt);
  if (key) update_property(kNoKeyLoss, Violation{.property = kNoKeyLoss, .key = *key});
  if (const auto node = key ? find_loser_of_slot(*key, last_with_keys_, members) : std::nullopt)
    former_owners_[protocol::key_slot(*key)] = *node;
  last_with_keys_ = std::move(members);
}

bool ProgramContext::may_last_mutation_affect_keys() const {
  return !last_slot_ || std::ranges::binary_search(key_slots, *last_slot_);
}

bool ProgramContext::try_sample() {
  if (remaining_samples_ == 0) return false;
  --remaining_samples_;
  if (may_last_mutation_affect_keys() && key_slots.size() <= kMaxMonitoredKeySlots) {
    observe_views_and_keys();
  } else {
    observe_views();
  }
  if (may_last_mutation_affect_keys()) clients.run_round(last_slot_);
  return true;
}

}  // namespace slotlab::test
