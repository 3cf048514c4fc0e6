// Serves a simulated cluster to external clients. It uses neither sockets nor the real clock: the
// caller supplies commands and the current time. A session is therefore a sequence of timestamped
// inputs, and the same sequence produces the same replies.
//
// Each connection has at most one command in progress. Submit the next one when is_ready().
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/backend/simulated/simulated_cluster.h"
#include "models/protocol/resp.h"
#include "models/backend/serve/transport.h"
#include "models/scenario/scenario.h"
#include "sim/trace/trace.h"

namespace slotlab::serve {

using live::Words;

struct ServedOptions {
  scenario::Scenario scenario;  // the result of prepare_for_serving()
  std::string dialect = {};  // default: the scenario's first dialect
  std::uint64_t seed = 1;
  std::vector<std::uint16_t> ports = {};  // one per node, in scenario order
  bool record = false;  // record events for session()
  // Slots that are modelled individually. The others are grouped, which is valid as long as no
  // command refers to them.
  std::optional<std::vector<protocol::SlotRange>> slots = {};  // nullopt: all slots
  // Optional callback, invoked after every event. It is also invoked for the initial state.
  std::function<void(const live::Cluster&)> look = {};
};

// Distributes the slots that the scenario does not mention evenly among the masters, since clients
// expect full coverage. Removes the scenario's clients, faults, properties and expectations.
// ERRORS: throws InputError if no master owns a slot.
scenario::Scenario whole_cluster(scenario::Scenario scenario);

// A fault to inject into the next `times` matching commands at a node.
struct Plan {
  enum class What : std::uint8_t {
    reply,  // reply with `bytes`; the node does not receive the command
    delay,  // delay the reply by `delay`
    cut_reply,  // close the connection after `count` bytes of the reply
    lose_reply,  // close the connection instead of replying
    silence,  // never reply, and keep the connection open
    keep,  // queue the command until release()
    refuse,  // close the connection; the node does not receive the command
  };
  What what = What::reply;
  std::size_t node = 0;
  std::string command;  // case-insensitive command name, or "*"
  std::uint32_t times = 1;
  std::string bytes = {};
  sim::Duration delay = {};
  std::size_t count = 0;
  std::uint64_t request = 0;  // for `block`: the control request that awaits the commands
  bool fired = false;         // applied to at least one command
};

// An entry of the command log. Long arguments and argument lists are truncated.
struct Logged {
  std::uint64_t number = 0;
  sim::Instant at;
  std::size_t node = 0;
  ConnectionId connection = 0;
  Words words;
  std::string reply;  // one line; empty until there is a reply
  bool injected = false;  // the reply came from a fault, not from the node
};

// A fault that fires when the Nth command of the session arrives, before that command executes.
struct Moment {
  std::uint64_t command = 0;  // 1-based, counted across all nodes
  std::string text = {};                      // as entered: "at 5 crash B"
  std::function<std::string()> happens = {};  // optional; returns an error, or "" on success
  std::optional<Plan::What> fate = {};  // reject, drop_reply or hang
  // Fire during the command instead, as soon as a key exists on two nodes. Requires the manual
  // clock.
  bool midway = false;
  // nullopt if not triggered, empty if the fault was injected, otherwise the error message.
  std::optional<std::string> result = {};
};

// A scheduled fault that has not been injected.
struct UnfiredFault {
  std::string text;      // the fault and the reason: "at 9 crash A: command 9 was never sent"
  bool reached = false;  // its command arrived, but the fault was impossible in that state
};

class Served {
 public:
  Served(ServedOptions options, Wire& wire);

  // Advances the session clock. Cluster time does not advance if the clock is manual or no node is
  // alive.
  void pass_until(sim::Instant at);
  void advance(sim::Duration time);  // advances the cluster even if the clock is manual
  bool settle(sim::Duration limit);  // runs until the cluster is stable; false on timeout
  sim::Instant now() const { return begin_ + (cluster_->now() - sim::Instant{}); }
  std::optional<sim::Instant> next_due() const;
  // With a manual clock, cluster time advances implicitly only to complete a pending command.
  void hold(bool on) { held_ = on; }
  // Sets the time that elapses per command when the clock is manual. A repeated command indicates
  // polling, so each repetition doubles the time, up to one second.
  void set_pace(sim::Duration pace) { pace_ = pace; }
  bool held() const { return held_; }

