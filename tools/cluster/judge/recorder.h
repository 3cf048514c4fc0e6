// Records the facts about the past of a run that the judge needs, on every backend.
//
// Most of them decide whether a lost write is documented behaviour or a bug. For example, A
// acknowledges SET k x and crashes, and its replica A1 is promoted without "x". The recorder then
// notes a risk: this failover may have destroyed "x". If "x" is missing in the end, the risk is its
// excuse, unless the owner was seen to have "x" in between.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/clients.h"
#include "models/properties/violation.h"
#include "models/protocol/resp.h"
#include "models/protocol/slot_ranges.h"
#include "sim/system/environment.h"
#include "tools/cluster/judge/key_table.h"

namespace slotlab::cluster {

using properties::LossFacts, properties::Rating, properties::Violation;
using protocol::SlotRanges;

using NodeIndex = std::size_t;  // the position of a node in its scenario

// A fact about a key that can be lost on its own. After two APPENDs, a key has four contents: its
// value "a b", its elements "a" and "b", and kKeyExists. A missing key has only kKeyAbsent.
using KeyContent = std::optional<std::string>;
inline constexpr const char* kKeyExists = "\xff any value";  // no scenario can write this text
inline const KeyContent kKeyAbsent = std::nullopt;           // lost if a deleted key reappears
using KeyContents = std::set<KeyContent>;

// The contents of each key that exists. They belong to an Observer, which has each set once.
class Keyspace {
 public:
  const KeyContents* find(KnownKey key) const {  // null if the key is missing
    return key.index < contents_.size() ? contents_[key.index] : nullptr;
  }
  void set(KnownKey key, const KeyContents* contents);
  bool holds(KnownKey key, const KeyContent& content) const;

 private:
  std::vector<const KeyContents*> contents_;  // by KnownKey::index
};

// What a node says in CLUSTER NODES.
struct NodeView {
  bool is_master = true;
  bool is_alone = false;    // it knows no other node, as after CLUSTER RESET
  bool sends_keys = false;  // it is in a MIGRATE or an atomic migration
  std::optional<NodeIndex> master = {};
  protocol::Epoch epoch = 0;
  SlotRanges importing = {};
  std::vector<SlotRanges> slots = {};  // by node
  std::set<NodeIndex> failed = {};     // those that it flags FAIL
};

// A failover, as its old master has met it.
struct Replacement {
  NodeIndex successor = 0;
  bool has_failed = false;  // the old master was unreachable then, or has been since
  bool was_forced = false;
  bool is_stale = true;       // it has not given up `contested`, and so still accepts writes
  SlotRanges contested = {};  // claimed by both since the promotion
};

struct WonElection {
  NodeIndex master = 0;       // the failed one that the winner has replaced
  protocol::Epoch epoch = 0;  // the config epoch with which it has done so
  auto members() const { return std::tie(master, epoch); }
};

// The last known state of a node, also after it has stopped, and its past.
struct RecordedNode {
  std::string name;
  bool is_master = true;
  std::optional<NodeIndex> master = {};  // set until its promotion has been recorded
  SlotRanges slots = {}, importing = {};
  Keyspace keys = {};
  Keyspace removed = {};               // the last contents of the keys that this master has deleted
  std::set<KnownKey> unreadable = {};  // keys whose entry in `keys` may be outdated
  // The keys of clients that this replica has not received. Samples cannot show that, so only a
  // backend that sees every state knows any.
  std::set<KnownKey> never_held = {};

  NodeIndex shard = 0;        // equal for a master, its replicas and their successors
  bool was_reset = false;     // it has crashed or changed its role
  bool is_shut_down = false;  // by an operator, which is no fault and so excuses nothing
  // The slots that CLUSTER ADDSLOTS has named while this node was down, perhaps without effect.
  SlotRanges added_slots = {};
  // While it is down, the keys that each of its replicas had at the crash. If a procedure discards
  // such a copy, the crash is no excuse.
  std::map<NodeIndex, Keyspace> copies = {};
  std::optional<Replacement> replacement = {};
  std::optional<WonElection> election = {};  // that has made it a master

  void set_key(KnownKey key, const KeyContents* contents);  // null if it is missing
  bool is_stale() const { return replacement && replacement->is_stale; }
  bool owns(KnownKey key) const { return is_master && contains_slot(slots, key.slot); }
  bool owns_or_imports(KnownKey key) const;
  // Returns what would be lost with this node. If it does not serve the key, clients already cannot
  // read the value, so only the existence of the key counts.
  const KeyContents& list_losable_contents(KnownKey key) const;
};

// Returns the slots of a CLUSTER ADDSLOTS or ADDSLOTSRANGE, and none for any other command.
SlotRanges list_added_slots(const protocol::Args& command);

// Reads the nodes of one backend, in no virtual time.
class Observer {
 public:
  virtual sim::Status status(NodeIndex node) const = 0;
  // Whether a partition separates it from a node that is not down.
  virtual bool is_partitioned(NodeIndex node) const = 0;
  virtual std::optional<NodeView> read_view(NodeIndex node) = 0;  // nullopt if it does not reply
  // Updates `keys` in `recorded`, which belongs to the node. Returns false if it does not reply.
  virtual bool read_keys(NodeIndex node, const KnownKeys& keys, RecordedNode& recorded) = 0;

