// Reads what a server shows beyond the state that the model predicts: further topology replies, its
// redirections, its replication state and its nodes.conf. These values can be checked only by
// comparing them with those of another binary in the same run.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {

// Keeps the values that have changed since the last event.
class ObservationLog {
 public:
  // Logs the fields that differ from the last call with this node and `group`. The group is any
  // label that separates sources of fields. A field that has disappeared is logged as "none".
  void update(std::size_t event, const std::string& node, const std::string& group, Fields fields);
  void add(Observation observation) { observations_.push_back(std::move(observation)); }
  std::vector<Observation> take() { return std::move(observations_); }

 private:
  std::map<std::pair<std::string, std::string>, Fields> latest_;
  std::vector<Observation> observations_;
};

// Returns the fields of a nodes.conf. `is_synced`: the text is what a power loss would leave of it.
Fields describe_nodes_conf(const std::string& text, bool is_synced, const NodeNamer& name_of);

struct Inspection {
  // Sends the commands on one connection, and returns one reply for each.
  std::function<std::vector<Reply>(const std::vector<Args>&)> query;
  NodeNamer name_of;
  std::vector<std::string> keys = {};      // to read, with and without ASKING and READONLY
  std::vector<std::string> peer_ids = {};  // whose failure reports to count
  // Set only in a directed replay. Replication offsets and IDs are then reproducible, so they are
  // recorded, but whatever depends on the offsets of peers is omitted. The map replaces each random
  // replication ID with a number, in the order of their appearance.
  std::map<std::string, std::size_t>* histories = nullptr;

  bool is_replay() const { return histories != nullptr; }
};

// Changes nothing on the server, unless one of the keys has expired.
Fields inspect_server(const Inspection& inspection);

class ReplayObserver {
 public:
  ReplayObserver(const ModelRun& model, ServerGroup& servers) : model_(model), servers_(servers) {}

  // REQUIRES: the server is neither down nor blocked. ERRORS: throws Divergence if it crashes.
  void observe(std::size_t event, ActorId node);
  void read_files(std::size_t event, ActorId node);  // reads nodes.conf; observe() calls this
  void update_state(std::size_t event, ActorId node, Fields state) {
    log_.update(event, model_.name(node), "state", std::move(state));
  }
  void read_logs(std::size_t event);  // keeps the servers' new log lines for take_logs()
  void add(Observation observation) { log_.add(std::move(observation)); }
  std::vector<Observation> take_observations() { return log_.take(); }
  std::vector<Observation> take_logs() { return std::move(output_); }

 private:
  std::vector<std::string> select_keys(ActorId node);

  const ModelRun& model_;
  ServerGroup& servers_;
  ObservationLog log_;
  std::vector<Observation> output_;
  std::map<ActorId, std::size_t> output_sizes_;  // the bytes of each log that were already read
  // The last text read, by node and by whether it is the version that survives a power loss.
  std::map<std::pair<ActorId, bool>, std::string> nodes_confs_;
  std::map<std::string, std::size_t> histories_;  // see Inspection::histories
  std::set<std::string> keys_;  // a bounded set of the keys that any model node has stored
};

}  // namespace slotlab::replay
