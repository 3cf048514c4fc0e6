// The inputs and the result that all analyses have in common. An analysis never prints and reads no
// global state: its caller supplies the callbacks, and cancels it through sim::Budget.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sim/explorer.h"

namespace slotlab {

// The overall result of an analysis, relative to what the user expects.
enum class AnalysisStatus : std::uint8_t {
  passed,
  failed,        // A violation, or a verdict other than the expected one.
  inconclusive,  // A budget was exhausted, a query failed, or the analysis was cancelled.
};

// The share of a time limit after which a stage ends if later stages have to describe its failures.
inline constexpr double kSearchShare = 0.75;

// The callbacks run on the calling thread and must not be empty.
struct AnalysisContext {
  // Receives the statistics of a running state-space search.
  std::function<void(const sim::ExplorationProgress&)> on_search_progress =
      [](const sim::ExplorationProgress&) {};
  // Receives a one-line description of any other work in progress, such as "run 12 of 40".
  std::function<void(const std::string&)> on_progress = [](const std::string&) {};
  // The processes that share the work; all must make the same call. Null for a single process.
  sim::Communicator* communicator = nullptr;
  bool has_failure = false;  // on_progress() says so.
  // Receives a sentence that the user should read before the work begins.
  std::function<void(const std::string&)> on_notice = [](const std::string&) {};

  AnalysisContext with_prefix(const std::string& prefix) const {
    AnalysisContext next = *this;
    next.on_progress = [show = on_progress, prefix](const std::string& text) {
      show(prefix + text);
    };
    return next;
  }
  AnalysisContext after_failure() const {
    AnalysisContext next = with_prefix(has_failure ? "" : "failure found; ");
    next.has_failure = true;
    return next;
  }
};

}  // namespace slotlab
