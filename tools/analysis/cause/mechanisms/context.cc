// Once the cause is known, other changes of the run can help to follow it. For example, "A has
// leftover keys of B's slot 7 from the start." The helpers word one change `c`, or return "".
#include "models/properties/names.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// `c.node` acknowledges a write, although `c.peer` claims the slot.
std::string describe_disputed_write(const Candidate& c) {
  if (!is_claimed(c.view_after, c.damage.slot)) {
    if (c.reason == Reason::transaction)
      return c.format(
          "{node} has queued a write, and EXEC runs it although {peer} now owns the slot.");
    return c.format("{node} acknowledges a write although {peer} already owns the slot.");
  }
  const bool has_newer_claim =
      is_after(c.find_acquisition_by(c.node), c.find_acquisition_by(c.peer));
  if (has_newer_claim)
    return c.format("{node} takes the slot and acknowledges a write while {peer} still claims it.");
  return c.format(
      "{peer} has taken the slot, but {node} still claims it and acknowledges a write.");
}

// `c.node` imports the slot atomically from `c.peer`, which has taken it without the key.
std::string describe_empty_import(const Candidate& c) {
  const Change* const acquisition = c.find_acquisition_by(c.peer);
  if (!acquisition || !c.violation_names_key()) return {};
  if (c.ever_stores_key(c.peer) || c.stores_key_at_end(c.node)) return {};
  return c.format("{node} imports the empty slot from {peer} instead of {}.",
                  mention(acquisition->old_owner()));
}

std::string describe_context(const Candidate& c) {
  if (c.kind == Kind::release && c.leaves_slot_unowned()) return describe_release_briefly(c);
  if (c.kind == Kind::deletion && c.loses_named_key()) return describe_deletion_context(c);
  if (c.kind == Kind::disputed_write) return describe_disputed_write(c);
  if (c.kind == Kind::gain && c.reason == Reason::atomic_migration) return describe_empty_import(c);
  if (c.kind == Kind::leftover)
    return c.format("{node} has leftover keys of {peer}'s {slot} from the start.");
  if (c.kind == Kind::stray_copy && c.violation_names_key())
    return c.format("MIGRATE times out, but {node} stores a copy.");
  const bool is_about_open_slot =
      c.violates(properties::kNoOpenSlots) || c.violates(properties::kMigrationPeersAreMasters);
  return c.kind == Kind::refusal && is_about_open_slot ? match_symptom(c).value().text : "";
}

}  // namespace

std::string describe_in_context(const Match& cause, const std::vector<Candidate>& changes) {
  std::map<std::size_t, std::string> sentences = {{cause.index, cause.text}};  // by their change
  std::set<Kind> described;  // Of each kind of change, only the last gets a sentence.
  for (const Candidate& c : std::views::reverse(changes)) {
    if (c.is(cause.change.kind, cause.change.node)) continue;  // It would repeat the cause.
    const std::string text = describe_context(c);
    if (!text.empty() && described.insert(c.kind).second) sentences[c.index] = text;
  }
  return join_with_spaces(map_to_vector(sentences, [](const auto& each) { return each.second; }));
}

std::string describe_redirection_loop(const Match& cause, const std::vector<Candidate>& changes) {
  const Candidate* const other = find_first_if(changes, [&](const Change& c) {
    return c.kind == Kind::redirection &&
           (c.node != cause.change.node || c.error_code != cause.change.error_code);
  });
  if (other == nullptr) return cause.text;
  const std::string text = match_symptom(*other).value().text;
  return other->index < cause.index ? text + " " + cause.text : cause.text + " " + text;
}

}  // namespace slotlab::cause
