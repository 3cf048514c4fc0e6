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

inline std::string guard_text(const sim::EnabledStep& step, const NodeSettings& settings) {
  const char* const words[] = {"", "reachable", "unreachable", "partitioned", "dead", "has capacity"};
  const sim::Guard guards[] = {sim::Guard::nothing, sim::Guard::reachable, sim::Guard::unreachable,
                               sim::Guard::cut_off, sim::Guard::dead,      sim::Guard::room};
  const auto at = std::ranges::find(guards, step.guard) - std::begin(guards);
  if (at == 0) return {};
  const std::string& peer = settings.directory.identities[sim::index(step.peer)].name;
  return fmt::format(", {} {}", peer, words[at]);
}

inline Lines lines_of(std::span<const StepRow> rows, const Bench& bench) {
  Lines lines;
  std::vector<sim::EnabledStep> steps;
  for (const StepRow& row : rows) row.offer(bench.state, *bench.settings, steps);
  for (const sim::EnabledStep& step : steps) {
    lines.push_back(fmt::format(
        "{}: {} to {} ms{}{}{}", row_of(step.code).text(bench.state, *bench.settings, step.code),
        step.delay_min.us / 1000, step.delay_max.us / 1000, guard_text(step, *bench.settings),
        step.fair ? "" : ", unfair", step.budget == sim::kNoBudget ? "" : ", budgeted"));
  }
  return lines;
}

}  // namespace slotlab::node
