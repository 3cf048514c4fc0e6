// The changes of one run. A backend passes each new view of a node (its CLUSTER NODES table) to
// this class, which derives the changes by comparing that view with the previous one. The backends
// are the subclasses: ModelHistory for the model and fuzz::server::Timeline for binaries.
#pragma once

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

// A view does not show why it has changed. This is what the backend knows about that.
struct Evidence {
  std::optional<Reason> failover = {};  // The node has been promoted by this kind of failover.
  std::optional<Reason> reason = {};    // such as a power loss; if unset, requests are considered
  bool has_collision = false;           // The node has resolved a config epoch collision.
  bool has_atomic_import = false;       // It has completed an atomic slot migration.
};

class History {
 public:
  struct Node {
    std::string name;
    SharedView first_view = {}, view = {};  // the first and the last; null if unknown
    std::set<std::string> keys = {};        // as last observed
    Sync sync = Sync::done;                 // whether a replica has its master's data
    unsigned shard = 0;                     // equal for a master, its replicas and its successors
    unsigned cluster = 0;  // equal for nodes that an operator has asked to meet, or that have met
    protocol::SlotRanges never_owned = protocol::kEverySlot;  // unassigned in all its views
    std::multiset<std::string> pending_subcommands = {};      // of CLUSTER, that await a reply
  };

  virtual ~History() = default;

  // Record that an operator sends `args` to `node` in the step named `step`, or gets the reply.
  void record_request(const std::string& node, const protocol::Args& args, std::string step = {});
  void record_reply(const std::string& node, const protocol::Args& args);
  // Records that `node` acknowledges a write. `element`, if set, distinguishes the writes to `key`.
  void record_write(const std::string& node, const std::string& key, const std::string& element);

  const std::vector<Change>& changes() const { return changes_; }  // oldest first
  const std::vector<Node>& nodes() const { return nodes_; }
  std::vector<const Node*> list_running() const;  // the running nodes whose view is known
  // These return null, "" and nullopt if nothing is found. `id` may be a former ID of a node.
  const Node* find_node(std::string_view name) const { return find_by(nodes_, &Node::name, name); }
  std::string find_name(const std::string& id) const { return find_or_default(names_by_id_, id); }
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
  virtual bool is_fix_running() const { return false; }  // redis-cli --cluster fix
  // Returns those of `keys` that the node stores, or nullopt if it cannot be queried.
  virtual std::optional<std::set<std::string>> read_keys(const Node& node,
                                                         const std::vector<std::string>& keys) = 0;
  // Records the changes of a node that the backend has not yet read.
  virtual void catch_up(Node& /*node*/) {}

  Node* find_mutable_node(std::string_view name) { return find_by(nodes_, &Node::name, name); }
  unsigned make_group_id() { return ++last_group_id_; }  // for a new shard or cluster; never 0
  // Fills in the node, time, sender and views of `change`, appends it, and returns its index.
  std::size_t add(const Node& node, Change change, const SharedView& before = {});
  // Replaces the node's view, and returns the previous one. Records no change.
  SharedView set_view(Node& node, SharedView view);
  // Appends the changes between `before` (not null) and the node's present view.
  void record_differences(Node& node, const SharedView& before, const Evidence& evidence);
  // Used instead if the node's ID has changed. Reports then call the old ID `old_id_name`.
  void record_new_id(Node& node, const SharedView& before, const std::string& old_id_name);
  void record_start(Node& node);
  // Updates Node::keys for these slots, and records a deletion if a key is gone.
  void observe_keys(Node& node, const protocol::SlotRanges& slots, Reason reason = {});

  std::vector<Node> nodes_;
  std::map<std::string, std::string> names_by_id_;
  std::string sender_;  // of the message being handled, if known

 private:
  class ViewComparer;  // implements record_differences()

  unsigned last_group_id_ = 0;
  std::vector<Change> changes_;
  std::map<std::pair<std::string, std::string>, AcknowledgedWrite> writes_;  // by key and element
};

}  // namespace slotlab::cause
