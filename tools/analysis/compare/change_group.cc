// There are two kinds of run. A replayed run inspects the nodes after every message and timer. A
// timed run lets the servers run freely, and inspects them only now and then.
//
// If SETSLOT leaves a lower epoch, the mismatch has the event kind "cluster-setslot", the subject
// "epoch", the name "cluster-setslot/epoch" (these two), and the symptom "current epoch: less".
#include "tools/analysis/compare/change_group.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <charconv>

namespace slotlab::compare {
namespace {

constexpr unsigned kFilterBits = 64;
constexpr std::size_t kHashDigits = 8;

std::uint32_t compute_crc(const std::string& text) {
  boost::crc_32_type crc;
  crc.process_bytes(text.data(), text.size());
  return crc.checksum();
}

}  // namespace

void ChangeChecksum::add_to_hash(const Occurrence& occurrence) {
  const auto& [run, mismatch] = occurrence;
  // The text of a crash or an error may contain a path or an address, so it is not hashed.
  const std::string values =
      mismatch.ends_run() ? mismatch.symptom() : mismatch.old_value + "\n" + mismatch.new_value;
  hash_ += compute_crc(fmt::format("{} {} {} {} {}", run->name, mismatch.event, mismatch.node,
                                   mismatch.field.name, values));
}

void ChangeChecksum::add_example(const Occurrence& occurrence) {
  const std::string key = occurrence.mismatch.name() + occurrence.mismatch.symptom();
  filter_.try_emplace(compute_crc(key) % kFilterBits, occurrence);
}

std::string ChangeChecksum::format() const {
  std::uint64_t filter = 0;
  for (const auto& [bit, occurrence] : filter_) filter |= std::uint64_t{1} << bit;
  return fmt::format("{:08x}{:016x}", hash_, filter);
}

std::vector<Occurrence> ChangeChecksum::list_examples_missing_from(
    std::string_view checksum) const {
  checksum.remove_prefix(std::min(kHashDigits, checksum.size()));
  std::uint64_t filter = UINT64_MAX;  // Nothing is missing from a malformed checksum.
  std::from_chars(checksum.data(), checksum.data() + checksum.size(), filter, 16);
  std::vector<Occurrence> missing;
  for (const auto& [bit, occurrence] : filter_) {
    if ((filter >> bit & 1) == 0) missing.push_back(occurrence);
  }
  // The best example comes first. FieldKind lists causes (a role) before effects (nodes.conf).
  std::ranges::stable_sort(missing, {}, [](const Occurrence& each) {
    return std::tuple(each.run->is_timed(), each.mismatch.event, each.mismatch.field.kind);
  });
  return missing;
}

void ChangeGroup::add(const Occurrence& occurrence, Origin origin) {
  const auto& [run, mismatch] = occurrence;
  if (run_names_.empty()) change.example = occurrence;
  run_names_.insert(run->name);
  change.runs = run_names_.size();
  checksum.add_to_hash(occurrence);
  const bool is_new_symptom = all_symptoms_.insert(mismatch.symptom()).second;
  if (origin != Origin::later_effect) immediate_symptoms_.insert(mismatch.symptom());

  const std::pair event(run->name, mismatch.event);
  if (origin == Origin::primary) {
    const bool is_repeat = !primary_keys_.insert(mismatch.name() + mismatch.symptom()).second;
    if (!is_repeat) primaries_.push_back(occurrence);
    checksum.add_example(occurrence);
    events_with_example_.insert(event);
  } else if (is_new_symptom) {  // An effect is reported only once for each symptom.
    change.effects.push_back(occurrence);
    // The many effects of one event would fill the Bloom filter, so one example is enough.
    const bool is_first_of_event = events_with_example_.insert(event).second;
    if (is_first_of_event) checksum.add_example(occurrence);
  }
}

bool ChangeGroup::points_to_same_code(const Mismatch& primary) const {
  // Two mismatches with one name come from the same code of the server. Some names are too vague:
  // any timer can fire in the "idle" event of a replayed run, and all redirections share a name.
  const bool has_vague_name = primary.event_kind == "idle" || primary.is_routing();
  const bool has_known_symptom = all_symptoms_.contains(primary.symptom());
  for (const Occurrence& known : primaries_) {
    if (!has_vague_name && known.mismatch.name() == primary.name()) return true;
    // The symptom may be known only from a later effect, which alone is weak evidence. It is enough
    // if the subject agrees too, as in "heartbeat/epoch" and "cluster-setslot/epoch".
    if (has_known_symptom && known.mismatch.subject() == primary.subject()) return true;
  }
  return false;
}

// Any one of three signs is enough: `primary` points to the same server code as this change, or it
// has a symptom of this change, or one of its effects has such a symptom.
bool ChangeGroup::resembles(const TestRun& run, const Mismatch& primary,
                            std::span<const Mismatch> later) const {
  // A replayed run shows a change at once. A timed run may show nothing but its later effects.
  const std::set<std::string>& symptoms = run.is_timed() ? all_symptoms_ : immediate_symptoms_;
  if (points_to_same_code(primary) || symptoms.contains(primary.symptom())) return true;
  return std::ranges::any_of(later, [&](const Mismatch& effect) {
    const bool is_immediate = effect.event == primary.event;
    // Output such as CLUSTER SHARDS differs whenever the state differs, for whatever reason. Such
    // an effect therefore cannot tell one change from another.
    const bool only_displays_primary = primary.affects_state() && !effect.affects_state();
    const bool is_evidence = (is_immediate || run.is_timed()) && !only_displays_primary;
    return is_evidence && symptoms.contains(effect.symptom());
  });
}

// A replayed run has shown that SETSLOT leaves another epoch. A timed run sends SETSLOT, waits, and
// only then finds another slot owner. The symptoms differ, but the change is probably the same.
bool ChangeGroup::may_have_late_effect(const TestRun& run, const Mismatch& primary) const {
  if (!run.is_timed() || primary.ends_run()) return false;
  for (const auto& [known_run, known] : primaries_) {
    if (known_run->is_timed()) continue;  // It does not tell which event is the trigger.
    const bool can_have_later_effects = known.affects_state() && !known.ends_run();
    if (!can_have_later_effects) continue;
    // While a timed run waits, any packet can be sent, including the one that is known to differ.
    if (known.field.kind == FieldKind::packet && primary.event_kind == kTimePasses) return true;
    if (known.event_kind == kDataCommand) continue;  // GET and SET are too common to count.
    if (run.has_event_up_to(known.event_kind, primary.event)) return true;
  }
  return false;
}

}  // namespace slotlab::compare
