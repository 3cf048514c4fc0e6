#include "tools/analysis/cause/change.h"

#include <fmt/ranges.h>

#include <map>

#include "models/protocol/server_text.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab::cause {
namespace {

// Returns "slot 7", "slots 0-5460, 5470" or "no slots".
std::string describe_ranges(const protocol::SlotRanges& slots) {
  constexpr std::size_t kMax = 4;
  if (slots.empty()) return "no slots";
  const char* const noun = slots.size() == 1 && slots[0].first == slots[0].last ? "slot" : "slots";
  const auto shown = map_to_vector(slots | std::views::take(kMax), protocol::format_slot_range);
  return fmt::format("{} {}{}", noun, fmt::join(shown, ", "),
                     slots.size() > kMax ? " and more" : "");
}

const char* describe_reason(Reason reason) {
  using enum Reason;
  static const std::map<Reason, const char*> kTexts = {{election, " (automatic failover)"},
                                                       {manual, " (manual failover)"},
                                                       {forced, " (forced failover)"},
                                                       {takeover, " (takeover)"},
                                                       {old_votes, " (without a new election)"},
                                                       {setslot_import, " (end of an import)"},
                                                       {atomic_migration, " (atomic migration)"},
                                                       {collision, " (epoch collision)"},
                                                       {fix_tool, " (during fix)"},
                                                       {power_loss, " (not synced to disk)"}};
  return find_or_default(kTexts, reason, "");
}

const char* find_action_pattern(Kind kind) {
  using enum Kind;
  static const std::map<Kind, const char*> kTexts = {
      {promotion, "replaces {peer} as the master of {slots}, with config epoch {epoch}"},
      {detachment, "becomes an empty master"},
      {follow, "becomes a replica of {peer}"},
      {new_epoch, "changes its config epoch from {old_epoch} to {epoch}"},
      {gain, "takes {slots}{from_peer}"},
      {release, "gives up {slots}{to_peer}"},
      {import, "imports {slots} from {peer}"},
      {migration, "migrates {slots} to {peer}"},
      {import_abort, "stops importing {slots}"},
      {migration_abort, "stops migrating {slots}"},
      {deletion, "no longer stores {keys}"},
      {new_id, "has a new ID"},
      {merge, "adds {peer} of another cluster"},
      {full_sync, "completes a full sync"},
      {partial_sync, "continues to replicate"},
      {atomic_import, "starts an atomic import"}};
  return find_or_default(kTexts, kind, nullptr);
}

}  // namespace

bool is_cluster_call(const protocol::Args& args, std::string_view subcommand) {
  const auto has = [&](std::size_t i, std::string_view word) {
    return i < args.size() && equals_ignore_case(args[i], word);
  };
  const std::vector<std::string_view> words = split(subcommand, ' ');
  const std::size_t action = words[0] == "SETSLOT" ? 3 : 2;  // CLUSTER SETSLOT <slot> <action>
  return has(0, "CLUSTER") && has(1, words[0]) && (words.size() == 1 || has(action, words[1]));
}

bool names_slot(const protocol::Args& words, protocol::Slot slot) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const auto first = read_number<protocol::Slot>(words[i]);
    if (!first) continue;
    const protocol::Slot last = read_number<protocol::Slot>(words[i + 1]).value_or(*first);
    if (*first <= slot && slot <= last) return true;
    ++i;  // The end of a range must not start another one.
  }
  return false;
}

std::string Change::name_command() const { return printable(abbreviate_command(command)); }

bool Change::is_setslot(protocol::Slot slot) const {
  return calls("SETSLOT") && command.size() >= 4 && protocol::parse_slot(command[2]) == slot;
}

std::string describe_change(const Change& change) {
  if (!change.log_line.empty()) return change.node + " logs: " + change.log_line;
  const char* const action = find_action_pattern(change.kind);
  if (action == nullptr) return {};
  std::string keys = change.lost_keys.empty() ? "" : change.lost_keys.front();
  if (change.lost_keys.size() > 1)
    keys += " and " + format_count(change.lost_keys.size() - 1, "other key");
  const auto epoch_of = [](const SharedView& view) { return view ? view->myself().epoch : 0; };
  const std::string text =
      fmt::format(fmt::runtime(action), fmt::arg("peer", change.peer), fmt::arg("keys", keys),
                  fmt::arg("from_peer", change.peer.empty() ? "" : " from " + change.peer),
                  fmt::arg("to_peer", change.peer.empty() ? "" : " to " + change.peer),
                  fmt::arg("slots", describe_ranges(change.slots)),
                  fmt::arg("epoch", epoch_of(change.view_after)),
                  fmt::arg("old_epoch", epoch_of(change.view_before)));
  return change.node + " " + text + describe_reason(change.reason);
}

}  // namespace slotlab::cause
