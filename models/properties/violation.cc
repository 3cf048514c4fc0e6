#include "models/properties/violation.h"

#include <fmt/format.h>

namespace slotlab::properties {
namespace {

// A coordinated manual failover must lose nothing, so it excuses nothing.
std::string find_failover_excuse(const LossFacts& facts) {
  if (facts.successor.empty() || !(facts.holder_failed || facts.failover_was_forced)) return {};
  const std::string cause =
      facts.holder + (facts.holder_failed ? " failed" : " was replaced by a forced failover");
  if (facts.was_unreplicated) {
    return fmt::format("{}, and its write of {} did not reach {} before the promotion", cause,
                       facts.subject, facts.successor);
  }
  if (!facts.is_stale_read) return {};
  return fmt::format("{}, and serves {} until it learns of the failover", cause, facts.subject);
}

std::string find_master_excuse(const LossFacts& facts) {
  if (facts.was_volatile) {
    return fmt::format("{} crashed and does not persist {}", facts.holder, facts.subject);
  }
  if (facts.holder_is_gone && facts.is_only_copy && facts.successor.empty()) {
    return fmt::format("{} crashed permanently, and no replica has {}", facts.holder,
                       facts.subject);
  }
  return find_failover_excuse(facts);
}

std::string find_excuse(const LossFacts& facts) {
  if (facts.was_served_later) return {};
  if (facts.holder_was_master) return find_master_excuse(facts);
  if (facts.is_stale_read && facts.replica_is_behind) {
    return fmt::format("the replica {} serves a stale copy of {}", facts.holder, facts.subject);
  }
  if (facts.has_new_address) return "only MEET or cluster-announce-ip changes a node's own address";
  if (facts.is_partitioned) return "a partition never heals";
  if (facts.is_unfinished && facts.was_interrupted) return "a fault interrupted the operation";
  return facts.predates_task ? "it precedes the first change" : "";
}

}  // namespace

Rating classify(const LossFacts& facts) {
  if (facts.has_recovered) return {sim::Severity::transient};
  const std::string excuse = find_excuse(facts);
  return {excuse.empty() ? sim::Severity::permanent : sim::Severity::documented, excuse};
}

}  // namespace slotlab::properties
