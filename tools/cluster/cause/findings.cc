// The chain of each finding of docs/findings.md. tests/tools/cli/reasons_test.py compares this
// table with the findings' own scenarios and with the measured releases.
#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "models/protocol/dialect.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/cause/chain.h"

namespace slotlab::cause {
namespace {

// The columns of the page's tables, as prefixes of dialects.
constexpr std::string_view kMeasuredReleases[] = {
    "redis-6.2", "redis-7.0", "redis-7.2", "redis-7.4", "redis-8", "redis-8.8", "valkey-9"};

struct FindingChain {
  int number;
  std::string_view releases;  // by column, '+' for "yes" or "possible"
  // The kinds of reason that the chain has. '|' separates alternatives, such as the forms of one
  // reason on the model and on binaries. A chain may lack a kind that ends with '|'.
  std::string_view kinds;
};

#define OUTRANKED " give-up-slot/claim|give-up-slot/update|give-up-slot/greater-epoch"
#define PROMOTED " promote/election|promote/manual|promote/forced|promote/takeover"
#define DEMOTED " follow/successor|follow"
constexpr FindingChain kFindingChains[] = {
    {14, "+++++++", "new-epoch/command keep-epoch/greatest|keep-epoch" OUTRANKED},
    {1, "+++++++", "new-epoch/command take-slot/command|take-slot lack-key/lost-slot" OUTRANKED},
    {2, "-++++++", "reject-key/replication|reject-key" PROMOTED},
    {3, "-----+-", "reject-key take-slot/atomic new-epoch/import|" OUTRANKED},
    {4, "+++++++", "follow/command|follow/orphaned-master promote/manual lack-sync"},
    {5, "+++++++", "end-migration/command|end-migration store-key/start|store-key/command"},
    // Before 6, which has the same kinds, except that the new owner has taken the slot.
    {19, "------+", "other-slot new-epoch/import lack-claim list-owner/replication|" OUTRANKED},
    {6, "+++++++", "other-slot new-epoch/import" OUTRANKED},
    {7, "+++++++", "new-epoch/import other-slot|" PROMOTED OUTRANKED DEMOTED},
    {8, "------+", "take-slot/dropped new-epoch/import same-source|" PROMOTED OUTRANKED DEMOTED},
    {9, "+++++++", "follow/orphaned-master promote/election|promote/forced lack-sync"},
    {10, "++++++-", "promote/old-votes" PROMOTED OUTRANKED DEMOTED},
    {11, "------+", "sync/replication lack-import" PROMOTED},
    {12, "----++-", "pause-writes send-keys"},
    {13, "+++++++", "send-keys lack-reply"},
    {15, "+++++++", "same-source new-epoch/import" OUTRANKED},
    {16, "-++++++", "list-owner/successor|lack-claim new-epoch/import|" PROMOTED OUTRANKED},
    {17, "--++++-",
     "new-epoch/successor|new-epoch/lower-epoch new-epoch/import new-epoch/command| "
     "other-slot|" OUTRANKED},
    {18, "------+", "give-up-slot/granted new-epoch/import| other-slot|" OUTRANKED "|"}};
#undef OUTRANKED
#undef PROMOTED
#undef DEMOTED

// Whether any chain can have this kind, because it only prepares or completes the damage.
bool is_common_kind(std::string_view kind) {
  static const auto kKinds = split_whitespace(
      "take-slot take-slot/setslot take-slot/atomic give-up-slot give-up-slot/setslot end-import "
      "keep-epoch keep-epoch/greatest keep-epoch/election new-epoch/collision new-epoch/election "
      "new-epoch/takeover remove-key remove-key/lost-slot remove-key/stored-keys follow/last-slot "
      "lack-key lack-key/command lack-key/lost-slot lack-key/late lack-claim lack-claim/dropped "
      "lack-claim/late");
  return contains(kKinds, kind);
}

bool is_same_chain(const Chain& chain, const FindingChain& finding) {
  std::vector<std::string_view> listed;
  for (const std::string_view kind : split_whitespace(finding.kinds)) {
    const std::vector<std::string_view> forms = split(kind, '|');
    const auto occurs = [&](auto form) { return form.empty() || contains(chain.kinds, form); };
    if (std::ranges::none_of(forms, occurs)) return false;
    append_range(listed, forms);
  }
  return std::ranges::all_of(chain.kinds, [&](const std::string& kind) {
    return contains(listed, kind) || is_common_kind(kind);
  });
}

}  // namespace

std::string name_chain(const Chain& chain) {
  std::set<std::string> kinds;
  for (const std::string& kind : chain.kinds) {
    // It is the same rule whether the claim comes from the claimant or from a third node.
    const bool is_outranked = kind == "give-up-slot/claim" || kind == "give-up-slot/update";
    if (!is_common_kind(kind)) kinds.insert(is_outranked ? "give-up-slot/greater-epoch" : kind);
  }
  if (kinds.empty()) kinds = chain.kinds;
  return join({kinds.begin(), kinds.end()}, ", ");
}

std::string describe_workaround(std::optional<int> finding) {
  if (!finding) return {};
  static const std::vector<std::pair<std::set<int>, const char*>> kWorkarounds = {
      {{1, 5, 14}, "Do not run fix; follow docs/howto/interrupted-reshard.md"},
      {{2, 3}, "Upgrade every node before you move slots"},
      {{4}, "Before CLUSTER FAILOVER, wait for master_link_status:up on the replica"},
      {{6, 12, 13, 15, 18}, "Run one migration at a time"},
      {{7, 8, 11, 16}, "Disable failover during the move"},
      {{9, 19}, "Set cluster-allow-replica-migration no"},
      {{10}, "Wait for four node timeouts before you promote the same node again"},
      {{17}, "After a failover, migrate only when every node lists the old master as a replica"}};
  const auto* row =
      find_first_if(kWorkarounds, [&](auto& r) { return r.first.contains(*finding); });
  SIM_ASSERT(row != nullptr);
  return fmt::format("{} (finding {} of docs/findings.md).", row->second, *finding);
}

std::optional<int> identify_finding(const Chain& chain, const std::string& dialect) {
  const std::string release = protocol::strip_switches(dialect);
  const auto* const column =
      find_last_if(kMeasuredReleases, [&](auto prefix) { return release.starts_with(prefix); });
  const FindingChain* const finding =
      find_first_if(kFindingChains, [&](const auto& each) { return is_same_chain(chain, each); });
  if (column == nullptr || finding == nullptr) return {};
  const bool is_affected =
      finding->releases[static_cast<std::size_t>(column - kMeasuredReleases)] == '+';
  return is_affected ? std::optional(finding->number) : std::nullopt;
}

}  // namespace slotlab::cause
