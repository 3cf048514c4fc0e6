// The cluster and the faults that the backend tests share.
#pragma once

#include <string>

#include "models/scenario/load.h"
#include "sim/system/fault.h"

namespace slotlab::cluster {

// Two masters. Without a majority, neither can mark the other FAIL.
inline scenario::Scenario make_two_masters() {
  scenario::Scenario scenario = scenario::load_text(R"(
title: Two masters
dialect: redis-7.0
cluster:
  A: {slots: [0-8191]}
  B: {slots: [8192-16383]}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
)",
                                                    "two-masters.yaml");
  scenario.servers.node_timeout_ms = 2000;
  return scenario;
}

inline const sim::Fault kCrashA{.kind = sim::FaultKind::crash, .actor = "A"};
inline const sim::Fault kRestartA{.kind = sim::FaultKind::crash, .actor = "A", .recovery = true};
inline const sim::Fault kPauseA{.kind = sim::FaultKind::pause, .actor = "A"};
inline const sim::Fault kResumeA{.kind = sim::FaultKind::pause, .actor = "A", .recovery = true};

}  // namespace slotlab::cluster
