// A cluster of virtual nodes with clients who come and go. It knows neither sockets nor the real
// time: who holds them says what a client sent and how late it is. So a session is the list of what
// was said and when, and the same list gives the same replies.
//
// One command of a connection is under way at a time; the next is heard when ready().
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
  scenario::Scenario scenario;  // as whole_cluster() makes it
  std::string dialect = {};     // empty: the scenario's first
  std::uint64_t seed = 1;
  std::vector<std::uint16_t> ports = {};  // of the nodes, in their order
  bool record = false;                    // keep the session for session()
  // Those that are told apart; the others behave alike as long as nobody names them.
  std::optional<std::vector<protocol::SlotRange>> slots = {};  // none: every slot
  std::function<void(const live::Cluster&)> look = {};         // after every event; may be empty
};

// The scenario with all that a client needs: every slot that it does not name belongs to a master,
// in even ranges. Its own clients, faults and properties are left out, since real clients take
// their place. ERRORS: throws InputError if no master has a slot.
scenario::Scenario whole_cluster(scenario::Scenario scenario);

// What shall happen to a command, besides what the node makes of it.
struct Plan {
  enum class What : std::uint8_t {
    reply,       // `bytes` instead; the node never hears of the command
    delay,       // the reply comes later, by `delay`
    cut_reply,   // the connection closes after `count` bytes of it
    lose_reply,  // the connection closes instead of it
    silence,     // it never comes, and nothing is closed
    keep,        // the command waits until release()
    refuse,      // the connection closes, and the node never hears of the command
  };
  What what = What::reply;
  std::size_t node = 0;
  std::string command;  // its name in any case, or "*"
  std::uint32_t times = 1;
  std::string bytes = {};
  sim::Duration delay = {};
  std::size_t count = 0;
  std::uint64_t request = 0;  // keep: of the controls, which is answered when all have come
  bool fired = false;         // applied to at least one command
};

// A command as the log shows it. Long words and long commands are cut short.
struct Logged {
  std::uint64_t number = 0;
  sim::Instant at;
  std::size_t node = 0;
  ConnectionId connection = 0;
  Words words;
  std::string reply;      // one line; empty as long as there is none
  bool injected = false;  // the node had no part in the reply
};

// What happens when the nth command of all comes, before it is carried out.
struct Moment {
  std::uint64_t command = 0;                  // from 1
  std::string text = {};                      // as entered: "at 5 crash B"
  std::function<std::string()> happens = {};  // optional; returns an error, or "" on success
  std::optional<Plan::What> fate = {};        // of the command: refuse, lose_reply or silence
  bool midway = false;  // not before, but as soon as a key lies at two nodes; needs hold()
  std::optional<std::string> result = {};  // none: not triggered; empty: fired; else the error
};

// A scheduled fault that has not been injected.
struct UnfiredFault {
  std::string text;      // the fault and the reason: "at 9 crash A: command 9 was never sent"
  bool reached = false;  // its command arrived, but the fault was impossible in that state
};

class Served {
 public:
  Served(ServedOptions options, Wire& wire);

  // Lets time pass. For the cluster it stands still while it is held, or when no node is alive.
  void pass_until(sim::Instant at);
  void advance(sim::Duration time);  // though it be held
  bool settle(sim::Duration limit);  // until nothing changes any more; false: something does
  sim::Instant now() const { return begin_ + (cluster_->now() - sim::Instant{}); }
  std::optional<sim::Instant> next_due() const;
  // While it is held, the cluster is given time only for commands that could not be answered
  // otherwise.
  void hold(bool on) { held_ = on; }
  // How much time passes with each command while it is held. Who asks again what was asked before
  // seems to wait for something: then it is twice as much each time, up to a second.
  void set_pace(sim::Duration pace) { pace_ = pace; }
  bool held() const { return held_; }

  void connect(ConnectionId id, std::size_t node);
  bool ready(ConnectionId id) const;
  void hear(ConnectionId id, Words words);  // REQUIRES: ready(id)
  void disconnect(ConnectionId id);         // the client has left

  // Each REQUIRES a status that allows it, and that the fault is not spent.
  void crash(std::size_t node, Door door);  // open: silent, with nothing closed
  void restart(std::size_t node);
  void pause(std::size_t node);
  void resume(std::size_t node);
  void cut(std::size_t a, std::size_t b);
  void heal(std::size_t a, std::size_t b);
  bool is_spent(sim::FaultKind kind) const;  // there can be no more until reset()
  void plan(Plan plan) { plans_.push_back(std::move(plan)); }
  // REQUIRES: `moment.happens` calls neither at() nor reset().
  void at(Moment moment) { moments_.push_back(std::move(moment)); }
  void release();  // the commands that were kept, in the order in which they came
  // From the next reset() on.
  void tell_apart(std::optional<std::vector<protocol::SlotRange>> slots) {
    options_.slots = std::move(slots);
  }
  void reset();  // the beginning again; all clients are cut off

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

  // What happened so far as a trace, without its scenario. See session.h.
  void note(std::string sentence);
  const std::vector<sim::TraceEvent>& session() const { return session_; }
  bool session_truncated() const;  // at 48 MiB

 private:
  struct Client {
    std::size_t node = 0;
    bool busy = false;              // with a command
    bool asked = false;             // the node has yet to answer it
    std::optional<Plan> plan = {};  // for its reply
    std::uint64_t logged = 0;       // the number of that command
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
  std::size_t key_count() const;  // at all nodes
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
  sim::Instant begin_;  // of the present cluster
  bool held_ = false;
  sim::Duration pace_, wait_;
  std::set<std::string> asked_;  // while it is held
  std::map<ConnectionId, Client> clients_;
  std::vector<std::pair<std::size_t, ConnectionId>> left_;  // from nodes that could not hear of it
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
