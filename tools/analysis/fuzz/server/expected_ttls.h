// Remembers the TTL that the last write has left on each key, and checks that the key keeps it. A
// key for which nothing is recorded must have no TTL.
#pragma once

#include "tools/cluster/monitor/values.h"

namespace slotlab::fuzz::server {

class ExpectedTtls {
 public:
  ExpectedTtls(cluster::Cluster& cluster, const cluster::History& history)
      : cluster_(cluster), history_(history) {}

  void expect_no_ttl(const std::string& key) { ttls_.erase(key); }
  // Call after a write on `node`. `is_on_node` tells whether that node still stores the key.
  void expect_current_ttl(const std::string& key, const std::string& node, bool is_on_node);

  bool may_have_expired(const std::string& key) const;
  cluster::Judgement check(const std::string& key);  // on each node that serves the key
  bool can_check(const std::string& key);  // false if the expected or the current TTL is unknown

 private:
  struct Ttl {
    std::optional<sim::Instant> expiry = {};
    std::optional<sim::Instant> last_field_expiry = {};  // of a hash, which then vanishes
    bool is_unknown = false;  // No node served the key after its last write.
  };

  cluster::Cluster& cluster_;
  const cluster::History& history_;
  std::map<std::string, Ttl> ttls_;  // by key
};

}  // namespace slotlab::fuzz::server
