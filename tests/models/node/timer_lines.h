// Formats a node's enabled timers for comparison in tests, one line each:
//   LABEL: MIN to MAX ms[, PEER GUARD][, unfair][, budgeted]
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <vector>

#include "tests/models/node/harness.h"

namespace slotlab::node {

using Lines = std::vector<std::string>;

inline std::string format_step_guard(const sim::EnabledStep& step, const NodeSettings& settings) {
  const char* const guard_names[] = {"",     "reachable",    "unreachable", "partitioned",
                                     "dead", "has capacity", "silent"};
  const sim::Guard guards[] = {
      sim::Guard::none, sim::Guard::reachable, sim::Guard::unreachable, sim::Guard::unresponsive,
      sim::Guard::dead, sim::Guard::can_send,  sim::Guard::silent};
  const auto at = std::ranges::find(guards, step.guard) - std::begin(guards);
  if (at == 0) return {};
  const std::string& peer = settings.directory.identities[sim::index(step.peer)].name;
  return fmt::format(", {} {}", peer, guard_names[at]);
}

inline Lines format_timers(std::span<const TimerHandler> handlers, const Harness& harness) {
  Lines lines;
  std::vector<sim::EnabledStep> steps;
  for (const TimerHandler& handler : handlers)
    handler.append_enabled(harness.state, *harness.settings, steps);
  for (const sim::EnabledStep& step : steps) {
    lines.push_back(
        fmt::format("{}: {} to {} ms{}{}{}",
                    find_handler(step.code).text(harness.state, *harness.settings, step.code),
                    step.delay_min.us / 1000, step.delay_max.us / 1000,
                    format_step_guard(step, *harness.settings), step.fair ? "" : ", unfair",
                    step.budget == sim::kNoBudget ? "" : ", budgeted"));
  }
  return lines;
}

}  // namespace slotlab::node
