// Checks that each election has one winner, for which a majority has voted in that epoch.
// SOURCE: Redis Cluster specification, "Replica election and promotion".
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

class Elections {
 public:
  // REQUIRES: `event` is a candidacy, a vote or a victory, and has just occurred in `cluster`.
  void record(const NodeEvent& event, Cluster& cluster);
  const std::optional<properties::Violation>& violation() const { return violation_; }  // the first

 private:
  struct Winner {
    std::string name, id;
  };

  std::map<std::string, protocol::Epoch> candidacies_;  // the latest of each node
  // The names of the voters, by the epoch and the ID of the candidate.
  std::map<std::pair<protocol::Epoch, std::string>, std::set<std::string>> voters_;
  std::multimap<protocol::Epoch, Winner> winners_;
  std::optional<properties::Violation> violation_;
};

}  // namespace slotlab::cluster
