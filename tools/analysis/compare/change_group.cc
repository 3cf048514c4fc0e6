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

// Whether Mismatch::name() points to one part of a server. Any timer can fire in idle time, and any
// redirection has the name "routing".
bool has_specific_name(const Mismatch& mismatch) {
  return mismatch.event_kind != "idle" && mismatch.subject() != "routing";
}

}  // namespace

void ChangeGroup::add(const Occurrence& occurrence, Origin origin) {
  const auto& [run, mismatch] = occurrence;
  const std::string symptom = mismatch.symptom();
  runs_.insert(run->name);
  change.runs = runs_.size();
  // The text of a crash or an error may contain a path or an address, so it is not hashed.
  const std::string values =
      mismatch.ends_run() ? symptom : mismatch.old_value + "\n" + mismatch.new_value;
  hash_ += compute_crc(fmt::format("{} {} {} {} {}", run->name, mismatch.event, mismatch.node,
                                   mismatch.field, values));
  const bool is_new_symptom = all_symptoms_.insert(symptom).second;
  if (is_new_symptom && origin != Origin::primary) change.effects.emplace_back(run->name, mismatch);
  if (origin != Origin::later_effect) first_symptoms_.insert(symptom);
  // A full filter would be useless, so of the effects it gets at most one new symptom per event.
  const std::string kind = mismatch.name() + symptom;
  const std::pair position(run->name, mismatch.event);
  if (origin == Origin::primary || (is_new_symptom && position != last_filtered_)) {
    filter_.try_emplace(compute_crc(kind) % kFilterBits, occurrence);
    last_filtered_ = position;
  }
  const auto has_same_kind = [&](const Occurrence& other) {
    return other.mismatch.name() + other.mismatch.symptom() == kind;
  };
  if (origin == Origin::primary && std::ranges::none_of(primaries_, has_same_kind)) {
    primaries_.push_back(occurrence);
  }
}

bool ChangeGroup::resembles(const TestRun& run, std::span<const Mismatch> mismatches) const {
  const Mismatch& primary = mismatches.front();
  for (const Occurrence& known : primaries_) {
    if (has_specific_name(primary) && known.mismatch.name() == primary.name()) return true;
    const bool has_same_subject = known.mismatch.subject() == primary.subject();
    if (has_same_subject && all_symptoms_.contains(primary.symptom())) return true;
  }
  // A timed run is inspected only now and then, so it may show only the effects of a change.
  const std::set<std::string>& symptoms = run.is_timed() ? all_symptoms_ : first_symptoms_;
  for (const Mismatch& each : mismatches) {
    if (each.event != primary.event && !run.is_timed()) break;
    if (each.is_derived() && !primary.is_derived()) continue;  // many changes have such effects
    if (symptoms.contains(each.symptom())) return true;
  }
  return false;
}

bool ChangeGroup::can_precede(const TestRun& run, const Mismatch& mismatch) const {
  if (!run.is_timed() || mismatch.ends_run()) return false;
  return std::ranges::any_of(primaries_, [&](const Occurrence& known) {
    const Mismatch& cause = known.mismatch;
    // Only a replayed run shows the exact event at which the change alters what a node does.
    if (known.run->is_timed() || cause.is_derived() || cause.ends_run()) return false;
    const bool follows_wait = mismatch.event_kind == "timed";  // in which any packet can be sent
    if (cause.subject() == "packet" && follows_wait) return true;
    // Otherwise `run` needs an earlier step of that kind. A data command is too common to count.
    return cause.event_kind != "command" && run.has_step(cause.event_kind, mismatch.event);
  });
}

std::string ChangeGroup::format_checksum() const {
  std::uint64_t filter = 0;
  for (const auto& [bit, occurrence] : filter_) filter |= std::uint64_t{1} << bit;
  return fmt::format("{:08x}{:016x}", hash_, filter);
}

std::vector<Occurrence> ChangeGroup::list_additions(std::string_view checksum) const {
  checksum.remove_prefix(std::min(kHashDigits, checksum.size()));
  std::uint64_t filter = UINT64_MAX;  // a malformed checksum gives no additions
  std::from_chars(checksum.data(), checksum.data() + checksum.size(), filter, 16);
  std::vector<Occurrence> additions;  // sorted so that the most direct example comes first
  for (const auto& [bit, occurrence] : filter_) {
    if ((filter >> bit & 1) == 0) additions.push_back(occurrence);
  }
  std::ranges::stable_sort(additions, {}, [](const Occurrence& each) {
    return std::tuple(each.run->is_timed(), each.mismatch.event, each.mismatch.rank());
  });
  return additions;
}

}  // namespace slotlab::compare
