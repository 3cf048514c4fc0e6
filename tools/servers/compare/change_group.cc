#include "tools/servers/compare/change_group.h"

#include <algorithm>

#include "tools/servers/compare/timed_run.h"

namespace slotlab::compare {

void ChangeGroup::add(const Occurrence& occurrence, Origin origin) {
  if (!change.has_example()) change.example = occurrence;
  run_names_.insert(occurrence.run->name);
  change.runs = run_names_.size();
  checksum.add_to_hash(occurrence);

  const std::string symptom = occurrence.mismatch.symptom();
  if (origin == Origin::primary) {
    const bool is_new = primary_keys_.insert(occurrence.mismatch.name() + symptom).second;
    if (is_new) primaries_.push_back(occurrence);
    checksum.add_example(occurrence);
  } else if (!all_symptoms_.contains(symptom)) {  // The report has one effect for each symptom.
    change.effects.push_back(occurrence);
    checksum.add_example_once_per_event(occurrence);  // All effects would fill the Bloom filter.
  }
  all_symptoms_.insert(symptom);
  if (origin != Origin::later_effect) immediate_symptoms_.insert(symptom);
}

bool ChangeGroup::resembles(const TestCase& run, const Mismatch& primary,
                            std::span<const Mismatch> later) const {
  // The same name, such as "cluster-setslot/epoch", points to the same code of the server. But any
  // timer can fire in an "idle" event, and all redirections have the name "routing".
  const auto name_of = [](const Occurrence& each) { return each.mismatch.name(); };
  const bool has_vague_name = primary.event_kind == "idle" || primary.is_routing();
  if (!has_vague_name && contains(primaries_, primary.name(), name_of)) return true;

  // Once the state differs, so does output such as CLUSTER SHARDS, whatever the change is.
  const std::vector<Mismatch> effects = filter_to_vector(later, [&](const Mismatch& each) {
    return each.affects_state() || !primary.affects_state();
  });
  return run.is_timed() ? resembles_timed(primary, effects) : resembles_replayed(primary, effects);
}

// A timed run inspects the nodes only now and then. It may miss the lower epoch, and show only the
// other slot owner, so any symptom of this change counts.
bool ChangeGroup::resembles_timed(const Mismatch& primary,
                                  std::span<const Mismatch> effects) const {
  const auto is_known = [&](const auto& each) { return all_symptoms_.contains(each.symptom()); };
  return is_known(primary) || std::ranges::any_of(effects, is_known);
}

// A replayed run inspects the nodes after every message and timer, so a change shows at once.
bool ChangeGroup::resembles_replayed(const Mismatch& primary,
                                     std::span<const Mismatch> effects) const {
  const auto is_known = [&](const Mismatch& each) {
    return each.event == primary.event && immediate_symptoms_.contains(each.symptom());
  };
  if (is_known(primary) || std::ranges::any_of(effects, is_known)) return true;
  // The symptom of a later effect counts only with the subject of a known primary mismatch:
  // "heartbeat/epoch" can join "cluster-setslot/epoch", but "heartbeat/slots" cannot.
  const auto subject_of = [](const Occurrence& each) { return each.mismatch.subject(); };
  return all_symptoms_.contains(primary.symptom()) &&
         contains(primaries_, primary.subject(), subject_of);
}

// A replayed run has shown that SETSLOT leaves another epoch. A timed run sends SETSLOT, waits, and
// only then finds another slot owner. The symptoms differ, but the change is probably the same.
bool ChangeGroup::may_have_late_effect(const TestCase& run, const Mismatch& primary) const {
  const auto* timed = dynamic_cast<const TimedRun*>(&run);
  if (timed == nullptr || primary.ends_run()) return false;
  for (const auto& [known_run, known] : primaries_) {
    if (known_run->is_timed()) continue;  // It does not tell which event is the trigger.
    const bool can_have_later_effects = known.affects_state() && !known.ends_run();
    if (!can_have_later_effects) continue;
    // While a timed run waits, any packet can be sent, including the one that is known to differ.
    const bool is_packet =
        known.field.kind == FieldKind::packet || known.field.kind == FieldKind::unmodelled_packet;
    if (is_packet && primary.event_kind == kTimePasses) return true;
    if (known.event_kind == kDataCommand) continue;  // GET and SET are too common to count.
    if (timed->has_event_up_to(known.event_kind, primary.event)) return true;
  }
  return false;
}

}  // namespace slotlab::compare
