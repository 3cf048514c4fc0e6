// Explains the failures of atomic slot migration. Such a migration ends with a handoff: the source
// pauses writes, the destination takes the slot (the transfer), and the source gives it up.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kAtomicDeadlock{"MIGRATE and an atomic migration block each other",
                                    see_finding(12)};

// Whether `change` lies between the time when the source `c.node` got the slot and the lost write.
bool precedes_lost_write(const Candidate& c, const Change* change) {
  return is_after(change, c.find_acquisition_by(c.node)) &&
         change->time <= c.damage.lost_write->time;
}

// Valkey also logs a timeout of the pause right after a migration is cancelled.
bool is_real_timeout(const Change& timeout, const Change* cancel) {
  return cancel == nullptr || timeout.time > cancel->time + sim::seconds(1);
}

// Estimates whether the transfer belongs to the cancelled migration, and not to a second one.
bool ends_cancelled_migration(const Candidate& c, const Change& transfer, const Change& cancel) {
  const bool is_prompt = transfer.time <= cancel.time + sim::milliseconds(600);
  const bool is_within_minute = transfer.time <= cancel.time + sim::seconds(60);
  // A second migration would have paused the writes again.
  return is_prompt || (is_within_minute && acks_write_after_transfer(c));
}

}  // namespace

// The source `c.node` gives up the slot to the destination `c.peer`. It has ended its pause too
// early, by a timeout, a cancellation or for an unknown reason, and acknowledged the lost write.
OptionalMatch match_write_during_handoff(const Candidate& c) {
  const Change* const transfer = find_transfer_to_peer(c);
  if (!has_reason(transfer, Reason::atomic_migration) || !c.find_lost_write_on(c.node)) return {};
  const Change* const timeout = c.find_prior(c.node, Kind::pause_timeout);
  const Change* const cancel =
      c.find_prior_request(c.node, {"MIGRATION CANCEL", "CANCELSLOTMIGRATIONS"});
  if (precedes_lost_write(c, timeout) && is_real_timeout(*timeout, cancel)) {
    // If the destination is itself sending another slot, it is presumably blocked in a MIGRATE.
    const bool is_blocked = !transfer->self_before().migrating.empty();
    return c.match(is_blocked ? kAtomicDeadlock : kPauseTimeout,
                   "{node} pauses writes to hand {slot} to {peer}{}. The pause times out, and "
                   "{peer} takes the slot without later writes.",
                   is_blocked ? ", which is blocked in a MIGRATE" : "");
  }
  if (precedes_lost_write(c, cancel) && ends_cancelled_migration(c, *transfer, *cancel))
    return c.match({"An atomic migration is cancelled after the handoff", kSeeCampaignPage},
                   "{node} has already granted {slot} when the migration is cancelled. {}",
                   describe_release(c));
  if (!acks_write_after_transfer(c)) return {};
  return c.match("The source of an atomic migration accepts writes after the handoff",
                 "{node} has ended the write pause of the atomic migration. {}",
                 describe_release(c));
}

// The destination `c.node` ends the run blocked in a MIGRATE of another slot to the source.
OptionalMatch match_atomic_deadlock(const Candidate& c) {
  if (c.reason != Reason::write_pause) return {};
  return c.match(kAtomicDeadlock,
                 "{peer} has paused writes until {node} completes an atomic migration, but {node} "
                 "is blocked until {peer} stores the key.");
}

// The destination `c.node` ends the run with the key in another database than 0.
OptionalMatch match_misplaced_write(const Candidate& c) {
  const Change* const start = c.find_prior(c.node, Kind::atomic_import);
  const Change* const transfer = c.find_acquisition_by(c.node);
  if (!start || !has_reason(transfer, Reason::atomic_migration)) return {};
  const std::string& source = transfer->old_owner();
  const std::optional<AcknowledgedWrite>& write = c.damage.lost_write;
  const bool is_written_meanwhile = write && write->node == source && write->time >= start->time;
  const bool has_lost_value = c.loses_key() && c.value == c.violation->expected_value;
  if (!is_written_meanwhile || !has_lost_value) return {};
  const Change* const end = c.find_prior(c.node, Kind::snapshot_end);
  const char* const when =
      end && write->time < end->time ? "during the snapshot" : "before the end";
  return c.match("An atomic migration applies a write to another database",
                 "{} acknowledges the write of {key} {} of the atomic migration to {node}. It does "
                 "not reach database 0 of {node}: the value {} is now in database {}.",
                 mention(source), when, quote_input(c.value), printable(c.database));
}

}  // namespace slotlab::cause
