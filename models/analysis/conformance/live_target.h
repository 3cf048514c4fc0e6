// Runs a transcript on live server processes. They listen on loopback ports, work in a temporary
// directory and use the settings with which the transcripts were recorded. The destructor kills
// them by process ID and removes the directory.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "models/analysis/conformance/live_view.h"
#include "models/analysis/conformance/target.h"
#include "models/backend/live/server_process.h"
#include "sim/base/input_error.h"
#include "sim/os/temporary_directory.h"

namespace slotlab::conform {

// The cluster did not stabilize after startup, most likely because the machine is overloaded. A
// retry may succeed.
struct ServersStalled : InputError {
  using InputError::InputError;
};

class LiveTarget final : public Target {
 public:
  // Starts the servers from the initial state of simulated `dialect` nodes and waits until the
  // cluster is stable. `transcript` must outlive this object. `interrupt` may be null.
  // ERRORS: throws ServersStalled if the cluster does not stabilize. This and later waits throw
  // Interrupted once `*interrupt` is set.
  LiveTarget(const Transcript& transcript, const std::string& binary, const std::string& dialect,
             const std::atomic<bool>* interrupt = nullptr);

  Json execute(const CommandStep& step) override;
  Json view(const std::string& node) override;
  std::optional<std::string> wait(const WaitStep& step) override;
  void inject_fault(const FaultStep& step) override;
  void sleep(const SleepStep& step) override { live::sleep_interruptibly(interrupt_, step.ms); }

 private:
  struct Snapshot {
    std::string signature;   // the views and link states of all nodes
    bool quiescent = false;  // no transition is visibly in progress
  };
  live::ServerProcess& server(const std::string& name) { return *servers_.at(name); }
  void write_files(const std::string& dialect) const;
  std::string format_config(const std::string& node, const live::ServerVersion& version) const;
  Snapshot take_snapshot();
  bool wait_until_stable(live::Milliseconds limit);
  bool is_in_sync(const std::string& replica, const std::string& master);
  bool is_satisfied(const Condition& condition);

  const Transcript& transcript_;
  std::string binary_;
  const std::atomic<bool>* interrupt_;
  live::TemporaryDirectory directory_;  // declared before servers_ so that it outlives them
  NameMap names_;
  std::map<std::string, std::unique_ptr<live::ServerProcess>> servers_;  // by node name
};

}  // namespace slotlab::conform
