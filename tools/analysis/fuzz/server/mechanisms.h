// Recognizes the mechanisms by which a change of a Timeline damages a slot. Private to this
// directory.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/fuzz/server/run_violation.h"
#include "tools/analysis/fuzz/server/timeline.h"

namespace slotlab::fuzz::server {

// The signature of a mechanism on the campaign page is the title of its row, without markup.
inline constexpr const char* kCampaignEntry = "docs/campaign.md";
inline std::string make_finding_entry(int number) {
  return "docs/findings.md, finding " + std::to_string(number);
}

// The reply to a write can arrive this much later than the change that loses it.
inline constexpr sim::Duration kMaxReplyLatency = sim::milliseconds(60);

// The object of a violation, as far as it is known.
struct Damage {
  protocol::Slot slot = 0;
  std::string key = {};                         // may be empty
  std::optional<AcknowledgedWrite> write = {};  // a lost one, of `key`
};

// Returns the cause if the change is the decisive step of a mechanism that does such damage.
// REQUIRES: `change` is an element of timeline.changes().
std::optional<Cause> match_mechanism(const Timeline& timeline, const Change& change,
                                     const Damage& damage);
// Likewise for a change that can do such damage, but also occurs in harmless runs.
std::optional<Cause> match_risk(const Timeline& timeline, const Change& change,
                                const Damage& damage);
// The part of match_mechanism for a release to a peer that is listed with another cluster's epoch.
std::optional<Cause> match_foreign_epoch(const Timeline& timeline, const Change& change,
                                         protocol::Slot slot);

}  // namespace slotlab::fuzz::server
