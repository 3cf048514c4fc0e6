#include "tools/check/saved/migration.h"

#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/counterexample/trace_replay.h"

namespace slotlab {
namespace {

// These never change. A default that depends on the scenario is not among them.
constexpr std::string_view kDefaultsOf822612aa =
    "clients.max-moved=unlimited clients.max-redirects=2 clients.shared-connection=false "
    "cluster.keys=3 cluster.replicas=0 fault.heals=anytime fault.max=1 fault.max-delay-ms=1000 "
    "fault.power-loss=false fault.restart=anytime fault.symmetric=true network.heartbeats=merged "
    "network.max-heartbeats-in-flight=1 network.streams=2 node.joined=true node.no-failover=false "
    "node.upgrade=false "
    "operator.may-abort=false operator.on-error=stop operator.on-no-reply=wait "
    "operator.replace=false operator.retries=3 operator.search-multiple-owners=false "
    "operator.threshold=2 operator.use-empty-masters=false operator.with-unreachable-masters=false "
    "policy.careful.asking=true policy.careful.attempts=5 policy.careful.follows-unknown=true "
    "policy.careful.map-on-ask=false policy.careful.map-on-moved=true "
    "policy.careful.pipeline-asking=true policy.careful.refresh-on-moved=false "
    "policy.careful.resends=false policy.careful.sticky=false "
    "policy.extends=careful scenario.dialect=redis-8 script.atomic=false script.background=false "
    "script.delete=none script.for=1s script.last-step=6 script.on-error=stop "
    "script.power-loss=false "
    "servers.allow-reads-when-down=false servers.allow-replica-migration=true "
    "servers.blacklist-ttl-ms=60000 servers.max-false-suspicions=0 servers.max-migrate-timeouts=0 "
    "servers.node-timeout-ms=15000 servers.partial-resync=true servers.persist-keys=true "
    "servers.prefer-hostnames=false servers.replica-validity-factor=10 "
    "servers.require-full-coverage=true step.replace=false "
    "timed-runs.after-last-step=1ms timed-runs.batch=10 timed-runs.command=30us "
    "timed-runs.config-fsync=330us-520us timed-runs.config-write=280us-390us timed-runs.key=10us "
    "timed-runs.latency=50us-250us timed-runs.partition=1s-30s timed-runs.pause=1s-30s "
    "timed-runs.reconnect=1300us timed-runs.restart=100ms-30s timed-runs.snapshot-key=2us "
    "timed-runs.socket-write=10us-20us timed-runs.traffic=1000";
// Of two entries with one name, the later counts.
constexpr std::string_view kDifferencesOf106042ba = " network.streams=1";

// Returns the number of events that the model can follow.
std::size_t count_followed_events(const sim::Trace& trace) try {
  const CheckTarget target = load_trace_target(trace, SearchKind::full);
  return follow_trace(*target.space, trace).run.actions.size();
} catch (const InputError&) {
  return 0;
}

}  // namespace

std::string_view get_unrecorded_defaults() { return kDefaultsOf822612aa; }

sim::Trace migrate_trace(sim::Trace trace) {
  if (trace.format == sim::kTraceFormat) return trace;
  trace.format = sim::kTraceFormat;
  trace.writer = "an earlier slotlab";
  trace.defaults = kDefaultsOf822612aa;
  for (sim::TraceEvent& event : trace.events) {
    std::vector<std::string>& words = event.id.args;
    if (event.id.kind != sim::EventKind::control || words.size() < 2) continue;
    const auto end = equals_ignore_case(words[0], "at") ? words.end() : words.begin() + 1;
    const auto is_next = [](const std::string& word) { return equals_ignore_case(word, "next"); };
    if (const auto word = std::find_if(words.begin(), end, is_next); word != end)
      *word = "intercept";
  }
  const bool is_replayed_by_event = trace.driver != sim::kSessionDriver &&
                                    trace.driver != sim::kServerDriver &&
                                    trace.driver != sim::kTimedRunDriver;
  if (!is_replayed_by_event) return trace;
  const std::size_t followed = count_followed_events(trace);
  if (followed == trace.events.size()) return trace;
  sim::Trace earlier = trace;
  earlier.defaults += kDifferencesOf106042ba;
  return count_followed_events(earlier) > followed ? earlier : trace;
}

}  // namespace slotlab
