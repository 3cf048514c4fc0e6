// Runs a transcript on simulated nodes. Commands are a few milliseconds apart, so only messages
// that a node sends immediately arrive between them. Periodic gossip runs during wait steps.
#pragma once

#include <map>
#include <string>

#include "models/backend/simulated/simulated_cluster.h"
#include "models/analysis/conformance/name_map.h"
#include "models/analysis/conformance/target.h"

namespace slotlab::conform {

class VirtualTarget final : public Target {
 public:
  // `transcript` must outlive this object. ERRORS: throws InputError for an unknown dialect.
  VirtualTarget(const Transcript& transcript, const std::string& dialect, std::uint64_t seed = 1,
                const sim::Watch& watch = {});

  Json command(const CommandStep& step) override;
  Json view(const std::string& node) override;
  std::optional<std::string> wait(const WaitStep& step) override;
  void fault(const FaultStep& step) override;
  void pass(const SleepStep& step) override;
  Json late_reply(const LaterStep& step) override;
  void hold(const HoldStep& step) override;
  Json stored(const StoredStep& step) override;

  const sim::World& world() const { return cluster_.world(); }

 private:
  bool holds(const Condition& condition) const;
  protocol::Reply ask(const std::string& node, std::vector<std::string> words);
  Json jobs_at(const std::string& node);  // Valkey migrations
  Json tasks_at(const std::string& node);  // Redis migrations
  void give_away(const std::string& node);

  const Transcript& transcript_;
  live::Cluster cluster_;
  Names names_;
  std::map<std::string, std::uint8_t> connections_;
  std::map<std::string, live::Cluster::Sent> sent_;  // deferred commands by name
};

// Returns the watched slots and the slots referenced by the transcript's commands, keys and waits.
std::vector<protocol::SlotRange> slots_named(const Transcript& transcript);

}  // namespace slotlab::conform
