// Records the changes of role, epoch, owner and keys in a run on server binaries, for its trace and
// for the cause of a failure. They come from each server's log and nodes.conf, which a server
// rewrites with each change, so a node need not reply. Valkey saves SETSLOT slightly later.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/cluster/monitor/monitor.h"

namespace slotlab::fuzz::server {

using cluster::SlotRanges;
using SharedView = std::shared_ptr<const properties::LocalView>;

inline const SlotRanges kEverySlot = {{0, protocol::kSlots - 1}};

inline SlotRanges intersect_ranges(const SlotRanges& a, const SlotRanges& b) {
  return cluster::subtract_ranges(a, cluster::subtract_ranges(a, b));
}

inline bool contains_slot(const SlotRanges& slots, protocol::Slot slot) {
  return std::ranges::any_of(
      slots, [&](protocol::SlotRange range) { return range.first <= slot && slot <= range.last; });
}

inline bool contains_slot(const std::vector<protocol::OpenSlot>& slots, protocol::Slot slot) {
  return std::ranges::count(slots, slot, &protocol::OpenSlot::slot) > 0;
}

// Returns true if the view's own node claims the slot. `view` may be null.
inline bool is_claimed(const SharedView& view, protocol::Slot slot) {
  return view && contains_slot(view->myself().slots, slot);
}

struct Change {
  enum class Kind : std::uint8_t {
    promotion,         // `node` replaces its master `peer`, and claims `slots`
    detachment,        // it leaves its master `peer` without a failover, as in CLUSTER RESET
    follow,            // it becomes a replica of `peer`; `slots` are those that it was importing
    epoch,             // the config epoch of a master changes
    gain,              // it claims `slots`, which it had listed under `peer`
    release,           // it no longer claims `slots`, and lists them under `peer`
    import,            // it starts to import `slots` from `peer`
    migration,         // it starts to migrate `slots` to `peer`
    closure,           // it stops importing `slots` without claiming them
    rollback,          // it stops migrating `slots` to `peer`, and still claims them
    deletion,          // it no longer stores `keys`
    merge,             // it adds `peer`, a node of another cluster; both have owners for `slots`
    edit,              // a script edits its nodes.conf
    start,             // it has restarted
    new_id,            // it has a new ID; the old one claimed `slots`
    request,           // an operator sends it `args`
    pause_timeout,     // it resumes writes during the handoff of an atomic migration
    rejected_payload,  // it cannot load a key of a newer RDB version
    remark,            // only for the trace
  };
  enum class Reason : std::uint8_t {
    other,  // gossip, or unknown
    // Of a promotion:
    election,
    manual,
    forced,
    takeover,
    old_votes,  // it did not start an election
    // Of the other kinds:
    import,     // the end of a migration with SETSLOT
    atomic,     // the end of an atomic migration
    collision,  // of config epochs
    fix,        // --cluster fix is running
    command,    // of an operator; for a merge, CLUSTER MEET or a tool
    power_loss,
    restart,
  };
  // Why a replica may lack its master's data.
  enum class Sync : std::uint8_t { done, new_shard, restarted, demoted };

  Kind kind = Kind::remark;
  std::string node = {}, peer = {};  // `peer` may be empty
  SlotRanges slots = {};
  Reason reason = Reason::other;
  std::string text = {};  // for the trace; empty if another event shows the change
  // For a promotion, the keys that only `peer` stores. For a release, a closure or a follow, those
  // of `slots` that `node` has stored and `peer` does not; for a rollback, the reverse. For a
  // request, those that it deletes.
  std::vector<std::string> keys = {};
  protocol::Args args = {};
  // At the time of the change:
  sim::Instant time = {};
  SharedView before = {}, after = {};  // the views of `node`; null if they are unknown
  SharedView peer_view = {};
  unsigned shard = 0;  // of `node`; equal for a master, its replicas and its successors
  Sync sync = Sync::done;
};

struct AcknowledgedWrite {
  std::string node;
  sim::Instant time;
};

class Timeline {
 public:
  struct Node {
    std::string name;
    SharedView view = {};  // the last one that it has saved
    Change::Sync sync = Change::Sync::done;
    unsigned shard = 0;
    unsigned cluster = 0;    // equal for nodes that an operator has asked to meet, or that have met
    unsigned component = 0;  // equal for nodes that have met
    SlotRanges never_owned = kEverySlot;  // without an owner in all its views

