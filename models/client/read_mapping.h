// Checks linearizability in polynomial time, given a mapping from each reply to the write that it
// observed. A write, the reads that observed it and the remove that deleted it form a cluster of
// operations (unrelated to Redis Cluster). Clusters do not overlap in a linearization: X precedes Y
// if an operation of X completed before an operation of Y began. The history is linearizable if no
// two clusters precede each other. Each cluster therefore stores only the time of its first reply
// and the latest time at which a further member may begin.
// SOURCE: Gibbons and Korach, Testing shared memories, 1997. Removes are our extension.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace slotlab::client {

// The value of a key, or nullopt if the key does not exist.
using Held = std::optional<std::string>;

enum class OpKind : std::uint8_t { read, write, remove };

struct Op {
  OpKind kind = OpKind::read;
  std::string value;  // Writes only.
  auto members() const { return std::tie(kind, value); }
  bool operator==(const Op&) const = default;
};

// Identifies a pending operation among those on the same key.
using OpId = std::uint16_t;
inline constexpr OpId kNobody = 65535;

// Only the comparison `reply < begin` is meaningful: it is true if the reply came first.
using Moment = std::uint16_t;
inline constexpr Moment kNever = 65535;

struct Cluster {
  Held value;
  OpId writer = kNobody;  // Set while the write is pending and unobserved.
  Moment writer_began = 0;  // 0 if there is no writer.
  Moment first_answer = kNever;
  Moment last_begin = kNever;  // Operations that begin later cannot join.
  // Time of the first reply that implies deletion. Reads that begin later cannot return the value.
  Moment removed = kNever;
  auto members() const {
    return std::tie(value, writer, writer_began, first_answer, last_begin, removed);
  }
  auto operator<=>(const Cluster&) const = default;
};

class ReadMapping {
 public:
  // Starts with no pending operations and a key that holds one of the given values.
  explicit ReadMapping(const std::set<Held>& held);

  void begin(OpId id, const Op& op);
  // Adds one mapping to `out` for each way to explain the reply, and none if it is inconsistent. If
  // there are more than `max_mappings` ways, the reply is left unmapped, which over-approximates
  // the valid histories.
  void answered(OpId id, const Op& op, const Held& seen, std::size_t most,
                std::set<ReadMapping>& out) const;
  // Adds the mapping without the operation to `out`, unless its effect has been observed.
  void refused(OpId id, std::set<ReadMapping>& out) const;
  // Adds the values that the key may hold now to `out`.
  void add_acceptable(std::set<Held>& out) const;

  auto members() const { return std::tie(clusters_, reads_, removes_, effective_, now_); }
  auto operator<=>(const ReadMapping&) const = default;

 private:
  // A candidate assignment of a completed operation to a cluster.
  struct Join {
    std::size_t cluster = 0;
    Moment begin = 0;
    bool removes = false;  // The reply implies that the value was deleted.
    OpId remover = kNobody;  // Another pending operation that deleted it, if any.
  };

  std::vector<Join> joins(OpId id, const Op& op, const Held& seen) const;
  bool demands_nothing(const Join& how) const;
  void join(const Join& how);
  void come_after(Cluster& cluster, Moment begin);
  static ReadMapping closed(ReadMapping mapping, OpId id);
  void forget_unreadable();
  void renumber();

  std::vector<Cluster> clusters_;  // Sorted.
  std::map<OpId, Moment> reads_;  // Start times of pending reads.
  std::map<OpId, Moment> removes_;  // Start times of pending removes not yet in a cluster.
  std::set<OpId> effective_;  // Pending writes and removes that have been observed.
  Moment now_ = 1;
};

}  // namespace slotlab::client
