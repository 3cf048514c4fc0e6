// Checks the string keys of a running cluster. As in the model, a client::Register for each key
// says which values it may have.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "models/client/history.h"
#include "tools/cluster/monitor/history.h"

namespace slotlab::cluster {

// The result of some checks.
struct Judgement {
  std::vector<properties::Violation> violations = {};  // with severities, in the checks' order
  // The checks that could not be completed, each with a reason. They must not count as done.
  std::set<std::pair<std::string, std::string>> unchecked = {};
};

// The reason in Judgement::unchecked for a key that cannot be read because its slot is not served.
inline constexpr const char* kUnservedKey = "no node serves a key";

// Whether a key has a copy that is served, or that a failover would serve. Returns nullopt if no
// copy was found, but the keys of some node are unknown.
std::optional<bool> has_copy(const std::string& key, const properties::ClusterSnapshot& members);

class Values {
 public:
  // Starts with the initial keys. `history` rates the losses, and must outlive this object.
  Values(const scenario::Scenario& scenario, History& history);

  // Returns the slots of all keys in `registers`, ascending.
  std::vector<protocol::Slot> list_slots() const;
  // Checks a successful GET. If the state `is_final`, nodes that are down never return.
  std::optional<properties::Violation> check_read(const std::string& key,
                                                  const protocol::Reply& reply, bool is_final);
  // Checks a reply to PTTL for a key that should never expire.
  static std::optional<properties::Violation> check_ttl(const std::string& key,
                                                        const std::optional<protocol::Reply>& ttl);
  // Decides no-lost-writes: reads every key through the cluster.
  Judgement read_all(RoutingClient& reader, const properties::ClusterSnapshot& members,
                     bool is_final);

  // By key. The value kKeyExists stands for any value of any type.
  std::map<std::string, client::Register> registers;
  std::map<std::string, properties::Violation> wrong_reads;  // of the model's clients, by key
  std::set<std::string> ttl_suspects;  // keys that should never expire, but may have got a TTL

 private:
  void read_key(const std::string& key, RoutingClient& reader,
                const properties::ClusterSnapshot& members, bool is_final, Judgement& result);

  History& history_;
};

}  // namespace slotlab::cluster
