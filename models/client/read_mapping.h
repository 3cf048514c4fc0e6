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
using RegisterValue = std::optional<std::string>;

enum class OpKind : std::uint8_t { read, write, remove };

struct Op {
  OpKind kind = OpKind::read;
  std::string value;  // Writes only.
  auto members() const { return std::tie(kind, value); }
  bool operator==(const Op&) const = default;
};

// Identifies a pending operation among those on the same key.
using OpId = std::uint16_t;
inline constexpr OpId kNoOpId = 65535;

// Only the comparison `reply < begin` is meaningful: it is true if the reply came first.
using LogicalTime = std::uint16_t;
inline constexpr LogicalTime kNever = 65535;

struct OpCluster {
  RegisterValue value;
  OpId writer = kNoOpId;         // Set while the write is pending and unobserved.
  LogicalTime writer_began = 0;  // 0 if there is no writer.
  LogicalTime first_reply = kNever;
  LogicalTime last_begin = kNever;  // Operations that begin later cannot join.
  // Time of the first reply that implies deletion. Reads that begin later cannot return the value.
  LogicalTime removed = kNever;
  auto members() const {
    return std::tie(value, writer, writer_began, first_reply, last_begin, removed);
  }
  auto operator<=>(const OpCluster&) const = default;
};

class ReadMapping {
 public:
  // Starts with no pending operations and a key that holds one of the given values.
  explicit ReadMapping(const std::set<RegisterValue>& values);

  void begin(OpId id, const Op& op);
  // Adds one mapping to `out` for each way to explain the reply, and none if it is inconsistent. If
  // there are more than `max_mappings` ways, the reply is left unmapped, which over-approximates
  // the valid histories, and the result is false.
  bool complete(OpId id, const Op& op, const RegisterValue& observed, std::size_t max_mappings,
                std::set<ReadMapping>& out) const;
  // Adds the mapping without the operation to `out`, unless its effect has been observed.
  void reject(OpId id, std::set<ReadMapping>& out) const;
  // Adds the values that the key may hold now to `out`.
  void add_possible_values(std::set<RegisterValue>& out) const;

  auto members() const { return std::tie(clusters_, reads_, removes_, effective_, now_); }
  auto operator<=>(const ReadMapping&) const = default;

 private:
  // A candidate assignment of a completed operation to a cluster.
  struct Join {
    std::size_t cluster = 0;
    LogicalTime begin = 0;
    bool removes = false;    // The reply implies that the value was deleted.
    OpId remover = kNoOpId;  // Another pending operation that deleted it, if any.
  };

  std::vector<Join> find_joins(OpId id, const Op& op, const RegisterValue& observed) const;
  bool is_unconstrained(const Join& candidate) const;
  void join(const Join& candidate);
  void update_precedence(OpCluster& cluster, LogicalTime begin);
  static ReadMapping retire(ReadMapping mapping, OpId id);
  void prune_unobservable();
  void renumber();

  std::vector<OpCluster> clusters_;      // Sorted.
  std::map<OpId, LogicalTime> reads_;    // Start times of pending reads.
  std::map<OpId, LogicalTime> removes_;  // Start times of pending removes not yet in a cluster.
  std::set<OpId> effective_;             // Pending writes and removes that have been observed.
  LogicalTime now_ = 1;
};

}  // namespace slotlab::client
