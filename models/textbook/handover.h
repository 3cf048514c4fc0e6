// An abstract model of the handover proposal, for one slot and one key. Only the number of
// handovers is bounded. Any replica may be promoted at any time, a deposed master may continue for
// any time, and a node that is down is one that takes no step. The members of a shard are fixed.
// SOURCE: docs/handover.md.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "sim/search/space.h"

namespace slotlab::textbook::handover {

inline constexpr std::size_t kMaxNodes = 9, kMaxVersions = 16;
inline constexpr std::uint8_t kNone = 7;  // greater than any shard

struct Participant {
  std::uint16_t term = 0;  // that it leads or follows
  bool is_master = false;
  std::uint8_t version = 0, owner = 0;  // its record; the owner is a shard
  std::uint8_t target = kNone;          // set only in the owner's shard
  bool has_key = false;
  std::uint8_t acks = 0;  // bit i: member i has copied this master's present state
  auto operator<=>(const Participant&) const = default;
};

struct State {
  std::array<Participant, kMaxNodes> nodes = {};  // ordered by shard
  // The messages that were ever sent, and may arrive at any time. By version, one bit per shard:
  std::array<std::uint8_t, kMaxVersions> records = {};
  std::array<std::uint8_t, kMaxVersions> receipts = {};  // that shard has stored the key
  bool operator==(const State&) const = default;
};

struct Transition {
  enum class Kind : std::uint8_t {
    learn,      // the record (`number`, `shard`)
    follow,     // the term `number`, as a replica
    promote,    // to the master of the term `number`
    copy,       // the state of the master of its term
    pin,        // SETSLOT MIGRATING to `shard`
    restore,    // the key arrives, from any MIGRATE or snapshot
    confirm,    // sends a receipt
    remove,     // the key, for which it has a receipt
    hand_over,  // creates the next record
    unpin,      // only in a control
  };
  Kind kind = Kind::learn;
  std::uint8_t node = 0, shard = 0;
  std::uint16_t number = 0;
};

// A weakened design, which must have a counterexample.
enum class Control : std::uint8_t {
  none,
  destination_creates,
  replica_creates,
  no_setslot_wait,
  no_restore_wait,
  importing_without_record,
  no_pin,
  no_seal,
  no_fsync,
};

struct Specification {
  std::vector<std::uint8_t> shard_of = {};  // by node, ascending
  std::uint8_t max_version = kMaxVersions - 1;
  Control control = Control::none;

  // Takes the step and returns true, or returns false and changes nothing if it is not enabled.
  bool take(State& state, Transition step) const;
  // Returns replica `node` after it has copied `master`.
  Participant copy(Participant replica, std::size_t node, const Participant& master) const;
};

// `parameters` is MEMBERS-HANDOVERS[-CONTROL], with one digit per shard: "32-2", "22-1-no-pin".
// ERRORS: throws InputError if they are invalid.
std::unique_ptr<sim::Space> make_space(std::string_view parameters);

}  // namespace slotlab::textbook::handover
