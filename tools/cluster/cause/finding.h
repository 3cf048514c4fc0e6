// What a check has found in one run, wherever that run comes from: the search, a timed run, a run
// of binaries with random timing, or a run of a program under `test`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "models/properties/violation.h"
#include "sim/base/ranges.h"
#include "sim/time/instant.h"

namespace slotlab {

// Something that a run of the search takes from its environment, and an ordinary run lacks.
struct Need {
  enum class Kind : std::uint8_t {  // from the least to the most
    race,                           // An event overtakes a message or a timer that is on time.
    lost_packets,   // Messages that a node has written are lost when its host fails.
    slow_operator,  // An operator waits between two commands.
    late_message,
    stalled_node,  // It does nothing, although a timer has expired.
    no_times,      // A timer is overdue on a node that does other work.
  };
  enum class Subject : std::uint8_t { gossip, replication, keys, command, timer };

  Kind kind = Kind::race;
  Subject subject = Subject::gossip;
  std::string from = {};             // the sender, or the actor that is late
  std::vector<std::string> to = {};  // the receivers, if it is a message
  // The events of the run after which it begins and with which it ends, from 1, and as clauses.
  std::size_t first = 0, end = 0;
  std::string since = {}, until = {};
  // The lateness if every timer is as short as it can be, or as long; `least` is the smaller.
  sim::Duration least = {}, enough = {};
  bool is_lost = false;  // Its sender crashes, so that it never arrives.

  auto rank() const { return std::pair(kind, least); }  // The greater is less likely.
};

// One line of the story of a run.
struct StoryLine {
  enum class Kind : std::uint8_t {
    reason,   // What a node has decided.
    fault,    // or its end
    step,     // Steps that were taken or skipped, or the place at which the procedure stops.
    refusal,  // An error reply to a step.
    block,    // A node is blocked in MIGRATE.
    need,     // See Need.
    end,
  };
  std::optional<sim::Duration> time = {};  // since the start of the run
  std::string text = {};                   // a sentence
  Kind kind = Kind::reason;
  // Its place in the run: the number of an event of the search, or else `time` in microseconds.
  std::uint64_t moment = 0;
};

// The nodes that have a slot in the end of a run. All are running masters.
struct SlotState {
  protocol::Slot slot = 0;
  std::vector<std::string> owners = {};   // They claim it.
  std::vector<std::string> holders = {};  // They store its keys. Set only with a story.

  auto members() { return std::tie(slot, owners, holders); }  // for serialization
};

// Where an operator has stopped, such as "at step 3", and why, as in ": ERR ...".
struct OperatorStop {
  std::string place = {}, detail = {};

  bool empty() const { return place.empty(); }
  std::string text() const { return place + detail; }
  bool operator==(const OperatorStop&) const = default;
  auto members() { return std::tie(place, detail); }
};

struct Finding {
  enum class Source : std::uint8_t { search, timed_run, random_run };
  // One sentence of the chain of reasons (see chain.h).
  struct Link {
    std::size_t event = 0;  // 0 is the initial state
    std::string node = {}, kind = {}, text = {};
  };

  Source source = Source::search;
  bool is_failure = true;  // If false, Redis Cluster permits the damage.

  // The outcome and its extent.
  properties::Violation violation = {};  // the worst of the run
  properties::Outcome outcome = {};
  std::string headline = {};           // The worst lasting damage, as a clause for a user.
  std::string reason = {};             // For the severity: `violation` with its excuse.
  bool names_outcome = false;          // See checks_outcome().
  std::optional<SlotState> slot = {};  // See select_followed_slot().

  // The causes. They are set only if the question has asked for them.
  std::vector<StoryLine> story = {};  // the faults and the reasons, in the order of time
  std::string mechanism = {};  // The kinds of reason that the damage needs, or "" if none is known.
  std::optional<int> entry = {};                    // in docs/findings.md, if that has this chain
  std::vector<std::string> minority_replicas = {};  // See cause::list_minority_replicas().
  bool has_collision = false;                       // of config epochs, among the causes
  bool has_replaced_blocked_node = false;  // A master is replaced while it is blocked in MIGRATE.
  bool has_ignored_error = false;          // An operator goes on after a step that is refused.
  // These two belong to a run of the search.
  std::vector<Link> chain = {};
  std::uint32_t line = 0;  // The line of the scenario file that has the cause, or 0.

  // How often it occurs: the random runs that end like this one.
  std::uint64_t runs = 0;
  // What a run of the search needs, the least likely first. Unset if that is unknown.
  std::optional<std::vector<Need>> needs = {};
  std::uint64_t faults = 0;  // that occur in the run
  bool has_client = false;   // It was found in a scenario with a client.

  std::optional<std::uint64_t> seed = {};  // It repeats a timed or random run.
  std::string server = {};  // the binaries on which it has occurred, such as "redis 8.8.0", or ""

  bool has_violation() const { return !violation.property.empty(); }
  // Returns the outcome of the damage that is as severe as `violation`.
  properties::OutcomeKind kind() const {
    return is_failure && violation.severity == sim::Severity::permanent ? outcome.permanent
                                                                        : worst_kind();
  }
  // Returns the outcome of all its damage. Of a random run, only the kind is known.
  properties::OutcomeKind worst_kind() const { return std::max(outcome.kind(), outcome.permanent); }
  std::vector<std::string> list_causes() const { return map_to_vector(chain, &Link::text); }
};

// Returns the worst outage or loss of data with an excuse in a range of violations, if any.
std::optional<properties::Violation> find_documented_damage(const auto& violations) {
  std::optional<properties::Violation> worst;
  for (const properties::Violation& each : violations) {
    if (each.is_documented_damage() && (!worst || each.rank() > worst->rank())) worst = each;
  }
  return worst;
}

}  // namespace slotlab
