#include "models/properties/violation_text.h"

#include <fmt/args.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/registry.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/server_text.h"
#include "sim/base/printable.h"

namespace slotlab::properties {
namespace {

const char* find_message(const Violation& violation) {
#define SLOTLAB_MESSAGE(kind, message) message,
  static constexpr const char* kMessages[] = {"", SLOTLAB_VIOLATION_KINDS(SLOTLAB_MESSAGE)};
#undef SLOTLAB_MESSAGE
  const PropertyInfo* const row = find_property(violation.detected_by());
  if (violation.kind == Violation::Kind::general && row != nullptr) return row->message;
  return kMessages[static_cast<std::size_t>(violation.kind)];
}

struct Defect {
  const char* message;
  std::vector<std::string> values = {};  // those of the violation that are the same in every run
};

Defect identify_defect(const Violation& violation) {
  using enum Violation::Kind;
  switch (violation.kind) {
    case server_crash:
      return {"{0}", {violation.values.at(1)}};
    case failed_assertion:
      return {"{0}, {1}", {violation.values.at(0), violation.values.at(1)}};  // step, assertion
    case topology_mismatch:
      return {"{1} in CLUSTER {0}", {violation.values.at(0), violation.values.at(1)}};
    case old_address:
      return {"own address"};
    case false_failure:
      return {"a running node stays flagged"};
    case undetected_failure:
      return {"a node that is down is not flagged"};
    case redirection_to_itself:
      return {"redirection to itself"};
    case redirection_for_other_slot:
      return {"redirection for another slot"};
    case ask_for_some_keys:
      return {"ASK instead of TRYAGAIN while some of the keys are on the source"};
    default:
      return {""};
  }
}

// Indexed by Excuse::Kind.
constexpr const char* kExcuseMessages[] = {
    "",
    "{holder} {failed}, and its write of {subject} did not reach {successor} before the promotion",
    "{holder} {failed}, and serves {subject} until it learns of the failover",
    "the replica {holder} serves a stale copy of {subject}",
    "{holder} crashed and does not persist {subject}",
    "{holder} crashed permanently, and no replica has {subject}",
    "a master without slots has no failover",
    "{holder} stays above maxmemory until someone frees memory",
    "only MEET or cluster-announce-ip changes a node's own address",
    "a partition never heals",
    "the operation was interrupted",
    "it precedes the first change"};

std::string expand_message(const char* message, const Violation& violation,
                           const std::string& defect) {
  const std::vector<std::string>& nodes = violation.nodes;
  fmt::dynamic_format_arg_store<fmt::format_context> args;
  for (const std::string& value : violation.values) args.push_back(value);
  const auto add = [&](const char* name, const std::string& text) {
    args.push_back(fmt::arg(name, text));
  };
  std::vector<std::string> copies;
  for (std::size_t i = 0; i < std::min(nodes.size(), violation.values.size()); ++i) {
    copies.push_back(fmt::format("{} has '{}'", nodes[i], violation.values[i]));
  }
  add("slots", format_slots(violation));
  add("has", violation.slots && violation.slots->first != violation.slots->last ? "have" : "has");
  add("node", nodes.empty() ? "" : nodes[0]);
  add("peer", nodes.size() < 2 ? "" : nodes[1]);
  add("nodes", fmt::format("{}", fmt::join(nodes, " and ")));
  add("copies", fmt::format("{}", fmt::join(copies, ", ")));
  add("key", violation.key);
  add("epoch", std::to_string(violation.epoch));
  add("property", violation.property);
  add("defect", defect);
  return printable(fmt::vformat(message, args));
}

}  // namespace

bool has_message(const Violation& violation) {
  return !std::string_view(find_message(violation)).empty();
}

std::string format_violation(const Violation& violation) {
  return expand_message(find_message(violation), violation, format_defect(violation));
}

std::string format_defect(const Violation& violation) {
  const Defect defect = identify_defect(violation);
  return expand_message(defect.message, {.values = defect.values}, "");
}

bool has_same_defect(const Violation& a, const Violation& b) {
  const Defect first = identify_defect(a), second = identify_defect(b);
  return std::string_view(first.message) == second.message && first.values == second.values;
}

std::string format_excuse(const Excuse& excuse) {
  std::string subject = excuse.key.empty() ? excuse.slots : excuse.key;
  if (subject.empty()) subject = "its slots";
  return printable(fmt::format(
      fmt::runtime(kExcuseMessages[static_cast<std::size_t>(excuse.kind)]),
      fmt::arg("subject", subject), fmt::arg("holder", excuse.holder),
      fmt::arg("successor", excuse.successor),
      fmt::arg("failed", excuse.was_forced ? "was replaced by a forced failover" : "failed")));
}

std::string format_with_excuse(const Violation& violation) {
  const std::string text = format_violation(violation);
  return violation.excuse.empty() ? text : text + ", because " + format_excuse(violation.excuse);
}

std::string format_slots(const Violation& violation) {
  // The number of an anchor slot is not the user's.
  if (!violation.anchor_owner.empty()) return violation.anchor_owner + "'s other slot";
  if (!violation.slots) return "";
  const protocol::SlotRange range = *violation.slots;
  return (range.first == range.last ? "slot " : "slots ") + protocol::format_slot_range(range);
}

}  // namespace slotlab::properties
