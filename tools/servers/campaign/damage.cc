#include "tools/servers/campaign/damage.h"

#include <fmt/format.h>

#include <boost/crc.hpp>

#include "models/properties/registry.h"

namespace slotlab::run {
namespace {

using Rank = DamageKind::Rank;

const DamageKind kUnstable = {Rank::unstable, "unstable"};
const DamageKind kUnservedKeys = {Rank::unserved_keys, "unserved-keys"};
const DamageKind kUnownedSlots = {Rank::unowned_slots, "unowned-slots"};
const DamageKind kLostKeys = {Rank::lost_keys, "lost-keys"};

}  // namespace

std::string describe_damage_kind(const DamageKind& kind) {
  switch (kind.rank) {
    case Rank::unstable:
      return "a cluster that never becomes stable";
    case Rank::open_check:
      return "no result for " + kind.detail;
    case Rank::violation:
      return "a violation of " + kind.name;
    case Rank::unserved_keys:
      return "an outage";
    case Rank::unowned_slots:
      return "a slot without an owner";
    case Rank::lost_keys:
      return "data loss";
    case Rank::server_failure:
      break;
  }
  return kind.name == properties::kNoServerHang ? "a server that hangs" : "a server that crashes";
}

std::string name_damage(const DamageKind& kind, const std::string& family) {
  const std::string name = kind.name + ":" + family;
  boost::crc_32_type crc;
  crc.process_bytes(kind.detail.data(), kind.detail.size());
  return kind.detail.empty() ? name : fmt::format("{}@{:08x}", name, crc.checksum());
}

std::uint64_t DamageSummary::get(const DamageKind& kind) const {
  const Entry* const entry = find_by(entries, &Entry::kind, kind);
  return entry ? entry->extent : 0;
}

void DamageSummary::add(const DamageKind& kind, std::uint64_t extent) {
  if (extent == 0) return;
  Entry* const entry = find_by(entries, &Entry::kind, kind);
  (entry ? *entry : entries.emplace_back(Entry{kind})).extent += extent;
}

void DamageSummary::add(const DamageSummary& other) {
  for (const auto& [kind, extent] : other.entries) add(kind, extent);
}

bool DamageSummary::exceeds(const DamageSummary& other, const DamageKind& kind) const {
  return get(kind) > other.get(kind) && std::ranges::none_of(other.entries, [&](const Entry& each) {
           return each.kind.rank > kind.rank && each.extent > get(each.kind);
         });
}

// The number of writes and of refused slots depends on timing, and so only their presence counts.
DamageSummary measure_damage(const properties::Outcome& outcome) {
  using properties::SlotKeys;
  DamageSummary damage;
  damage.add(kLostKeys, outcome.count(&SlotKeys::lost) + outcome.lost_masters.size() +
                            (outcome.count(&SlotKeys::lost_writes) > 0));
  damage.add(kUnownedSlots, protocol::count_slots(outcome.unowned_slots));
  damage.add(kUnservedKeys, outcome.count_unreadable_keys() + !outcome.list_down_slots().empty());
  return damage;
}

DamageSummary measure_damage(const properties::Violation& violation) {
  const bool is_server_failure = RunViolation{violation}.is_server_failure();
  DamageSummary damage;
  damage.add({is_server_failure ? Rank::server_failure : Rank::violation, violation.property,
              format_defect(violation)});
  return damage;
}

bool is_auxiliary_check(const std::string& name) {
  const properties::PropertyInfo* const property = properties::find_property(name);
  return property != nullptr && property->is_skippable;
}

DamageSummary measure_damage(const scenario::Scenario& scenario, const RunOutcome& outcome,
                             std::optional<sim::Severity> fail_on) {
  DamageSummary damage;
  for (const RunViolation& each : outcome.violations) {
    if (each.is_server_failure()) return measure_damage(each);  // The run ends there.
    if (each.severity >= select_fail_on(scenario, each.property, fail_on))
      damage.add(measure_damage(each));
    for (const std::string& check : each.other_checks) {
      if (each.severity >= select_fail_on(scenario, check, fail_on))
        damage.add({Rank::violation, check});
    }
  }
  for (const std::string& check : outcome.open_checks) {
    if (is_auxiliary_check(check)) damage.add({Rank::open_check, "no-result", check});
  }
  if (outcome.is_unstable) damage.add(kUnstable);
  if (!outcome.end) return damage;
  damage.add(measure_damage(outcome.end->outcome));
  if (damage.get(kLostKeys) > 0) damage.add(kLostKeys, outcome.end->lost_writes.size());
  return damage;
}

}  // namespace slotlab::run
