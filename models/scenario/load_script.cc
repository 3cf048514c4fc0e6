// Reads 'script'.
#include <fmt/format.h>

#include "models/properties/registry.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {
namespace {

constexpr std::size_t kMaxScriptSteps = 1000;

// The keys that each kind of step accepts. The first one identifies the kind.
const std::vector<std::vector<std::string>> kScriptStepKeys = {
    {"send", "after", "to", "assert", "within", "background", "on-error"},
    {"sleep"},
    {"migrate", "after", "to", "atomic", "last-step", "background", "on-error"},
    {"cli", "after", "background", "on-error"},
    {"workload", "after", "tags", "for", "background"},
    {"log", "after", "assert", "within", "since", "background"},
    {"edit", "after", "replace", "with"},
    {"crash", "after", "for", "power-loss", "address", "delete", "background"},
    {"terminate", "after", "for", "address", "delete", "background"},
    {"restart", "after", "binary", "address", "delete"},
    {"pause", "after", "for", "background"},
    {"resume", "after"},
    {"partition", "after", "for", "symmetric", "background"},
    {"heal", "after", "symmetric"},
    {"delay", "after", "by", "for", "symmetric", "background"},
    {"reset", "after", "background"}};

sim::Duration read_script_duration(const Value& value) {
  const char* const expected = "a duration of at most 3600s, such as 200us, 50ms or 12s";
  const auto duration = sim::parse_duration(value.text(expected));
  if (!duration || *duration > kMaxScriptDuration) value.expected(expected);
  return *duration;
}

class ScriptStepReader {
 public:
  ScriptStepReader(const Value& value, const std::vector<std::string>& nodes, std::size_t index)
      : keys_(find_keys(value)),
        map_(value.map(keys_).with_defaults("script")),
        nodes_(nodes),
        index_(index) {}

  Step read() const {
    const std::string& kind = keys_.front();
    const Value value = map_.require(kind);
    if (kind == "sleep") return {.after = read_script_duration(value)};
    Step step{.action = read_action(kind, value)};
    for (const char* key : {"send", "cli", "assert", "replace", "with"}) {
      if (const auto text = map_.find(key); text && text->is_scalar())
        check_placeholders(*text, text->text(), nodes_);
    }
    if (const auto after = map_.find("after")) step.after = read_script_duration(*after);
    map_.read_flag("background", step.background);
    map_.read_choice("on-error", {"stop", "continue"}, step.is_optional);
    return step;
  }

 private:
  static const std::vector<std::string>& find_keys(const Value& value) {
    std::vector<std::string> kinds;
    for (const std::vector<std::string>& keys : kScriptStepKeys) {
      if (contains(value.tree().keys, keys.front(), &Key::text)) return keys;
      kinds.push_back(keys.front());
    }
    std::string hint;
    for (const Key& key : value.tree().keys) {
      const auto has_key = [&](const auto& keys) { return contains(keys, key.text); };
      if (hint.empty() && std::ranges::none_of(kScriptStepKeys, has_key))
        hint = did_you_mean(key.text, kinds);
    }
    value.fail(fmt::format("{}: expected a map with one of the keys {}, found {}{}", value.label(),
                           format_alternatives(kinds), value.found(), hint));
  }

  StepAction read_action(const std::string& kind, const Value& value) const {
    if (kind == "send") return read_send(value);
    if (kind == "migrate") return read_migrate(value);
    if (kind == "log") return read_log(value);
    if (kind == "edit") return read_edit(value);
    if (kind == "cli") return read_cli(value);
    if (kind == "workload") return read_workload(value);
    return read_fault(value);
  }

  std::vector<std::string> read_nodes(const Value& value) const {
    std::vector<std::string> names;
    for (const Value& item : value.list_or_one("a node")) {
      const std::string name = read_reference(item, nodes_, "node").value;
      if (contains(names, name)) item.fail(quote_input(name) + " is given twice");
      names.push_back(name);
    }
    if (names.empty()) value.expected("at least one node");
    return names;
  }

  oper::Condition read_assertion(const Value& value) const {
    const auto condition = oper::parse_condition(value.text("a condition"));
    if (!condition) value.expected("a condition, such as 'is OK' or 'begins with TRYAGAIN'");
    for (const std::string& node : condition->nodes) {
      if (node.empty() || contains(nodes_, node)) continue;
      value.fail(format_unknown("node", node, nodes_));
    }
    return *condition;
  }

  SendAction read_send(const Value& value) const {
    SendAction send{.nodes = read_nodes(map_.require("to")),
                    .command = parse_command(value, nodes_, /*allows_unknown=*/true)};
    if (const auto condition = map_.find("assert")) send.assertion = read_assertion(*condition);
    if (const auto within = map_.find("within")) {
      if (!send.assertion) within->fail("'within' requires 'assert'");
      send.within = read_script_duration(*within);
    }
    return send;
  }

  LogAction read_log(const Value& value) const {
    using Test = oper::Condition::Test;
    const Value condition = map_.require("assert");
    LogAction log{.nodes = read_nodes(value), .assertion = read_assertion(condition)};
    if (log.assertion.test != Test::contains && log.assertion.test != Test::lacks) {
      condition.expected("'contains TEXT' or 'lacks TEXT'");
    }
    if (log.assertion.text.find('\n') != std::string::npos) condition.expected("a single line");
    if (const auto within = map_.find("within")) {
      if (log.assertion.test == Test::lacks) within->fail("use 'after' to wait before 'lacks'");
      log.within = read_script_duration(*within);
    }
    if (const auto since = map_.find("since")) {
      log.since = static_cast<std::size_t>(since->number(1, kMaxScriptSteps));
      if (log.since > index_) since->expected("the number of an earlier step");
    }
    return log;
  }