    sim::process::HostId host = 0;
    std::uint64_t activations = 0;
    sim::Instant update_time = {};
    std::size_t log_offset = 0;
    std::string config = {}, address = {};
    std::set<std::string> keys = {};         // as last observed
    std::vector<std::string> requests = {};  // the CLUSTER subcommands that await a reply
    // From the log, until the change that they explain is saved.
    Change::Reason failover = Change::Reason::election;
    std::optional<Change::Reason> promotion = {};
    bool has_candidacy = false, has_collision = false, has_atomic_import = false;
    bool has_lost_power = false, is_being_edited = false, has_new_id = false;
  };

  // `keys` are those to track; the list may grow. It and `cluster` must outlive the timeline.
  Timeline(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
           const std::vector<std::string>& keys);

  // Call after every event of the simulation. Cheap if nothing has changed.
  void update();
  // Call after the files of a node that is down have changed.
  void record_file_change(const std::string& node, bool is_power_loss);
  void record_request(const std::string& node, const protocol::Args& args);
  void record_reply(const std::string& node, const protocol::Args& args, bool is_error);
  void record_write(const std::string& node, const std::string& key, const std::string& element);
  // Call when a tool starts, with the nodes that it is given, and when it ends. `tool` identifies
  // the process.
  void record_tool_start(const std::string& tool, const std::string& subcommand,
                         const std::vector<std::string>& nodes);
  void record_tool_end(const std::string& tool, const std::string& subcommand, bool has_sent_meet);

  const std::vector<Change>& changes() const { return changes_; }  // oldest first
  const std::vector<Node>& nodes() const { return nodes_; }
  const std::vector<std::string>& keys() const { return keys_; }
  std::optional<AcknowledgedWrite> find_write(const std::string& key,
                                              const std::string& element) const;
  std::string find_name(const std::string& id) const;  // "" if no node has had it

 private:
  Node* find_node(const std::string& name);  // null if there is none
  Change& add(const Node& node, Change change, const SharedView& before = {});
  void join(unsigned Node::* group, const Node& a, const Node& b);
  void update_address(Node& node);
  void end_meeting(const std::string& request, bool is_refused);
  bool is_merge_requested(const Node& a, const Node& b);

  void update(Node& node);
  bool read_log(Node& node);  // false if it has no new line
  void read_log_line(Node& node, std::string_view line);
  SharedView read_view(Node& node);  // null if it is unchanged or cannot be parsed
  void compare_views(Node& node);
  Change::Reason find_reason(const Node& node, std::initializer_list<const char*> commands) const;
  void add_merges(Node& node, const SharedView& before);
  void add_promotion(Node& node, const SharedView& before);
  Change::Reason add_gains(Node& node, const SharedView& before);
  void add_epoch(Node& node, const SharedView& before, Change::Reason gain);
  void add_releases(Node& node, const SharedView& before);
  void add_open_slots(Node& node, const SharedView& before);
  void add_closure(Node& node, const SharedView& before, const protocol::OpenSlot& open);
  void add_follow(Node& node, const SharedView& before);

  void observe_keys(Node& node, const SlotRanges& slots, Change::Reason reason = {});
  void record_moved_keys(Node& source, const protocol::Args& migrate);
  // Sets the keys of the last change to those of `slots` that only `holder` has stored.
  void compare_keys(Node& holder, Node* other, const SlotRanges& slots);

  cluster::ProcessCluster& cluster_;
  const std::vector<std::string>& keys_;
  std::vector<Node> nodes_;
  std::map<std::string, std::string> names_;  // by ID
  std::map<std::pair<std::string, std::string>, AcknowledgedWrite> writes_;
  std::vector<Change> changes_;
  // The nodes that each unanswered MEET or running tool may join, by the text of the request.
  std::multimap<std::string, std::vector<std::string>> meetings_;
  sim::Duration handshake_timeout_;
  sim::Instant last_meeting_ = {};
  unsigned next_group_ = 1;  // the next unused number of a shard or cluster
  unsigned running_fixes_ = 0;
};

}  // namespace slotlab::fuzz::server
