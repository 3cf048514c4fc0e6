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

#include "tools/analysis/compare/timed_run.h"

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
  example_events_.emplace(occurrence.run->name, occurrence.mismatch.event);
}

void ChangeChecksum::add_example_once_per_event(const Occurrence& occurrence) {
  const auto& [run, mismatch] = occurrence;
  if (!example_events_.contains({run->name, mismatch.event})) add_example(occurrence);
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
  if (!change.has_example()) change.example = occurrence;
  run_names_.insert(occurrence.run->name);
  change.runs = run_names_.size();
  checksum.add_to_hash(occurrence);

  const std::string symptom = occurrence.mismatch.symptom();
  if (origin == Origin::primary) {
    add_primary(occurrence);
  } else if (!all_symptoms_.contains(symptom)) {  // The report has one effect for each symptom.
    change.effects.push_back(occurrence);
    checksum.add_example_once_per_event(occurrence);  // All effects would fill the Bloom filter.
  }
  all_symptoms_.insert(symptom);
  if (origin != Origin::later_effect) immediate_symptoms_.insert(symptom);
}

void ChangeGroup::add_primary(const Occurrence& occurrence) {
  const Mismatch& mismatch = occurrence.mismatch;
  const bool is_new = primary_keys_.insert(mismatch.name() + mismatch.symptom()).second;
  if (is_new) primaries_.push_back(occurrence);
  checksum.add_example(occurrence);
}

// Any one of four signs is enough.
bool ChangeGroup::resembles(const TestRun& run, const Mismatch& primary,
                            std::span<const Mismatch> later) const {
  // 1. The same name, which points to the same code of the server. Some names are too vague: any
  // timer can fire in the "idle" event of a replayed run, and all redirections share a name.
  const auto name_of = [](const Occurrence& each) { return each.mismatch.name(); };
  const bool has_vague_name = primary.event_kind == "idle" || primary.is_routing();
  if (!has_vague_name && contains(primaries_, primary.name(), name_of)) return true;

  // 2. The same subject, as in "heartbeat/epoch" and "cluster-setslot/epoch", and a known symptom.
  const auto subject_of = [](const Occurrence& each) { return each.mismatch.subject(); };
  const bool has_known_subject = contains(primaries_, primary.subject(), subject_of);
  if (has_known_subject && all_symptoms_.contains(primary.symptom())) return true;

  // 3. A symptom that is typical for this kind of run. A replayed run shows a change at once, in
  // one event. A timed run may show nothing but its later effects.
  const auto is_typical = [&](const Mismatch& each) {
    if (run.is_timed()) return all_symptoms_.contains(each.symptom());
    return each.event == primary.event && immediate_symptoms_.contains(each.symptom());
  };
  if (is_typical(primary)) return true;

  // 4. An effect with a typical symptom. Output such as CLUSTER SHARDS does not count if the state
  // differs, because it then differs too, whatever the change is.
  return std::ranges::any_of(later, [&](const Mismatch& effect) {
    const bool only_displays_primary = primary.affects_state() && !effect.affects_state();
    return !only_displays_primary && is_typical(effect);
  });
}

// A replayed run has shown that SETSLOT leaves another epoch. A timed run sends SETSLOT, waits, and
// only then finds another slot owner. The symptoms differ, but the change is probably the same.
bool ChangeGroup::may_have_late_effect(const TestRun& run, const Mismatch& primary) const {
  const auto* timed = dynamic_cast<const TimedRun*>(&run);
  if (timed == nullptr || primary.ends_run()) return false;
  for (const auto& [known_run, known] : primaries_) {
    if (known_run->is_timed()) continue;  // It does not tell which event is the trigger.
    const bool can_have_later_effects = known.affects_state() && !known.ends_run();
    if (!can_have_later_effects) continue;
    // While a timed run waits, any packet can be sent, including the one that is known to differ.
    if (known.field.kind == FieldKind::packet && primary.event_kind == kTimePasses) return true;
    if (known.event_kind == kDataCommand) continue;  // GET and SET are too common to count.
    if (timed->has_event_up_to(known.event_kind, primary.event)) return true;
  }
  return false;
}

}  // namespace slotlab::compare
