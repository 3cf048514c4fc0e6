// Reads what a server shows beyond the state that the model predicts: further topology replies, its
// redirections, its replication state and its nodes.conf. These values can be checked only by
// comparing them with those of another binary in the same run.
#pragma once

#include "tools/servers/replay/bus_proxy.h"
#include "tools/servers/replay/comparison.h"

namespace slotlab::replay {

// Keeps the values that have changed since the last event.
class ObservationLog {
 public:
  // Logs the fields that differ from the last call with this node and `group`. The group is any
  // label that separates sources of fields. A field that has disappeared is logged as "none".
  void update(std::size_t event, const std::string& node, const std::string& group, Fields fields);
  void add(ObservedValue observation) { observations_.push_back(std::move(observation)); }
  std::vector<ObservedValue> take() { return std::move(observations_); }

 private:
  std::map<std::pair<std::string, std::string>, Fields> latest_;
  std::vector<ObservedValue> observations_;
};

// Returns the fields of a nodes.conf. `is_synced`: the text is what a power loss would leave of it.
Fields describe_nodes_conf(const std::string& text, bool is_synced, const NodeNamer& name_of);

// Tells inspect_server() how to reach a server, and what to ask it.
struct Inspection {
  // Sends the commands on one connection, and returns one reply for each.
  std::function<std::vector<Reply>(const std::vector<Args>&)> query;
  NodeNamer name_of;
  std::vector<std::string> keys = {};      // to read, with and without ASKING and READONLY
  std::vector<std::string> peer_ids = {};  // whose failure reports to count
  // A directed replay sets flags, opens links and sends packets of its own, so the fields that show
  // these are omitted. Its replication offsets are reproducible, so they are added.
  bool is_replay = false;
  // Required in a replay. Random replication IDs are shown as 1, 2, ... in order of appearance.
  std::map<std::string, std::size_t>* replication_id_numbers = nullptr;
};

// Changes nothing on the server, unless one of the keys has expired.
Fields inspect_server(const Inspection& inspection);

// Records what the servers of a replay show after each event, which is given by its number.
class ReplayObserver {
 public:
  ReplayObserver(const ModelExecutor& model, ServerGroup& servers, BusProxy& bus)
      : model_(model), servers_(servers), bus_(bus) {}

  // Records inspect_server() and nodes.conf for those of `nodes` that are neither down nor blocked,
  // and then the outputs. ERRORS: throws Divergence if a server crashes.
  void record_event(std::size_t event, const std::set<ActorId>& nodes);
  void record_state(std::size_t event, ActorId node, Fields state) {
    observations_.update(event, model_.name(node), "state", std::move(state));
  }
  void record_nodes_conf(std::size_t event, ActorId node);
  // Records the new replies and packets that differ from the model's, interventions and log lines.
  void record_outputs(std::size_t event);
  void finish(ReplayResult& result);  // moves all records into `result`

 private:
  std::vector<std::string> select_keys(ActorId node);
  Fields inspect(ActorId node);
  void read_server_output(std::size_t event);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  BusProxy& bus_;
  ObservationLog observations_;
  std::vector<ObservedValue> server_output_;
  std::vector<Intervention> interventions_;
  std::map<ActorId, cluster::LogReader> logs_;  // opened on first use, when the servers exist
  // The last text read, by node and by whether it is the version that survives a power loss.
  std::map<std::pair<ActorId, bool>, std::string> nodes_confs_;
  std::map<std::string, std::size_t> replication_id_numbers_;
  std::set<std::string> keys_;  // a bounded set of the keys that any model node has stored
};

}  // namespace slotlab::replay
