#include "tools/analysis/fuzz/server/expected_ttls.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/key_reads.h"

namespace slotlab::fuzz::server {
namespace {

constexpr std::int64_t kNoTtl = -1, kNoSuchKey = -2;             // replies to PTTL
constexpr std::int64_t kMaxTtlMs = std::int64_t{1} << 50;        // fits in a sim::Instant
constexpr sim::Duration kTtlTolerance = sim::milliseconds(100);  // servers round and cache the time

std::optional<sim::Instant> parse_expiry(const protocol::Reply& ttl, sim::Instant now) {
  if (ttl.number == kNoTtl) return std::nullopt;
  const auto ms = std::clamp<std::int64_t>(ttl.number, 0, kMaxTtlMs);
  return now + sim::milliseconds(static_cast<std::uint64_t>(ms));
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
    ttls_[key].expiry = parse_expiry(*chosen->reply, cluster_.now());
    ttls_[key].is_unknown = false;
  } else if (reads.empty()) {
    ttls_[key].is_unknown = true;
  }
}

void ExpectedTtls::record_field_ttls(const std::string& key, const protocol::Args& command) {
  if (!contains(std::span(command).subspan(1), key)) return;
  const std::string name_or_lua =
      to_upper(cluster::is_call_of(command, "EVAL") ? command[1] : command[0]);
  if (name_or_lua == "HEXPIRETIME" || name_or_lua == "HPEXPIRETIME") return;  // These only read.
  for (const char* name : {"HEXPIRE", "HPEXPIRE", "HGETEX", "HSETEX"}) {
    if (name_or_lua.find(name) != std::string::npos) ttls_[key].has_field_ttls = true;
  }
}

bool ExpectedTtls::may_have_expired(const std::string& key) const {
  const Ttl ttl = find_or_default(ttls_, key);
  return ttl.has_field_ttls || (ttl.expiry && *ttl.expiry <= cluster_.now());
}

cluster::Judgement ExpectedTtls::check(const std::string& key) {
  if (ttls_[key].is_unknown) return {};
  cluster::Judgement result;
  for (const auto& [node, args, ttl] : read_on_serving_nodes(cluster_, {"PTTL", key})) {
    if (ttl->number == kNoSuchKey) continue;  // The check of its value finds a missing key.
    if (is_valid_expiry(parse_expiry(*ttl, cluster_.now()), ttls_[key].expiry)) continue;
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
