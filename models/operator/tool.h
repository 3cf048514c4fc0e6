// Models of cluster management tools. A tool is an operator that first probes each node for its
// local view, then computes the Plan that the real tool would execute, and runs it. A restarted
// tool probes again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "models/operator/plan.h"
#include "models/operator/slot_selection.h"
#include "models/protocol/directory.h"
#include "models/protocol/slot_ranges.h"

namespace slotlab::oper {

enum class ToolKind : std::uint8_t {
  reshard,    // moves one slot, or a number of slots, to a node
  fix,        // closes the open slots, and assigns those without an owner
  resume,     // completes an interrupted migration; it has no versions
  rebalance,  // distributes slots over the masters by weight
};

// The implementation to model. They differ in command order and in how fix repairs a slot.
enum class ToolVersion : std::uint8_t {
  redis_trib_3_0,
  redis_cli_7_0,
  valkey_cli_8_0,
  // These migrate atomically, and have only reshard and rebalance.
  redis_cli_8_10,
  valkey_cli_9_1_atomic,  // with --cluster-use-atomic-slot-migration
};
// The names in scenario files, indexed by ToolKind and by ToolVersion.
inline constexpr const char* kToolKindNames[] = {"reshard", "fix", "resume", "rebalance"};
inline constexpr const char* kToolVersionNames[] = {"3.0", "7.0", "8.0", "8.10", "9.1 atomic"};

inline bool is_atomic(ToolVersion version) { return version >= ToolVersion::redis_cli_8_10; }

// Returns the steps with which a tool migrates `ranges` atomically: one command, then polls until
// the migration has ended. The tool's timeout of an hour is not modelled.
// REQUIRES: is_atomic(version), and `ranges` is not empty.
// SOURCE: the commands that valkey-cli 9.1.0 sends; the description of redis/redis#15338.
Plan make_atomic_migration(ToolVersion version, const std::vector<protocol::SlotRange>& ranges,
                           const std::string& from, const std::string& to);

// The options that name no slot or node.
struct ToolOptions {
  ToolKind kind = ToolKind::fix;
  ToolVersion version = ToolVersion::redis_cli_7_0;
  bool replace = false;                 // --cluster-replace
  std::uint16_t batch = kDefaultBatch;  // --cluster-pipeline: keys per MIGRATE, 1..1000
  bool unreachable_masters = false;     // fix: --cluster-fix-with-unreachable-masters
  bool search_multiple_owners = false;  // fix: --cluster-search-multiple-owners
  std::uint16_t count = 0;              // reshard: number of slots to move; 0 moves only `slot`
  std::uint8_t threshold = 2;           // rebalance: tolerated imbalance, 0..100 %
  bool use_empty_masters = false;       // rebalance: include masters without slots
  bool finds_slots = false;             // fix and resume: they are not limited to `slot`
  bool awaits_stability = true;         // resume: it probes an unstable cluster again
  bool selects_slots() const { return kind == ToolKind::rebalance || count > 0; }
  bool names_slot() const { return !selects_slots() && !finds_slots; }
  bool is_recovery() const { return kind == ToolKind::fix || kind == ToolKind::resume; }
  bool operator==(const ToolOptions&) const = default;
};

std::string format_tool_name(const ToolOptions& tool);  // "fix 7.0" or "resume"

struct Tool : ToolOptions {
  protocol::Slot slot = 0;
  std::uint8_t from = 0, to = 0;               // reshard: indices into `nodes`
  std::vector<protocol::Identity> nodes = {};  // in the order in which the tool visits them
  std::vector<std::uint8_t> sources = {};      // reshard with `count`: indices into `nodes`
  std::vector<std::uint16_t> weights = {};     // rebalance: indexed by node; defaults to 1
  // For a reduced cluster: the slots that it lacks, by the slot with which they change their owner.
  // The tool plans with all slots, and skips the moves of these.
  std::map<protocol::Slot, std::vector<protocol::Slot>> omitted_slots = {};
  // The slots that must have an owner, and for fix those of them that can have keys.
  protocol::SlotRanges all_slots = {}, slots_with_keys = {};
  std::vector<SlotMove> moves = {};       // resume: those that were planned, between shards
  std::vector<std::uint8_t> shards = {};  // resume: indexed by node
};

// Sentinel for an absent index into Tool::nodes.
inline constexpr std::uint8_t kNoNodeIndex = 255;

// One line of a reply to CLUSTER NODES.
struct ListedNode {
  bool master = false, failed = false, suspected = false;
  std::uint8_t replica_of = kNoNodeIndex;
  std::uint64_t epoch = 0;  // 0 for a replica
  protocol::SlotRanges slots = {};
  std::map<protocol::Slot, std::uint8_t> migrating = {}, importing = {};  // each with its peer
  void encode(sim::Encoder& out) const;
  bool operator==(const ListedNode&) const = default;
};

// The state that one node reported about itself. Peers are indices into Tool::nodes.
struct NodeReport {
  bool replied = false;
  bool master = false;
  bool owns = false;
  std::uint8_t migrating_to = kNoNodeIndex;
  std::uint8_t importing_from = kNoNodeIndex;
  std::optional<std::uint16_t> keys;  // nullopt if COUNTKEYSINSLOT was not sent or failed
  bool listed = false;                // the first node that replied lists this node as a master
  bool open = false;                  // at least one slot is migrating or importing
  std::vector<protocol::Slot> slots;  // owned slots, ascending; only if Tool::selects_slots()
  // Only for resume, and for a fix that has yet to find its slots.
  std::map<std::uint8_t, ListedNode> table = {};
  std::string version = {};  // resume
  bool is_slot_open() const {
    return replied && (migrating_to != kNoNodeIndex || importing_from != kNoNodeIndex);
  }
  auto members() const {
    return std::tie(replied, master, owns, migrating_to, importing_from, keys, listed, open, slots,
                    table, version);
  }
  bool operator==(const NodeReport&) const = default;
};

// Returns the probe steps: CLUSTER NODES for each node in order, each followed by COUNTKEYSINSLOT
// if the tool names a slot, or by INFO for resume.
Plan make_probe_steps(const Tool& tool);
// Records the reply to the probe step with index `probe` in `snapshots`.
void record_probe_reply(const Tool& tool, std::size_t probe, const std::string& text,
                        std::int64_t number, std::vector<NodeReport>& snapshots);

// What ties have shown of the order in which the real tool lists the nodes. That list begins with
// the node on its command line, and goes on in the order of a hash table. Each pair has the indices
// into Tool::nodes of an earlier and a later node. The relation is transitive.
using Precedence = std::set<std::pair<std::uint8_t, std::uint8_t>>;
// Records that `winner` precedes the other nodes of a tie. REQUIRES: none of them precedes it.
void record_winner(std::uint8_t winner, const std::vector<std::uint8_t>& tied_nodes,
                   Precedence& precedence);

struct ToolPlan {
  Plan steps;                      // empty if there is nothing to do
  std::string error;               // non-empty if the tool declines to run
  std::string idle_reason = {};    // reshard and rebalance: why there is nothing to do, as a clause
  bool has_missed_master = false;  // fix: it needs --cluster-fix-with-unreachable-masters
  bool probes_again = false;       // instead of ending, because the cluster is not stable yet
  // After the steps, the tool runs again for each of these, as if it had been given that slot.
  std::vector<protocol::Slot> found_slots = {};
  std::string final_error = {};  // non-empty if the tool stops after its steps; it must have some
  // fix: the nodes that could each become the owner, if there are several. `steps` has the first.
  std::vector<std::uint8_t> tied_nodes = {};
};
// Computes the tool's next steps from the probe results.
// SOURCE: redis-cli 7.0.15, clusterManagerMoveSlot and clusterManagerFixOpenSlot in
// src/redis-cli.c; redis-trib.rb 3.0.7, move_slot and fix_open_slot.
ToolPlan compute_plan(const Tool& tool, std::vector<NodeReport> snapshots,
                      const Precedence& precedence = {});

}  // namespace slotlab::oper
