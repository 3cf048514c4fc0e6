// A transcript's cluster as virtual nodes. Commands follow each other within milliseconds, so that
// only what a node sends at once comes between them; gossip comes while the transcript waits.
#pragma once

#include <map>
#include <string>

#include "models/backend/simulated/simulated_cluster.h"
#include "models/analysis/conformance/names.h"
#include "models/analysis/conformance/target.h"

namespace slotlab::conform {

class VirtualTarget final : public Target {
 public:
  // `transcript` must outlive it. ERRORS: throws InputError if there is no such dialect.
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
  Json jobs_at(const std::string& node);   // of Valkey
  Json tasks_at(const std::string& node);  // of Redis
  void give_away(const std::string& node);

  const Transcript& transcript_;
  live::Cluster cluster_;
  Names names_;
  std::map<std::string, std::uint8_t> connections_;
  std::map<std::string, live::Cluster::Sent> sent_;  // to be answered later
};

// The slots that the transcript's steps name: those of commands, of keys and of waits, watched
// ones.
std::vector<protocol::SlotRange> slots_named(const Transcript& transcript);

}  // namespace slotlab::conform
