// Resolves the dialect of each node, and the settings that depend on it.
#include "models/scenario/node_versions.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/reader.h"

namespace slotlab::scenario {
namespace {

protocol::Dialect make_dialect(const Scenario& scenario, const std::string& name) {
  const auto found = protocol::find_dialect(name);
  if (!found) {
    throw InputError(scenario.file, {}, format_unknown("dialect", name, protocol::dialect_names()));
  }
  protocol::Dialect dialect = *found;
  for (const RuleSetting& rule : scenario.rules) {
    if (dialect.has(rule.rule.value) != rule.enabled)
      dialect = dialect.with(rule.rule.value, rule.enabled);
  }
  for (const protocol::Rule rule :
       filter_to_vector(protocol::list_rules(), protocol::is_proposed_rule)) {
    if (!dialect.has(rule) || name.starts_with(protocol::kHandoverDialect)) continue;
    throw InputError(scenario.file, {},
                     fmt::format("the rule '{}' exists only in the dialect 'handover'",
                                 protocol::rule_name(rule)));
  }
  for (const protocol::Rule rule : protocol::list_handover_premises()) {
    if (dialect.has(rule) || !dialect.uses_handover()) continue;
    throw InputError(
        scenario.file, {},
        fmt::format("the dialect 'handover' needs the rule '{}'", protocol::rule_name(rule)));
  }
  return dialect;
}

node::AtomicMigration find_migration_mode(const protocol::Dialect& dialect) {
  using protocol::Release;
  if (dialect.descends_from(Release::valkey_9)) return node::AtomicMigration::by_source;
  return dialect.descends_from(Release::redis_8) ? node::AtomicMigration::by_target
                                                 : node::AtomicMigration::none;
}

// Rejects the combinations of versions whose behaviour is not modelled.
void check_node_dialect(const SystemLayout& layout, const NodeSpec& node) {
  const protocol::Dialect& own = layout.node_dialects.at(node.name.value);
  const protocol::Dialect& common = layout.dialect;
  const auto fail = [&](std::string_view problem) {
    throw InputError(layout.scenario->file, node.dialect.at,
                     fmt::format("{} runs {} in a cluster of {}: {}", node.name.value, own.name,
                                 common.name, problem));
  };
  constexpr auto kOldBus = protocol::Release::redis_3_0;
  if ((own.release == kOldBus) != (common.release == kOldBus) ||
      own.uses_handover() != common.uses_handover()) {
    fail("their cluster bus protocols are incompatible");
  }
  if (node.upgrade && !protocol::can_load_rdb(common.rdb_version, own.rdb_version)) {
    fail(fmt::format("after the upgrade, it could not load its data (RDB version {})",
                     own.rdb_version));
  }
  if (starts_atomic_migration(*layout.scenario) &&
      find_migration_mode(own) != find_migration_mode(common)) {
    fail(
        "atomic slot migration is modelled only if all nodes have the same kind; "
        "use 'slotlab check FILE --server'");
  }
}

}  // namespace

bool starts_atomic_migration(const Scenario& scenario) {
  return sends_command(scenario, {"CLUSTER", "MIGRATESLOTS"}) ||
         sends_command(scenario, {"CLUSTER", "MIGRATION"});
}

void assign_dialects(SystemLayout& layout, const std::string& dialect) {
  const Scenario& scenario = *layout.scenario;
  layout.dialect = make_dialect(scenario, dialect);
  for (const NodeSpec& node : scenario.nodes) {
    if (node.dialect.value.empty()) continue;
    layout.node_dialects[node.name.value] = make_dialect(scenario, node.dialect.value);
    check_node_dialect(layout, node);
  }
  layout.version_note = protocol::describe_approximation(dialect);
}

node::AtomicMigration select_migration_mode(const SystemLayout& layout) {
  const node::AtomicMigration mode = find_migration_mode(layout.dialect);
  const bool is_common = std::ranges::all_of(layout.node_dialects, [&](const auto& entry) {
    return find_migration_mode(entry.second) == mode;
  });
  const bool requested = layout.is_live || starts_atomic_migration(*layout.scenario);
  return requested && is_common ? mode : node::AtomicMigration::none;
}

std::vector<node::Settings> assign_node_settings(const SystemLayout& layout,
                                                 const node::Settings& common) {
  std::vector<node::Settings> result;
  for (const NodeSpec& spec : layout.scenario->nodes) {
    result.push_back(common);
    if (spec.dialect.value.empty()) continue;
    auto own = std::make_shared<node::NodeSettings>(*common);
    own->dialect = layout.node_dialects.at(spec.name.value);
    if (spec.upgrade) own->upgrade = common;
    result.back() = std::move(own);
  }
  return result;
}

}  // namespace slotlab::scenario
