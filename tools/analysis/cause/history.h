// The changes of one run. A backend passes each new view of a node (its CLUSTER NODES table) to
// this class, which derives the changes by comparing that view with the previous one. The backends
// are the subclasses: ModelHistory for the model and fuzz::server::Timeline for binaries.
#pragma once

#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/cause/change.h"

namespace slotlab::cause {

struct AcknowledgedWrite {
  std::string node;
  sim::Instant time;
};

class History {
 public:
  struct Node {
    std::string name;
    SharedView first_view = {}, view = {};  // the first and the last; null if unknown
    std::set<std::string> keys = {};        // as last observed
    Change::Sync sync = Change::Sync::done;
    unsigned shard = 0;    // equal for a master, its replicas and its successors
    unsigned cluster = 0;  // equal for nodes that an operator has asked to meet, or that have met
    protocol::SlotRanges never_owned = protocol::kEverySlot;  // unassigned in all its views

    // A view does not show why it has changed, so the backend notes the cause here before it calls
    // record_differences(). That clears the two flags, and `promotion` once it has used it.
    std::vector<std::string> requests = {};        // the CLUSTER subcommands that await a reply
    std::optional<Change::Reason> promotion = {};  // the kind of failover that promotes it
    std::optional<Change::Reason> reason = {};     // takes precedence over `requests`
    // It has just resolved a config epoch collision, or completed an atomic slot migration.
    bool has_collision = false, has_atomic_import = false;
  };

  virtual ~History() = default;

  // Record that an operator sends `args` to `node` in the step named `step`, or gets the reply.
  void record_request(const std::string& node, const protocol::Args& args, std::string step = {});
  void record_reply(const std::string& node, const protocol::Args& args);
  // Records that `node` acknowledges a write. `element`, if set, distinguishes the writes to `key`.
  void record_write(const std::string& node, const std::string& key, const std::string& element);

  const std::vector<Change>& changes() const { return changes_; }  // oldest first
  const std::vector<Node>& nodes() const { return nodes_; }
  std::vector<const Node*> list_running() const;         // the running nodes whose view is known
  const Node* find_node(const std::string& name) const;  // null if there is none
  std::string find_name(const std::string& id) const;    // "" if no node has had this ID
  std::optional<AcknowledgedWrite> find_write(const std::string& key,
                                              const std::string& element) const;

  // Whether every event is visible, as in the model. If so, an unrecorded change did not happen.
  virtual bool is_complete() const = 0;
  virtual const std::vector<std::string>& keys() const = 0;  // the keys that are tracked
  virtual bool is_running(const Node& node) const = 0;
  // Whether `line`, an entry of some view, has the present address of `node`.
  virtual bool has_address(const Node& /*node*/, const protocol::NodeLine& /*line*/) const {
    return true;
  }
  virtual bool has_automatic_failover() const { return true; }

 protected:
  virtual sim::Instant now() const = 0;
  // Returns those of `keys` that the node stores, or nullopt if it cannot be queried.
  virtual std::optional<std::set<std::string>> read_keys(const Node& node,
                                                         const std::vector<std::string>& keys) = 0;
  // Records the changes of a node that the backend has not yet read.
  virtual void catch_up(Node& /*node*/) {}

  Node* find_mutable_node(const std::string& name);
  // Fills in the node, time, sender and views of `change`, and appends it.
  void add(const Node& node, Change change, const SharedView& before = {});
  // Replaces the node's view, and returns the previous one. Records no change.
  SharedView set_view(Node& node, SharedView view);
  // These two append the changes between `before` (not null) and the node's present view.
  void record_differences(Node& node, const SharedView& before);
  void record_new_id(Node& node, const SharedView& before, const std::string& old_name);
  void record_start(Node& node);
  // Updates Node::keys for these slots, and records a deletion if a key is gone.
  void observe_keys(Node& node, const protocol::SlotRanges& slots, Change::Reason reason = {});

  std::vector<Node> nodes_;
  std::map<std::string, std::string> names_;  // by ID
  std::string sender_;                        // of the message being handled, if known
  unsigned next_group_ = 1;                   // the next unused number of a shard or cluster
  unsigned running_fixes_ = 0;                // of redis-cli --cluster fix

 private:
  Change::Reason find_reason(const Node& node, std::initializer_list<const char*> commands) const;
  void add_promotion(Node& node, const SharedView& before);
  Change::Reason add_gains(Node& node, const SharedView& before);
  void add_epoch(Node& node, const SharedView& before, Change::Reason gain);
  void add_releases(Node& node, const SharedView& before);
  void add_open_slots(Node& node, const SharedView& before);
  void add_import_abort(Node& node, const SharedView& before, const protocol::OpenSlot& open);
  void add_follow(Node& node, const SharedView& before);
  // Adds to the last change the keys in `slots` that `holder` has stored and `other` lacks.
  void compare_keys(Node& holder, Node* other, const protocol::SlotRanges& slots);

  std::vector<Change> changes_;
  std::map<std::pair<std::string, std::string>, AcknowledgedWrite> writes_;  // by key and element
};

}  // namespace slotlab::cause
