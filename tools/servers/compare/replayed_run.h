// A run of the model, from a script or a random walk. A binary executes it by directed replay.
#pragma once

#include "tools/cluster/steps/directed_run.h"
#include "tools/servers/compare/test_case.h"
#include "tools/servers/compare/walk_generator.h"

namespace slotlab::compare {

// Returns a word for the part of the server that an event exercises, such as "heartbeat" for both
// PING and PONG. A report groups and names the differences by this kind of event.
std::string classify_label(const sim::EventLabel& label);

class ReplayedRun final : public TestCase {
 public:
  // `cluster` has no operators; one is added for each connection on which `script` sends commands.
  // ERRORS: throws InputError, which names the run, as steps::resolve_steps() does.
  ReplayedRun(std::string run_name, std::string run_dialect, const scenario::Scenario& cluster,
              std::vector<scenario::Step> script);
  ReplayedRun(std::uint64_t walk_seed, const std::string& run_dialect);  // a random walk
  ReplayedRun(std::string run_name, std::string run_dialect, Walk walk);

  bool is_timed() const override { return false; }
  const scenario::Scenario& scenario() const override { return scenario_; }
  std::vector<protocol::Args> list_commands() const override;
  Record execute(const cluster::ServerBinary& binary, const RunOptions& options,
                 ClusterCache& cache) const override;
  Record execute_model(const std::string& model_dialect, const RunOptions& options) const override;
  TestCasePtr shrink(std::size_t differing_event,
                     const std::function<bool(const TestCase&)>& accept) const override;

  // Returns the event numbers of the commands of a walk that change no node. A report omits them.
  std::vector<std::size_t> list_commands_without_effect() const;
  // Returns the text of a trace file, or "" if `check` could not replay the run.
  std::string format_trace() const;
  const sim::System& system() const { return *system_; }
  const std::vector<sim::Action>& actions() const { return actions_; }

 private:
  RecordedEvent record_label(sim::EventLabel label) const;

  scenario::Scenario scenario_;
  std::vector<scenario::Step>
      script_;  // empty for a walk; shrinking may remove some of its actions
  std::shared_ptr<const sim::System> system_;
  std::vector<sim::Action> actions_;
};

}  // namespace slotlab::compare
