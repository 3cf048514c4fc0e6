// A run that executes a transcript (a list of commands, waits and faults) in virtual time, in which
// the nodes' own timers fire. Step N of the transcript is event N of the resulting Record.
#pragma once

#include "tools/servers/compare/test_case.h"

namespace slotlab::compare {

RecordedEvent describe_step(const scenario::Step& step);

class TimedRun final : public TestCase {
 public:
  TimedRun(std::string run_name, std::string run_dialect, Transcript transcript)
      : TestCase(std::move(run_name), std::move(run_dialect)), transcript_(std::move(transcript)) {}

  bool is_timed() const override { return true; }
  const scenario::Scenario& scenario() const override { return transcript_.cluster; }
  std::vector<protocol::Args> list_commands() const override;
  Record execute(const cluster::ServerBinary& binary, const RunOptions& options,
                 ClusterCache& cache) const override;
  Record execute_model(const std::string& model_dialect, const RunOptions& options) const override;
  TestCasePtr shrink(std::size_t event,
                     const std::function<bool(const TestCase&)>& accept) const override;

  // Returns the results that the transcript has recorded on real servers.
  Record read_recording(const RunOptions& options) const;
  bool has_event_up_to(const std::string& kind, std::size_t last_event) const;

 private:
  Transcript transcript_;
};

}  // namespace slotlab::compare
