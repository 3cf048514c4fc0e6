// Node identities, and the directory that maps them to names and addresses. This is the only
// information that nodes, operators and clients share outside messages.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/parallel/input_watch.h"
#include "sim/system/actor.h"

namespace slotlab::protocol {

using Epoch = std::uint64_t;  // config epoch or current epoch

// Index of a node identity (a 40-digit id) in the Directory. An identity is not a process: CLUSTER
// RESET HARD gives a process a new one.
enum class NodeId : std::uint8_t {};
inline constexpr NodeId kNoNode{255};
constexpr std::size_t index(NodeId id) { return static_cast<std::size_t>(id); }

// The name, id and address of one node identity.
struct Identity {
  std::string name = {};               // name in scenarios and traces: "A", "B1"
  std::string id = {};                 // 40 lower-case hexadecimal digits
  sim::ActorId actor = sim::kNoActor;  // the process that has this identity
  std::string ip = "127.0.0.1";
  std::uint16_t port = 0;
  std::string hostname = {};  // announced host name, if any

  std::string address() const { return ip + ":" + std::to_string(port); }
  std::uint16_t bus_port() const { return static_cast<std::uint16_t>(port + 10000); }
};

class IdComparisons;

// A search varies the initial order in three nested ways: the IDs; also the config epochs below the
// greatest; and also which master has the greatest. Way N is the open input with the bit N, so
// whatever reads one of them reads the later ones too.
inline constexpr sim::OpenInputs kIdOrder = 0b111, kLowerEpochOrder = 0b110, kGreatestEpoch = 0b100;

// All identities that may occur in a run, indexed by NodeId. Epoch collisions are resolved by
// comparing the 40-digit ids (has_smaller_id()), not the indices.
struct Directory {
  std::vector<Identity> identities;
  // For each identity, its replacement after CLUSTER RESET HARD, or kNoNode if none is left.
  std::vector<NodeId> after_reset;
  // If set, records the calls of has_smaller_id(). Copies of the directory share it.
  std::shared_ptr<IdComparisons> comparisons = {};
  Epoch greatest_initial_epoch = 0;  // of the config epochs

  // ERRORS: std::out_of_range for kNoNode.
  const Identity& operator[](NodeId id) const { return identities.at(index(id)); }
  std::size_t count() const { return identities.size(); }
  // Only these three may order IDs or config epochs, since they note which open input decides.
  bool has_smaller_id(NodeId a, NodeId b) const;
  bool is_older(Epoch a, Epoch b) const {
    if (a != b) note_epoch_order(std::min(a, b), std::max(a, b));
    return a < b;
  }
  // Whether `epoch` equals `greatest`, which is at least the current epoch, and is not 0.
  bool is_greatest(Epoch epoch, Epoch greatest) const {
    note_epoch_order(epoch, greatest);
    return epoch != 0 && epoch == greatest;
  }
  NodeId by_id(std::string_view id) const;  // kNoNode if unknown
  NodeId by_name(std::string_view name) const;
  NodeId by_address(std::string_view ip, std::uint16_t port) const;

 private:
  void note_epoch_order(Epoch lower, Epoch higher) const;
};

}  // namespace slotlab::protocol
