// What a transcript can be run on: virtual nodes, or real servers. Both are told the same things in
// the transcript's words and answer in them, so that a run on the one can be compared with a run on
// the other as well as with what was recorded.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/analysis/conformance/transcript.h"

namespace slotlab::conform {

inline constexpr std::string_view kVirtualOnly =
    "--live cannot take the steps that hold a migration up; compare with what was recorded";

class Target {
 public:
  virtual ~Target() = default;

  // The reply, with names put in and reduced to what the step records.
  virtual Json command(const CommandStep& step) = 0;
  // What a node sees at this moment.
  virtual Json view(const std::string& node) = 0;
  // Lets time pass until the condition holds. Returns what went wrong; nothing if it holds.
  virtual std::optional<std::string> wait(const WaitStep& step) = 0;
  virtual void fault(const FaultStep& step) = 0;
  virtual void pass(const SleepStep& step) = 0;
  // What only recordings of migrations that the servers drive have.
  // ERRORS: these throw InputError where the target cannot do it.
  // The reply to a command that was sent to be answered later; null: it has not come.
  virtual Json late_reply(const LaterStep& step);
  virtual void hold(const HoldStep& step);
  virtual Json stored(const StoredStep& step);
};

bool is_cluster_command(const std::vector<std::string>& words);
bool is_hard_reset(const std::vector<std::string>& words);  // CLUSTER RESET HARD

// The part of a reply that `record` says counts. A reply that has been reduced stays as it is.
Json recorded(Json reply, Record record);

}  // namespace slotlab::conform
