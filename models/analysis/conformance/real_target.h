// A transcript's cluster as real servers, started on loopback ports in a temporary folder, with the
// settings under which the transcripts were recorded. They are ended by their process ids and the
// folder is removed when this object goes.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "models/analysis/conformance/real_view.h"
#include "models/analysis/conformance/target.h"
#include "models/backend/live/server_process.h"
#include "sim/os/temporary_directory.h"
#include "sim/base/input_error.h"

namespace slotlab::conform {

// The servers did not start, or are never stable: most likely the machine is too busy. Worth
// another try.
struct ServersStalled : InputError {
  using InputError::InputError;
};

class RealTarget final : public Target {
 public:
  // The servers have started from what virtual nodes of `dialect` would start from, found each
  // other and are stable. `transcript` must outlive it.
  // ERRORS: throws ServersStalled if they do not, and Interrupted here and later as soon as
  // `*interrupt`, which may be null.
  RealTarget(const Transcript& transcript, const std::string& binary, const std::string& dialect,
             const std::atomic<bool>* interrupt = nullptr);

  Json command(const CommandStep& step) override;
  Json view(const std::string& node) override;
  std::optional<std::string> wait(const WaitStep& step) override;
  void fault(const FaultStep& step) override;
  void pass(const SleepStep& step) override { live::sleep_unless(interrupt_, step.ms); }

 private:
  struct Snapshot {
    std::string signature;  // everything that views show, and links besides
    bool calm = false;      // nothing is visibly under way
  };
  live::Server& server(const std::string& name) { return *servers_.at(name); }
  void write_files(const std::string& dialect) const;
  std::string config_text(const std::string& node, const live::ServerVersion& version) const;
  Snapshot snapshot();
  bool wait_until_stable(live::Milliseconds limit);
  bool in_sync(const std::string& replica, const std::string& master);
  bool holds(const Condition& condition);

  const Transcript& transcript_;
  std::string binary_;
  const std::atomic<bool>* interrupt_;
  live::TemporaryFolder folder_;  // before the servers, so that it goes after them
  Names names_;
  std::map<std::string, std::unique_ptr<live::Server>> servers_;  // by name
};

}  // namespace slotlab::conform
