// The subject of a mismatch is what differs, such as "open-slot". Its name adds the kind of event:
// "cluster-setslot/open-slot".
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

std::string join_name_and_symptom(const Occurrence& occurrence) {
  return occurrence.mismatch.name() + occurrence.mismatch.symptom();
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

void ChangeChecksum::add_to_filter(const Occurrence& occurrence) {
  filter_.try_emplace(compute_crc(join_name_and_symptom(occurrence)) % kFilterBits, occurrence);
}

std::string ChangeChecksum::format() const {
  std::uint64_t filter = 0;
  for (const auto& [bit, occurrence] : filter_) filter |= std::uint64_t{1} << bit;
  return fmt::format("{:08x}{:016x}", hash_, filter);
}

std::vector<Occurrence> ChangeChecksum::list_additions(std::string_view checksum) const {
  checksum.remove_prefix(std::min(kHashDigits, checksum.size()));
  std::uint64_t filter = UINT64_MAX;  // a malformed checksum gives no additions
  std::from_chars(checksum.data(), checksum.data() + checksum.size(), filter, 16);
  std::vector<Occurrence> additions;  // sorted so that the most direct example comes first
  for (const auto& [bit, occurrence] : filter_) {
    if ((filter >> bit & 1) == 0) additions.push_back(occurrence);
  }
  std::ranges::stable_sort(additions, {}, [](const Occurrence& each) {
    return std::tuple(each.run->is_timed(), each.mismatch.event, each.mismatch.field.kind);
  });
  return additions;
}

void ChangeGroup::add(const Occurrence& occurrence, Origin origin) {
  const auto& [run, mismatch] = occurrence;
  if (runs_.empty()) change.example = occurrence;
  runs_.insert(run->name);
  change.runs = runs_.size();
  checksum.add_to_hash(occurrence);
  const bool is_new_symptom = all_symptoms_.insert(mismatch.symptom()).second;
  if (origin != Origin::later_effect) immediate_symptoms_.insert(mismatch.symptom());

  if (origin == Origin::primary) {
    if (std::ranges::count(primaries_, join_name_and_symptom(occurrence), join_name_and_symptom) ==
        0)
      primaries_.push_back(occurrence);
    events_in_filter_.emplace(run->name, mismatch.event);
    checksum.add_to_filter(occurrence);
  } else if (is_new_symptom) {
    change.effects.push_back(occurrence);
    // A full filter would be useless, so an effect is added only if its event has no entry yet.
    if (events_in_filter_.emplace(run->name, mismatch.event).second)
      checksum.add_to_filter(occurrence);
  }
}

bool ChangeGroup::has_similar_mismatch(const Mismatch& primary) const {
  // The same name points to the same code in the server, with two exceptions: any timer can fire in
  // the idle time that ends a replay, and all redirections have one name.
  const bool has_specific_name = primary.event_kind != "idle" && !primary.is_routing();
  const bool has_known_symptom = all_symptoms_.contains(primary.symptom());
  for (const Occurrence& known : primaries_) {
    if (has_specific_name && known.mismatch.name() == primary.name()) return true;
    // Another kind of event can reach that code too, and then changes the subject in a known way.
    if (has_known_symptom && known.mismatch.subject() == primary.subject()) return true;
  }
  return false;
}

// A replayed run inspects the nodes after every event, so only the event of `primary` counts. A
// timed run inspects them only now and then, so it may show nothing but later effects.
bool ChangeGroup::shares_symptom(const TestRun& run, const Mismatch& primary,
                                 std::span<const Mismatch> later) const {
  const std::set<std::string>& symptoms = run.is_timed() ? all_symptoms_ : immediate_symptoms_;
  for (const Mismatch& each : later) {
    if (each.event != primary.event && !run.is_timed()) break;
    // Unrelated changes of the state look alike in a value derived from it, such as CLUSTER SHARDS.
    if (each.is_derived() && !primary.is_derived()) continue;
    if (symptoms.contains(each.symptom())) return true;
  }
  return symptoms.contains(primary.symptom());
}

// Whether a timed run has had an event that triggers this change, before it inspected the nodes.
bool ChangeGroup::may_have_caused_unobserved(const TestRun& run, const Mismatch& primary) const {
  if (!run.is_timed() || primary.ends_run()) return false;
  return std::ranges::any_of(primaries_, [&](const Occurrence& known) {
    const Mismatch& trigger = known.mismatch;
    // Only a replayed run shows the exact event at which the change alters what a node does.
    if (known.run->is_timed() || trigger.is_derived() || trigger.ends_run()) return false;
    // While time passes, any packet can be sent.
    if (trigger.field.kind == FieldKind::packet && primary.event_kind == kTimePasses) return true;
    if (trigger.event_kind == kDataCommand) return false;  // It is too common to count.
    return run.has_event(trigger.event_kind, primary.event);
  });
}

}  // namespace slotlab::compare
