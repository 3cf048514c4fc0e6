// Runs a scenario's nodes as server processes in real time. They listen on loopback ports and work
// in a temporary directory. The destructor kills them and removes the directory.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "models/backend/call_table.h"
#include "models/backend/cluster.h"
#include "models/backend/live/server_process.h"
#include "models/scenario/scenario.h"
#include "sim/os/temporary_directory.h"

namespace slotlab::backend {

struct LiveClusterOptions {
  std::string binary;        // the server program
  std::string dialect = {};  // selects the format of nodes.conf; default: the scenario's first
  std::map<std::string, std::string> config = {};  // additional server settings
  const std::atomic<bool>* interrupt = nullptr;    // once set, waits throw os::Interrupted
};

// The cluster did not stabilize after startup, most likely because the machine is overloaded. A
// retry may succeed.
struct ServersStalled : InputError {
  using InputError::InputError;
};

class LiveCluster final : public Cluster {
 public:
  // Starts the servers with the scenario's initial views, node timeout and persistence, and waits
  // until the cluster is stable. The scenario's keys are not loaded.
  // ERRORS: throws ServersStalled, or InputError if a server does not start.
  LiveCluster(const scenario::Scenario& scenario, LiveClusterOptions options);

  const std::vector<Endpoint>& endpoints() const override { return endpoints_; }
  bool has_virtual_time() const override { return false; }
  sim::Instant now() const override { return {os::monotonic_us() - start_us_}; }
  // The timeout is 15 s.
  std::optional<protocol::Reply> send(const std::string& node, protocol::Args args,
                                      std::uint32_t connection = 0) override;
  CallId send_async(const std::string& node, protocol::Args args,
                    std::uint32_t connection = 0) override;
  CallResult poll(CallId call) override;
  void disconnect(const std::string& node, std::uint32_t connection) override;
  // The view of a paused server is unknown.
  properties::NodeSnapshot snapshot_node(
      const std::string& node, const std::vector<protocol::Slot>& key_slots = {}) override;
  // Supports crashes and pauses. A restart throws InputError if the server does not start.
  void inject(const sim::Fault& fault) override;
  bool advance(sim::Duration time, const std::function<bool()>& until = {}) override;
  bool wait_until_stable(sim::Duration limit) override;

 private:
  void write_files(const scenario::Scenario& scenario) const;

  LiveClusterOptions options_;
  os::TemporaryDirectory directory_;  // declared before servers_ so that it outlives them
  std::vector<Endpoint> endpoints_;
  std::map<std::string, ServerProcess> servers_;  // by node name
  CallTable calls_;
  std::uint64_t start_us_ = os::monotonic_us();
};

}  // namespace slotlab::backend