 protected:
  ~Observer() = default;
};

// A value that can be copied. It knows only what has been observed, and an unknown fact excuses
// nothing.
class Recorder {
 public:
  // `nodes` have their names, roles, slots and keys. `keys` may grow, and must outlive all copies.
  Recorder(const KeyTable& keys, std::vector<RecordedNode> nodes);

  // Reads a node, and brings the risks of `keys` up to date with what it holds.
  void observe(Observer& observer, NodeIndex node, const KnownKeys& keys);
  void observe_all(Observer& observer, const KnownKeys& keys);
  // Reads only the keys, and leaves the risks alone.
  void observe_keys(Observer& observer, NodeIndex node, const KnownKeys& keys);

  // The events. Each takes the state that was last observed as the one before it. For a crash,
  // call record_fault(), observe() of each replica, record_copies(), observe() of the node, and
  // record_memory_loss(), in this order.
  void record_fault(NodeIndex node, bool is_crash);
  void record_copies(NodeIndex node);  // It crashes. Its replicas must have been observed.
  // The node loses its keys, except for those that it has `saved` and will load again.
  void record_memory_loss(NodeIndex node, const Keyspace& saved);
  void record_last_save(NodeIndex node);  // It has saved all its keys after all.
  void record_shutdown(NodeIndex node) { nodes_[node].is_shut_down = true; }
  void record_repair(const Observer& observer, const SlotRanges& slots);  // of list_added_slots()
  void record_new_master(NodeIndex replica, NodeIndex master);
  void record_restart(Observer& observer, NodeIndex node);
  // Returns each master that has been replaced, with its successor.
  std::vector<std::pair<NodeIndex, NodeIndex>> record_promotion(Observer& observer, NodeIndex node,
                                                                bool was_forced);
  // A node has acknowledged a write. Its reply may be late, so this adds to observe().
  void record_write(NodeIndex node, KnownKey key, const KeyContent& content);
  // Rates the first wrong reply for a key when it arrives, since later faults cannot explain it.
  void record_wrong_reply(Observer& observer, const properties::WrongReply& reply);

  // Finds the crash or failover, if any, that excuses the loss of `content`. The nodes in `gone`
  // are permanently down.
  Rating rate_loss(KnownKey key, const KeyContent& content, const std::set<NodeIndex>& gone) const;
  // Whether even the crashed nodes have only other values of the key, and no fault explains that.
  bool is_destroyed(KnownKey key, const KeyContents& valid) const;
  // Rates a reply of `node` that has none of the `valid` contents.
  Rating rate_wrong_read(KnownKey key, const KeyContents& valid, bool is_nil,
                         std::optional<NodeIndex> node, const std::set<NodeIndex>& gone) const;

  const KeyTable& keys() const { return *keys_; }
  const std::vector<RecordedNode>& nodes() const { return nodes_; }
  // The undone failovers and the wrong replies, which no later state shows.
  const std::vector<Violation>& past_violations() const { return past_violations_; }
  bool had_fault() const { return had_fault_; }
  bool has_risks() const { return !risks_.empty(); }  // now or earlier
  // Returns those of `keys` that the node owns, and of which it holds a content that is at risk.
  KnownKeys list_keys_at_risk(NodeIndex node, const KnownKeys& keys) const;

  // Canonical. A run that repeats a cycle eventually stops changing it.
  void encode(sim::Encoder& out) const;

 private:
  // Why a content may have been destroyed: a failover, or without a successor a crash of `holder`.
  struct Risk {
    NodeIndex holder = 0;
    std::optional<NodeIndex> successor = {};
    bool has_failed = false, was_forced = false;
    auto members() const { return std::tie(holder, successor, has_failed, was_forced); }
  };
  using KeyRisks = boost::container::flat_map<KeyContent, Risk>;

  void record_view(NodeIndex node, const NodeView& view);
  void detect_undone_failover(NodeIndex successor, const SlotRanges& earlier, const NodeView& view);
  std::vector<std::pair<NodeIndex, NodeIndex>> resolve_rival_elections(NodeIndex node,
                                                                       const Keyspace& replicated);
  void replace_master(NodeIndex master, Replacement replacement, const Keyspace& replicated);
  void add_unreplicated_risks(KnownKey key, const Risk& failover, const Keyspace& replicated);
  void add_migrated_write_risks(KnownKey key, const Risk& failover);
  Rating rate_stale_read(KnownKey key, const KeyContents& valid, bool is_nil,
                         NodeIndex reader) const;
  Risk describe_failover(NodeIndex master) const;
  LossFacts describe_risk(KnownKey key, const Risk& risk) const;
  const KeyRisks& list_risks(KnownKey key) const;
  void add_risk(KnownKey key, const KeyContent& content, const Risk& risk);
  void dismiss_survivors(NodeIndex node, const KnownKeys& keys, bool is_partitioned);

  const KeyTable* keys_;
  std::vector<RecordedNode> nodes_;
  std::vector<KeyRisks> risks_;  // by KnownKey::index
  std::vector<Violation> past_violations_;
  bool had_fault_ = false;
};

}  // namespace slotlab::cluster