  EditAction read_edit(const Value& value) const {
    EditAction edit{.node = read_reference(value, nodes_, "node").value,
                    .old_text = map_.require("replace").text()};
    if (const auto text = map_.find("with")) edit.new_text = text->text();
    return edit;
  }

  MigrateAction read_migrate(const Value& value) const {
    MigrateAction migrate{.slots = read_range(value, value.text("a slot or a range")),
                          .to = read_reference(map_.require("to"), nodes_, "node").value};
    map_.read_flag("atomic", migrate.atomic);
    if (!migrate.atomic && migrate.slots.first != migrate.slots.last) {
      value.fail("a range requires 'atomic: true'; otherwise use one step per slot, or 'cli'");
    }
    if (const auto last = map_.find("last-step", std::to_string(migrate.last_step))) {
      if (migrate.atomic) last->fail("'last-step' does not apply to an atomic migration");
      migrate.last_step = static_cast<std::uint8_t>(last->number(1, 6));
    }
    return migrate;
  }

  static CliAction read_cli(const Value& value) {
    const char* const expected = "the arguments of redis-cli --cluster, such as 'fix A'";
    const std::string text = value.text(expected);
    const std::vector<std::string_view> args = split_whitespace(text);
    if (args.empty()) value.expected(expected);
    return {std::vector<std::string>(args.begin(), args.end())};
  }

  WorkloadAction read_workload(const Value& value) const {
    WorkloadAction workload;
    const std::vector<std::string> names(kDataTypeNames.begin(), kDataTypeNames.end());
    for (const Value& type : value.list_or_one("a data type")) {
      workload.types.push_back(static_cast<DataType>(type.choice(names)));
    }
    if (workload.types.empty()) value.expected("at least one data type");
    for (const Value& tag : map_.require("tags").list_or_one("a hash tag")) {
      if (tag.text().find('}') != std::string::npos) tag.expected("a hash tag without braces");
      workload.tags.push_back(tag.text());
    }
    if (workload.tags.empty()) map_.require("tags").expected("at least one hash tag");
    if (const auto duration = map_.find("for", sim::to_text(workload.duration)))
      workload.duration = read_script_duration(*duration);
    return workload;
  }

  FaultAction read_fault(const Value& value) const {
    const bool is_graceful = keys_.front() == "terminate";
    FaultAction action{.fault = parse_fault_keyword(is_graceful ? "crash" : keys_.front()).value(),
                       .is_graceful = is_graceful};
    sim::Fault& fault = action.fault;
    const FaultSyntax& syntax = fault_syntax(fault.kind);
    const bool is_local = !syntax.targets_pairs();
    const std::vector<std::string> targets = read_nodes(value);
    if (targets.size() > (is_local ? 1u : 2u)) {
      value.expected(is_local ? "one node" : "one or two nodes");
    }
    fault.actor = targets.front();
    if (targets.size() == 2) fault.peer = targets.back();
    if (syntax.has_delay()) fault.delay = read_script_duration(map_.require("by"));
    if (const auto flag = map_.find("symmetric")) fault.one_way = !flag->flag();
    map_.read_flag("power-loss", fault.power_loss);
    if (const auto binary = map_.find("binary")) fault.binary = binary->text("a binary's name");
    if (const auto duration = map_.find("for")) action.duration = read_script_duration(*duration);
    read_restart_options(action);
    return action;
  }

  void read_restart_options(FaultAction& action) const {
    for (const char* key : {"address", "delete"}) {
      const auto option = map_.find(key);
      if (!option || action.fault.recovery || action.duration) continue;
      option->fail(fmt::format("'{}' applies to a restart; add 'for', or move it there", key));
    }
    if (const auto address = map_.find("address")) {
      std::vector<std::string> choices = nodes_;
      choices.emplace_back(kNewAddress);
      action.address = read_reference(*address, choices, "node").value;
    }
    const std::vector<std::string> names(kDeletedFilesNames.begin(), kDeletedFilesNames.end());
    map_.read_choice("delete", names, action.deleted_files);
  }

  const std::vector<std::string>& keys_;
  MapReader map_;
  const std::vector<std::string>& nodes_;
  std::size_t index_;  // of the step
};

}  // namespace

std::shared_ptr<const Script> read_script(const MapReader& top, const Scenario& scenario) {
  const auto value = top.find("script");
  if (!value) return nullptr;
  const std::vector<std::string> nodes = scenario.node_names();
  auto script = std::make_shared<Script>();
  for (const Value& item : value->list("a script step")) {
    if (script->steps.size() == kMaxScriptSteps) {
      item.fail(fmt::format("more than {} steps", kMaxScriptSteps));
    }
    script->steps.push_back(ScriptStepReader(item, nodes, script->steps.size()).read());
  }
  return script;
}

std::vector<std::string> read_skipped_checks(const MapReader& top) {
  const auto value = top.find("skip-checks");
  if (!value) return {};
  const std::vector<std::string> checks =
      properties::list_names(&properties::PropertyInfo::is_skippable);
  std::vector<std::string> skipped;
  for (const Value& item : value->list("a check")) skipped.push_back(checks[item.choice(checks)]);
  return skipped;
}

}  // namespace slotlab::scenario
