// Runs a transcript on simulated nodes. Commands are a few milliseconds apart, so only messages
// that a node sends immediately arrive between them. Periodic gossip runs during wait steps.
#pragma once

#include <map>
#include <string>

#include "models/analysis/conformance/name_map.h"
#include "models/analysis/conformance/target.h"
#include "models/backend/simulated/simulated_cluster.h"

namespace slotlab::conform {

class SimulatedTarget final : public Target {
 public:
  // `transcript` must outlive this object. ERRORS: throws InputError for an unknown dialect.
  SimulatedTarget(const Transcript& transcript, const std::string& dialect, std::uint64_t seed = 1,
                  const sim::StepObserver& observer = {});

  Json execute(const CommandStep& step) override;
  Json view(const std::string& node) override;
  std::optional<std::string> wait(const WaitStep& step) override;
  void inject_fault(const FaultStep& step) override;
  void sleep(const SleepStep& step) override;
  Json read_deferred_reply(const DeferredReplyStep& step) override;
  void hold(const HoldStep& step) override;
  Json find_stored_keys(const StoredKeysStep& step) override;

  const sim::World& world() const { return cluster_.world(); }

 private:
  bool is_satisfied(const Condition& condition) const;
  protocol::Reply query(const std::string& node, std::vector<std::string> args);
  Json query_jobs(const std::string& node);   // Valkey migrations
  Json query_tasks(const std::string& node);  // Redis migrations
  void run_until_handoff(const std::string& node);

  const Transcript& transcript_;
  live::SimulatedCluster cluster_;
  NameMap names_;
  std::map<std::string, std::uint8_t> connections_;
  std::map<std::string, live::SimulatedCluster::PendingCall>
      deferred_;  // deferred commands by name
};

// Returns the watched slots and the slots referenced by the transcript's commands, keys and waits.
std::vector<protocol::SlotRange> find_referenced_slots(const Transcript& transcript);

}  // namespace slotlab::conform
