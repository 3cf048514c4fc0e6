// What an administrator could type about a slot: what may mend it, and what he had better not.
// Nothing here is promised; trial.h tries it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/repair/slot_status.h"
#include "models/protocol/directory.h"

namespace slotlab::cli {

// A command to one node.
struct Act {
  std::string to;
  std::string words = {};    // "CLUSTER SETSLOT % NODE 10.0.0.1:7001": % is the slot
  std::string move_to = {};  // instead of words: where all keys of the slot go, by MIGRATE
  bool replace = false;      // with REPLACE
  bool counts = false;       // its answer is a number
  bool operator==(const Act&) const = default;
};

// A master and its config epoch.
using Epochs = std::map<std::string, protocol::Epoch>;

// What could bring the slot to one owner with all its keys, the shortest first.
std::vector<std::vector<Act>> remedies_of(const Fate& fate, const Epochs& masters);

struct Temptation {
  std::string name;  // "SETSLOT STABLE wherever the slot is open"
  std::vector<Act> acts;
  bool fix = false;  // instead: redis-cli --cluster fix, while clients are at work
};
// What people try in this situation, or find advised.
std::vector<Temptation> temptations_of(const Fate& fate);

// A move that servers make themselves: what began it, and how it is called off.
struct Recall {
  Act begin;
  std::vector<Act> acts;
  Temptation unwise;
};
Recall recall_of(const std::string& source, const std::string& target, bool by_target);

}  // namespace slotlab::cli
