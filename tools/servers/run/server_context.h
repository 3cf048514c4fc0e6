// The part of a run's state that needs server binaries: their recorder, signals and debuggers.
#pragma once

#include "tools/cluster/run/run_context.h"
#include "tools/servers/run/reason_recorder.h"

namespace slotlab::run {

class ServerContext final : public RunContext {
 public:
  ServerContext(const scenario::Scenario& run_scenario, const scenario::CompiledScenario& model,
                cluster::ProcessCluster& nodes, const RunRequest& run_request)
      : RunContext(run_scenario, model, nodes, run_request),
        servers(nodes),
        recorder(nodes, run_scenario, monitor.history().keys()) {}

  // Call before a node gets SIGTERM, and record_exit() once it has exited.
  // ERRORS: throws scenario::ImpossibleStep if it is exiting already.
  void record_termination(const std::string& node);
  void record_exit(const std::string& node);
  void record_deletion(const std::string& node, scenario::DeletedFiles files);  // before it

  void update_reasons() override;
  protocol::SlotRanges list_assigned_slots(
      const properties::ClusterSnapshot& members) const override;
  void trace(sim::EventId id, const std::string& label) override;

  cluster::ProcessCluster& servers;  // the same object as `cluster`
  ReasonRecorder recorder;           // has the changes of roles, owners and keys

 private:
  void on_request(const std::string& node, const protocol::Args& args) override {
    recorder.record_request(node, args);
  }
  void on_reply(const cluster::Exchange& exchange) override;
  void on_write(const std::string& node, const std::string& key,
                const std::string& element) override {
    recorder.record_write(node, key, element);
  }
  void on_injection(const sim::Fault& fault) override { recorder.record_fault(fault); }
  void record_keys_of_exiting_nodes();

  std::set<std::string> exiting_nodes_;  // the nodes that got SIGTERM and have not exited
  std::size_t traced_changes_ = 0;       // how many of the recorder's changes are in the trace
};

// Returns the violation with its cause, once the run has ended. For a lost write of a workload,
// this also adds an event to the trace.
RunViolation explain_violation(ServerContext& context, RunViolation violation);

}  // namespace slotlab::run
