// The application of a timed run: correct cluster clients that send commands at a fixed rate,
// whatever becomes of the earlier ones. Each command goes to a random slot that has an initial key
// of the traffic, and is one of these:
//   50 %  GET of an initial key of that slot      20 %  SET of the traffic's initial key
//   10 %  MGET of two such keys                   20 %  SET of a new key
// The monitor checks the writes at the end, like all others. A wrong read is only counted.
//
// Simulating each command of a failover would cost far more than the migration. So while the
// operators make no progress, ever fewer commands are sent, and each counts for all that are due.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/container/static_vector.hpp>
#include "tools/cluster/run/actor_group.h"

namespace slotlab::run {

// Why a command has failed for the application, which does not retry it.
enum class ClientError : std::uint8_t {
  connection,
  timeout,
  cluster_down,
  try_again,
  redirections,
  wrong_value,  // a read misses a key or a write
  other,
};
inline constexpr std::size_t kClientErrorCount = 7;

enum class CommandResult : std::uint8_t { served, redirected, failed };

// Commands with the same result, which were due at the traffic's rate up to `time`.
struct CommandSample {
  sim::Instant time;
  std::uint64_t commands = 0;
  CommandResult result = CommandResult::served;
};

struct ClientReport {
  std::uint64_t commands = 0;
  std::uint64_t acknowledged_writes = 0;
  std::uint64_t redirected = 0;             // of these, those that succeed after MOVED or ASK
  std::vector<CommandSample> samples = {};  // of all commands; only with RunRequest::records
  std::array<std::uint64_t, kClientErrorCount> errors = {};
  sim::Duration longest_wait = {};  // for a key: until a reply, or from an error until a success
  // From the first failed command to the last: the time, and the number of commands.
  sim::Duration error_time = {};
  std::uint64_t error_time_commands = 0;
  // A further sample once the cluster is stable, if any command has failed before.
  std::uint64_t final_commands = 0, final_errors = 0;
};

// Returns the name of the initial key of the traffic in a slot.
std::string name_traffic_key(const std::string& prefix, protocol::Slot slot);

class Traffic {
 public:
  // REQUIRES: the run has ordinary timing.
  Traffic(RunContext& context, const ActorGroup& actors)
      : context_(context), actors_(actors), is_refusing_(context.cluster.endpoints().size()) {}

  void start(std::uint32_t rate);  // in commands per second. It may start again after stop().
  void update();                   // Call after each step and fault, which may end the thinning.
  // Waits for the pending commands and their replication. REQUIRES: the loop is not running.
  void stop();
  // Counts a command of the scenario's clients, unless it was redirected.
  void record_client_reply(const cluster::Exchange& exchange);

  const ClientReport& report() const { return report_; }
  bool uses_slot(protocol::Slot slot) const { return targets_.contains(slot); }
  std::uint64_t count_simulated() const { return sent_; }  // commands
  // Returns the last acknowledged write of `key`, or null. REQUIRES: RunRequest::records.
  const sim::TraceEvent* find_write(const std::string& key) const;

 private:
  struct Target {  // a slot
    cluster::KnownKey own_key;
    cluster::KnownKeys readable_keys = {};
    std::string node = {};                 // the owner, as far as the clients know, or ""
    std::uint64_t version = 0;             // of the last write of `own_key`
    bool is_writing = false;               // Only one write of `own_key` is pending at a time.
    cluster::KeyContents unanswered = {};  // These may still take effect.
  };
  struct Request {
    Target* target = nullptr;
    boost::container::static_vector<cluster::KnownKey, 2> keys;
    std::uint64_t weight = 1;   // the commands for which it counts; 0 for a probe
    std::uint64_t written = 0;  // SET: the number in its value
    sim::Instant sent = {};
    std::optional<std::uint64_t> version = {};  // of the target then; unset during a write
    bool is_final = false;                      // see ClientReport::final_commands
  };

  sim::Instant now() const { return context_.cluster.now(); }
  sim::Duration measure_idle_time() const;
  std::uint64_t count_due_commands();
  void schedule_next();
  void sample_end_state();
  void drain();
  Request make_request(std::uint64_t weight);
  std::string select_node(const Target& target);
  protocol::Args make_args(const Request& request) const;
  void send(Request request);
  void on_exchange(const cluster::Exchange& exchange);
  void on_done(const Request& request, const cluster::Exchange& exchange,
               const std::string& first_node);
  void record_write(const Request& request, const cluster::Exchange& exchange);
  bool has_valid_values(const Request& request, const protocol::Reply& reply) const;
  void count(std::uint64_t commands, sim::Instant due, std::optional<ClientError> error,
             bool was_redirected = false);
  void follow_outage(const Request& request, std::optional<ClientError> error);

  RunContext& context_;
  const ActorGroup& actors_;
  cluster::History& history_ = context_.monitor.history();
  sim::Random random_ = context_.make_random("traffic");
  sim::Duration interval_ = {};  // the mean time between two commands
  std::map<protocol::Slot, Target> targets_;
  std::vector<Target*> target_list_;
  std::deque<cluster::RoutingClient> clients_;
  std::vector<cluster::RoutingClient*> idle_clients_;

  bool is_running_ = false, is_thinned_ = false, may_probe_ = true;
  std::uint64_t timer_ = 0;  // Only the latest call of schedule_next() has an effect.
  sim::Instant start_ = {}, counted_until_ = {};
  std::uint64_t sent_ = 0, unsent_ = 0;  // the second for lack of an idle client
  std::optional<ClientError> last_error_;
  std::optional<sim::Instant> outage_start_;  // of the key that is being probed
  std::optional<std::pair<sim::Instant, std::uint64_t>>
      first_error_;                // with the commands before it
  std::vector<bool> is_refusing_;  // by node: its last reply was CLUSTERDOWN
  std::map<std::string, sim::TraceEvent> last_writes_;
  ClientReport report_;
};

}  // namespace slotlab::run
