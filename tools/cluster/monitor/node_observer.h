// Reads the nodes of a running cluster for the recorder.
#pragma once

#include <span>

#include "models/scenario/scenario.h"
#include "tools/cluster/cluster.h"
#include "tools/cluster/judge/recorder.h"

namespace slotlab::cluster {

class NodeObserver final : public Observer {
 public:
  NodeObserver(Cluster& cluster, const KeyTable& keys);

  // Returns the nodes as the scenario describes them. It asks none.
  std::vector<RecordedNode> list_initial_nodes(const scenario::Scenario& scenario) const;
  // A key is read with GET, unless it has another command, such as "SMEMBERS k".
  void set_read_command(KnownKey key, const protocol::Args& command);

  sim::Status status(NodeIndex node) const override { return cluster_.status(name(node)); }
  bool is_partitioned(NodeIndex node) const override { return cluster_.is_partitioned(name(node)); }
  std::optional<NodeView> read_view(NodeIndex node) override;
  bool read_keys(NodeIndex node, const KnownKeys& keys, RecordedNode& recorded) override;

 private:
  const std::string& name(NodeIndex node) const { return cluster_.endpoints()[node].name; }
  bool read_batch(std::span<const KnownKey> keys, RecordedNode& node);
  const KeyContents* find_contents(const RecordedNode& node, KnownKey key, const StoredKey& stored);

  Cluster& cluster_;
  const KeyTable& keys_;
  std::vector<std::string> ids_;  // the last known ID of each node
  std::map<KnownKey, protocol::Args> read_commands_;
  const KeyContents initial_contents_, unknown_contents_ = {KeyContent(kKeyExists)};
  std::map<std::string, KeyContents> contents_by_digest_;  // of each value that has been read
};

}  // namespace slotlab::cluster