  void connect(ConnectionId id, std::size_t node);
  bool ready(ConnectionId id) const;
  void hear(ConnectionId id, Words words);  // REQUIRES: is_ready(id)
  void disconnect(ConnectionId id);  // the client closed the connection

  // Fault injection and recovery.
  // REQUIRES: the node's status permits the operation, and the fault's budget is not exhausted.
  void crash(std::size_t node, Door door);  // `open` leaves connections hanging
  void restart(std::size_t node);
  void pause(std::size_t node);
  void resume(std::size_t node);
  void cut(std::size_t a, std::size_t b);
  void heal(std::size_t a, std::size_t b);
  bool is_spent(sim::FaultKind kind) const;  // reset() restores the budget
  void plan(Plan plan) { plans_.push_back(std::move(plan)); }
  // REQUIRES: `trigger.action` calls neither add_trigger() nor reset().
  void at(Moment moment) { moments_.push_back(std::move(moment)); }
  void release();  // executes blocked commands in arrival order
  // Takes effect at the next reset().
  void tell_apart(std::optional<std::vector<protocol::SlotRange>> slots) {
    options_.slots = std::move(slots);
  }
  void reset();  // restores the initial state and disconnects all clients

  std::size_t node_count() const { return cluster_->nodes().size(); }
  const node::Node& node(std::size_t node) const;
  sim::Status status(std::size_t node) const;
  live::Cluster& cluster() { return *cluster_; }
  const live::Cluster& cluster() const { return *cluster_; }
  const std::deque<Logged>& log() const { return log_; }
  // Commands received since the last reset. log() keeps only the last 10,000.
  std::uint64_t command_count() const { return heard_; }
  std::vector<UnfiredFault> unfired_faults() const;  // since the last reset
  const ServedOptions& options() const { return options_; }
  const scenario::Scenario& scenario() const { return options_.scenario; }

  // Appends an event to the session trace, if recording is enabled. See session.h.
  void note(std::string sentence);
  const std::vector<sim::TraceEvent>& session() const { return session_; }
  bool session_truncated() const;  // recording stops at 48 MiB

 private:
  struct Client {
    std::size_t node = 0;
    bool busy = false;  // a command is in progress
    bool asked = false;  // the node has not replied yet
    std::optional<Plan> plan = {};  // applies to the current command
    std::uint64_t logged = 0;  // log number of the current command
  };
  struct Late {
    ConnectionId client = 0;
    std::string bytes;
  };
  struct Kept {
    ConnectionId client = 0;
    Words words;
  };

  void start();
  void pass(const Client& client, const Words& words);
  bool happens(ConnectionId id, Client& client);
  std::optional<Plan> take_plan(std::size_t node, const std::string& command);
  void run(ConnectionId id, Client& client, Words words);
  void let_finish(ConnectionId id, std::uint64_t number);
  std::size_t key_count() const;  // summed over all nodes
  void deliver();
  void answer(ConnectionId id, Client& client, const protocol::Reply& reply);
  void finish(ConnectionId id, std::string_view bytes);
  void end(ConnectionId id, bool abruptly);
  void end_all(std::size_t node);
  void log_reply(ConnectionId id, const Client& client, std::string reply, bool injected);
  void note_reply(ConnectionId id, const Client& client, const std::string& reply);
  int version_of(ConnectionId id, const Client& client) const;
  std::string name(std::size_t node) const;

  ServedOptions options_;
  Wire& wire_;
  std::unique_ptr<live::Cluster> cluster_;
  sim::Instant begin_;  // session time that corresponds to cluster time 0
  bool held_ = false;
  sim::Duration pace_, wait_;
  std::set<std::string> asked_;  // detects polling for set_pace()
  std::map<ConnectionId, Client> clients_;
  // Connections closed while their node was paused. The node is notified when it resumes.
  std::vector<std::pair<std::size_t, ConnectionId>> left_;
  std::vector<Plan> plans_;
  std::vector<Moment> moments_;
  std::multimap<sim::Instant, Late> late_;
  std::vector<Kept> kept_;
  std::deque<Logged> log_;
  std::uint64_t heard_ = 0;
  std::vector<sim::TraceEvent> session_;
  std::size_t session_bytes_ = 0;
};

}  // namespace slotlab::serve
