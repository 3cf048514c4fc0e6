#include "tools/analysis/fuzz/server/expected_ttls.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "tools/analysis/fuzz/server/key_reads.h"

namespace slotlab::fuzz::server {
namespace {

constexpr std::int64_t kNoTtl = -1, kNoSuchKey = -2;             // replies to PTTL
constexpr sim::Duration kTtlTolerance = sim::milliseconds(100);  // servers round and cache the time

// Returns when the last field of a hash expires. Returns nullopt if one never does, or for any
// other type. Servers without HPTTL have no expiring fields.
std::optional<sim::Instant> read_last_field_expiry(cluster::Cluster& cluster,
                                                   const std::string& node,
                                                   const std::string& key) {
  if (read_on_node(cluster, node, {"TYPE", key}).reply != protocol::Reply::status("hash"))
    return {};
  const cluster::Exchange fields = read_on_node(cluster, node, {"HKEYS", key});
  if (!fields.succeeded()) return {};
  sim::Instant last = cluster.now();
  for (const protocol::Reply& field : fields.reply->items) {
    const auto ttl = read_on_node(cluster, node, {"HPTTL", key, "FIELDS", "1", field.text});
    if (!ttl.succeeded() || ttl.reply->items.empty()) return {};
    const auto expiry = cluster::to_expiry(ttl.reply->items.front().number, cluster.now());
    if (!expiry) return {};
    last = std::max(last, *expiry);
  }
  return last;
}

// A TTL must not appear, vanish or shrink. It may grow, since MIGRATE sends it as a duration.
bool is_valid_expiry(std::optional<sim::Instant> found, std::optional<sim::Instant> expected) {
  return found && expected ? *found + kTtlTolerance >= *expected : found == expected;
}

}  // namespace

// The key may have migrated since the write, so this takes the TTL of the copy that clients see.
// If they see several copies or none, the copy on the written node decides. Without that, the key's
// previous TTL remains, and tells whether it has expired or is lost.
void ExpectedTtls::expect_current_ttl(const std::string& key, const std::string& node,
                                      bool is_on_node) {
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, {"PTTL", key});
  const auto has_key = [](const auto& read) { return read.reply->number != kNoSuchKey; };
  std::optional<cluster::Exchange> chosen;
  if (std::ranges::count_if(reads, has_key) == 1) {
    chosen = *std::ranges::find_if(reads, has_key);
  } else if (is_on_node) {
    // Queries take no time, so kNoSuchKey here means that the stored key has already expired.
    chosen = read_on_node(cluster_, node, {"PTTL", key});
  }
  if (chosen && chosen->succeeded()) {
    ttls_[key] = {.expiry = cluster::to_expiry(chosen->reply->number, cluster_.now()),
                  .last_field_expiry = read_last_field_expiry(cluster_, chosen->node, key)};
  } else if (reads.empty()) {
    ttls_[key].is_unknown = true;
  }
}

bool ExpectedTtls::may_have_expired(const std::string& key) const {
  const Ttl ttl = find_or_default(ttls_, key);
  const auto has_passed = [&](const auto& time) { return time && *time <= cluster_.now(); };
  return has_passed(ttl.expiry) || has_passed(ttl.last_field_expiry);
}

cluster::Judgement ExpectedTtls::check(const std::string& key) {
  if (ttls_[key].is_unknown) return {};
  cluster::Judgement result;
  for (const auto& [node, args, ttl] : read_on_serving_nodes(cluster_, {"PTTL", key})) {
    if (ttl->number == kNoSuchKey) continue;  // The check of its value finds a missing key.
    if (is_valid_expiry(cluster::to_expiry(ttl->number, cluster_.now()), ttls_[key].expiry))
      continue;
    if (history_.was_disrupted()) {  // A fault may have brought back an older TTL, which is no bug.
      result.unchecked.emplace(properties::kNoLostWrites, "the changed TTL of " + printable(key));
      continue;
    }
    result.violations.push_back(
        {.property = properties::kNoLostWrites,
         .kind = properties::Violation::Kind::wrong_ttl,
         .key = key,
         .nodes = {node},
         .values = {ttl->number == kNoTtl ? "no TTL" : "a TTL that ends too early"}});
  }
  return result;
}

bool ExpectedTtls::can_check(const std::string& key) {
  if (ttls_[key].expiry && read_on_serving_nodes(cluster_, {"PTTL", key}).empty()) return false;
  return !ttls_[key].is_unknown;
}

}  // namespace slotlab::fuzz::server
