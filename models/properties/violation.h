// A violation of a property as a value, and the only rules that give it a severity. The judge
// (tools/cluster/judge) collects their facts, and violation_text.h makes the text. See
// docs/reference/results.md.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "models/properties/outcome.h"
#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "sim/property/severity.h"

namespace slotlab::properties {

// The history of one lost write, key or slot (the subject), or of one unfinished task. A fact is
// true only if it was observed, so an unknown fact excuses nothing.
struct LossFacts {
  std::string key = {};        // the lost key, if any
  std::string slots = {};      // or else the name of the lost slots; empty for all of `holder`
  std::string holder = {};     // the node that had it, or that returned an old value
  std::string successor = {};  // the replica that was promoted in place of `holder`

  bool has_recovered = false;     // the property holds again, and nothing is lost
  bool was_served_later = false;  // a healthy master had the subject after the events below

  bool holder_was_master = false;
  bool holder_failed = false;        // it was down, paused or flagged FAIL when it was replaced
  bool failover_was_forced = false;  // by CLUSTER FAILOVER FORCE or TAKEOVER
  bool was_unreplicated = false;     // `successor` lacked the subject when it was promoted
  bool was_volatile = false;         // `holder` crashed with it, and does not persist each write
  bool holder_is_gone = false;       // it is permanently down with the subject
  bool holder_was_empty = false;     // it owned no slots, so no replica replaces it
  bool is_only_copy = false;         // no replica could take over the subject from `holder`

  bool is_stale_read = false;      // `holder` returned an old value, and the current one exists
  bool replica_is_behind = false;  // `holder` is a replica, and its master has the current value

  bool was_filled = false;       // the fault out-of-memory has hit `holder`
  bool has_new_address = false;  // a node has moved, and still names its old address
  bool is_partitioned = false;   // a partition never heals, and no slot or key is lost
  bool is_unfinished = false;    // completing the operator's task would repair the damage
  bool was_interrupted = false;  // a fault stopped the operator or undid its work
  bool predates_task = false;    // the damage was there before the operator's first change

  bool operator==(const LossFacts&) const = default;
  auto members() const {
    return std::tie(key, slots, holder, successor, has_recovered, was_served_later,
                    holder_was_master, holder_failed, failover_was_forced, was_unreplicated,
                    was_volatile, holder_is_gone, holder_was_empty, is_only_copy, is_stale_read,
                    replica_is_behind, was_filled, has_new_address, is_partitioned, is_unfinished,
                    was_interrupted, predates_task);
  }
};

// The fact that makes a loss `documented`.
struct Excuse {
  enum class Kind : std::uint8_t {
    none,
    unreplicated_write,
    stale_master,
    stale_replica,
    volatile_write,
    only_copy,
    empty_master,
    full_node,
    new_address,
    partition,
    interruption,
    earlier_damage,
  };
  Kind kind = Kind::none;
  bool was_forced = false;  // `holder` had not failed when `successor` replaced it
  std::string key = {}, slots = {}, holder = {}, successor = {};  // as in LossFacts

  bool empty() const { return kind == Kind::none; }
  auto operator<=>(const Excuse&) const = default;
  auto members() { return std::tie(kind, was_forced, key, slots, holder, successor); }
};

struct Rating {
  sim::Severity severity = sim::Severity::permanent;
  Excuse excuse = {};  // empty unless the severity is `documented`
};

// SOURCE: Redis Cluster specification, "Write safety" and "Availability".
Rating classify(const LossFacts& facts);

// The message of its kind says which members a violation has, and what they mean.
struct Violation {
  enum class Kind : std::uint8_t;  // see violation_kinds.h

  std::string property = {};  // the name of the check that reports it
  Kind kind = {};
  std::optional<protocol::SlotRange> slots = {};
  std::string key = {};
  std::vector<std::string> nodes = {};  // names
  protocol::Epoch epoch = 0;
  std::vector<std::string> values = {};  // anything else: values of keys, replies, limits
  sim::Severity severity = sim::Severity::permanent;
  Excuse excuse = {};
  std::string anchor_owner = {};  // the node whose anchor slot `slots` is, if any
  std::string found_by = {};      // see report_as(); empty unless that has been called
  std::optional<std::string> expected_value = {};  // of a wrong read, if only one value is valid
  OutcomeKind key_outcome =
      OutcomeKind::unfinished;  // worse if `key` is unreadable or lost in the end

  // Returns the name of the built-in property that has found the violation.
  const std::string& detected_by() const { return found_by.empty() ? property : found_by; }
  // Returns the outcome of a run that has no other damage; at least `unfinished`.
  OutcomeKind outcome() const;
  auto rank() const { return std::pair(severity, outcome()); }  // The greater is worse.
  // Whether it is an outage or a loss of data that Redis Cluster permits.
  bool is_documented_damage() const { return !excuse.empty() && outcome() >= OutcomeKind::outage; }
  // Attributes the violation to another check: one of Q to "P leads to Q", for example.
  void report_as(const std::string& check);
  void set_rating(const Rating& rating);  // Sets `severity` and `excuse`.
  // Applies `rename` to each member that can contain the ID or the address of a node.
  void rename_nodes(const std::function<std::string(const std::string&)>& rename);

  auto operator<=>(const Violation&) const = default;
  auto members() {
    return std::tie(property, kind, slots, key, nodes, epoch, values, severity, excuse,
                    anchor_owner, found_by, expected_value, key_outcome);
  }
};

}  // namespace slotlab::properties
