// Looks up the name and description of a version rule.
#include "models/protocol/rules.h"
#include "sim/base/ranges.h"

namespace slotlab::protocol {
namespace {

constexpr bool kOwner = true, kOther = false;

struct RuleRow {
  std::string_view name;
  bool affects_ownership;
  std::string_view summary, remark = {};
};

// Indexed by Rule.
#define SLOTLAB_ROW(rule, ...) {__VA_ARGS__},
constexpr std::array<RuleRow, kRuleCount> kRuleRows = {{SLOTLAB_RULES(SLOTLAB_ROW)}};
#undef SLOTLAB_ROW

const RuleRow& row(Rule rule) { return kRuleRows[static_cast<std::size_t>(rule)]; }

}  // namespace

bool Dialect::uses_handover() const { return has(Rule::slot_records); }

bool Dialect::replicates_setslot() const { return has(Rule::setslot_replicated_first); }

std::vector<Rule> list_rules() {
  std::vector<Rule> rules;
  for (std::size_t i = 0; i < kRuleCount; ++i) rules.push_back(static_cast<Rule>(i));
  return rules;
}

bool is_proposed_rule(Rule rule) { return static_cast<std::size_t>(rule) >= kReleasedRuleCount; }

std::vector<Rule> list_handover_premises() {
  return {Rule::shard_ids, Rule::setslot_replicated_first};
}

std::string_view rule_name(Rule rule) { return row(rule).name; }

std::string rule_description(Rule rule) {
  const std::string summary(row(rule).summary), remark(row(rule).remark);
  return remark.empty() ? summary : summary + " " + remark;
}

bool rule_affects_ownership(Rule rule) { return row(rule).affects_ownership; }

std::optional<Rule> find_rule(std::string_view name) {
  const auto position = find_index(kRuleRows, name, &RuleRow::name);
  return position ? std::optional(static_cast<Rule>(*position)) : std::nullopt;
}

}  // namespace slotlab::protocol
