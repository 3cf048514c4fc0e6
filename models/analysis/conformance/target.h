// The interface on which a transcript runs, implemented by simulated nodes and by live servers.
// Inputs and results use the transcript's format, so a run can be compared with the recorded
// results or with a run on the other target.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/analysis/conformance/transcript.h"

namespace slotlab::conform {

inline constexpr std::string_view kUnsupportedLiveStep =
    "--live does not support atomic slot migration steps; run this transcript without --live";

class Target {
 public:
  virtual ~Target() = default;

  // Executes a command. Returns its reply, normalized by NameMap and reduced by `step.record`.
  virtual Json execute(const CommandStep& step) = 0;
  // Returns the node's current local view.
  virtual Json view(const std::string& node) = 0;
  // Waits until the condition holds. Returns an error message on timeout.
  virtual std::optional<std::string> wait(const WaitStep& step) = 0;
  virtual void inject_fault(const FaultStep& step) = 0;
  virtual void sleep(const SleepStep& step) = 0;
  // The remaining steps occur only in transcripts of atomic slot migration.
  // ERRORS: they throw InputError if the target does not support them.
  //
  // Returns the reply to an earlier deferred command, or null if it has not arrived.
  virtual Json read_deferred_reply(const DeferredReplyStep& step);
  virtual void hold(const HoldStep& step);
  virtual Json find_stored_keys(const StoredKeysStep& step);
};

bool is_cluster_command(const std::vector<std::string>& args);
bool is_hard_reset(const std::vector<std::string>& args);  // CLUSTER RESET HARD

// Reduces a reply to the part that `record` selects for comparison. Idempotent.
Json reduce_reply(Json reply, RecordMode record);

}  // namespace slotlab::conform
