// Selects the slots that reshard and rebalance move. Uses integer arithmetic where the real tools
// use floating point.
#pragma once

#include <cstdint>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::oper {

struct SlotMove {
  protocol::Slot slot = 0;
  std::uint8_t from = 0, to = 0;  // indices into Tool::nodes
  bool operator==(const SlotMove&) const = default;
};

// A node's current slots and its rebalance weight.
struct NodeSlots {
  std::uint8_t node = 0;
  std::vector<protocol::Slot> slots;  // ascending
  std::uint16_t weight = 1;           // rebalance only; 0 drains the node
};

// Selects `count` slots to move to node `to`. Each source contributes its lowest slots in
// proportion to its size, rounded up for the largest source and down for the others. Rounding can
// yield fewer than `count` moves.
// SOURCE: redis-cli 7.0.15, clusterManagerComputeReshardTable in src/redis-cli.c.
std::vector<SlotMove> compute_reshard_moves(std::vector<NodeSlots> sources, std::uint8_t to,
                                            std::uint32_t count);

// Returns the moves that make each node's slot count proportional to its weight, or no moves if
// every node is within `threshold` percent of its target.
// SOURCE: redis-cli 7.0.15, clusterManagerCommandRebalance in src/redis-cli.c.
std::vector<SlotMove> compute_rebalance_moves(std::vector<NodeSlots> nodes, std::uint8_t threshold);

}  // namespace slotlab::oper
