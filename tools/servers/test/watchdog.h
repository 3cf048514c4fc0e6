// Measures, in the cluster's simulated time, how long a program has made no progress, and how long
// it has kept the cluster at its goal. Progress is a CLUSTER, MIGRATE or RESTORE command that was
// not sent recently, so a program that only polls CLUSTER NODES makes none.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "tools/servers/serve/cluster_server.h"
#include "tools/servers/test/test_run.h"

namespace slotlab::test {

class Watchdog {
 public:
  explicit Watchdog(const serve::ClusterServer& server) : server_(server) {}

  sim::Instant now() const { return server_.cluster().now() + unsimulated_time_; }
  // Moves now() forward without the cluster, whose clock stops if no model node has a timer.
  void skip_to(sim::Instant time) { unsimulated_time_ = unsimulated_time_ + (time - now()); }

  void record_start();                                                          // of the program
  void record_command(const ToolCommand& command, const protocol::Args& args);  // when it arrives
  void record_fault_or_recovery();  // restarts both measurements, so that the program can react
  void record_real_wait(sim::Duration time) { real_wait_ = real_wait_ + time; }
  // Takes the encoded slots and roles if the goal holds, and otherwise nullopt.
  void record_topology_at_goal(std::optional<std::string> topology);

  std::uint64_t progress_count() const { return progress_count_; }
  sim::Duration real_wait_since_progress() const { return real_wait_; }  // on the wall clock
  bool has_made_no_progress_for(sim::Duration period) const;
  bool has_only_polled_for(sim::Duration period) const;

  bool is_at_goal() const { return topology_at_goal_.has_value(); }
  bool has_kept_goal_for(sim::Duration period) const;
  bool is_resting_at_goal() const;  // the goal has held for half of the time without progress
  std::uint64_t commands_before_goal() const { return at_goal_since_.commands; }

 private:
  struct Timestamp {
    sim::Instant time;
    std::uint64_t commands = 0;  // how many the program had sent
  };

  Timestamp make_timestamp() const { return {now(), server_.command_count()}; }
  void record_progress();
  bool had_time_to_act(Timestamp since, sim::Duration period) const;

  const serve::ClusterServer& server_;
  sim::Duration unsimulated_time_, real_wait_;
  std::uint64_t progress_count_ = 0;
  Timestamp last_progress_, at_goal_since_;
  std::set<std::uint64_t> recent_requests_;  // hashes of the commands that were progress
  std::optional<std::string> topology_at_goal_;
};

}  // namespace slotlab::test
