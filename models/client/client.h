// One actor that models all cluster clients. Each session has its own program, slot map and
// connections, and sessions interleave freely. They share an actor because the linearizability
// check needs a single history with the order of all replies.
//
// A command and its reply are one event if the node replies immediately. A blocked node replies
// later, on the same connection and in command order. A write that the client gives up on can wait
// on a link, and execute much later.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "models/client/history.h"
#include "models/client/program.h"
#include "models/protocol/command.h"
#include "models/protocol/server_text.h"
#include "sim/system/actor.h"

namespace slotlab::client {

inline constexpr std::uint8_t kUnknownNode = 255;
// A step code holds the session in its upper bits and the action in its low eight bits. Action
// kRefresh + i requests the slot map from node i.
inline constexpr sim::StepCode kRefresh = 16;

// An unfinished command of the current program item. A transaction has a single entry.
struct PendingCommand {
  std::uint8_t command = 0;          // Index into ProgramItem::commands.
  std::uint8_t node = kUnknownNode;  // Redirection target; kUnknownNode: use the slot map.
  bool ask = false;                  // The redirection was an ASK.
  bool asking_sent = false;          // ASKING was sent in a separate event.
  bool use_master = false;           // The read replica has already been tried.
  std::uint8_t stage = 0;            // Transaction requests acknowledged, including MULTI.
  std::uint8_t attempts = 0;
  std::uint8_t redirects = 0;  // Saturates at max_redirects + 1.
  // History operations by key, ordered by command and then by key position.
  std::vector<std::pair<std::string, OpId>> ops;
  auto members() const {
    return std::tie(command, node, ask, asking_sent, use_master, stage, attempts, redirects, ops);
  }
  bool operator==(const PendingCommand&) const = default;
};

struct SessionState {
  std::uint16_t item = 0;                           // Number of finished program items.
  std::vector<PendingCommand> pending;              // Empty until the current item starts.
  std::map<protocol::Slot, std::uint8_t> slot_map;  // Slot to node index.
  std::set<std::uint8_t> known_nodes;               // Unused if Policy::follows_unknown.
  std::uint8_t connected_node = kUnknownNode;       // Used only by sticky sessions.
  bool refresh_due = false;
  std::uint8_t peak_redirects = 0;  // Per command; saturates at max_redirects + 1.
  std::uint8_t moved = 0;           // MOVED replies; saturates at max_moved + 1.
  std::uint8_t errors = 0;          // Commands that ended without a result; 0..254.
  bool has_abandoned = false;       // The current item has left a write on a link.
  auto members() const {
    return std::tie(item, pending, slot_map, known_nodes, connected_node, refresh_due,
                    peak_redirects, moved, errors, has_abandoned);
  }
  bool operator==(const SessionState&) const = default;
};

// A request that awaits its reply.
struct PendingRequest {
  enum class Kind : std::uint8_t { command, queued, ignored, slots };
  std::uint8_t session = 0;
  std::uint8_t node = 0;
  std::uint8_t command = 0;  // Index into ProgramItem::commands.
  Kind kind = Kind::command;
  auto members() const { return std::tie(session, node, command, kind); }
  bool operator==(const PendingRequest&) const = default;
};

// A reply that no order of the operations on its key explains.
struct WrongReply {
  std::uint8_t session = 0, node = 0;
  std::string command, key;
  RegisterValue observed;
  auto members() const { return std::tie(session, node, command, key, observed); }
  bool operator==(const WrongReply&) const = default;
};

struct ClientsState {
  std::vector<SessionState> sessions;
  std::vector<PendingRequest> outstanding;  // In send order.
  // Counts, modulo 16, how often each connection was dropped with a reply outstanding, so that a
  // late reply can be recognized. Keyed by the connection's first session and its node index.
  std::map<std::pair<std::uint8_t, std::uint8_t>, std::uint8_t> generations;
  std::map<std::string, Register> registers;  // The history of each key.
  std::vector<WrongReply> wrong_replies;      // The first of each key, in their order.
  auto members() const {
    return std::tie(sessions, outstanding, generations, registers, wrong_replies);
  }
  bool operator==(const ClientsState&) const = default;
};

class Clients final : public sim::Actor {
 public:
  // REQUIRES: `spec` is within the limits in program.h and its commands pass validate_command().
  explicit Clients(ClientsConfigPtr spec);

  const ClientsConfig& spec() const { return *spec_; }
  const ClientsState& state() const { return state_; }
  struct Failure {
    std::string session, error;  // the server's error, or "no reply"
  };
  // Returns the last command that has ended without a result, if any.
  const std::optional<Failure>& last_failure() const { return last_failure_; }
  bool is_finished(std::size_t session) const;

  std::unique_ptr<sim::Actor> clone() const override;
  void encode(sim::Encoder& out) const override;
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override;
  void take(sim::StepCode code, sim::Effects& effects) override;
  void receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override;
  void on_call_failed(sim::ActorId to, const sim::Message& request, sim::Effects& effects) override;
  sim::EventLabel describe_step(sim::StepCode code) const override;
  std::string describe_message(const sim::Message& message) const override;
  std::vector<sim::Fact> local_view() const override;

 private:
  const ProgramItem& item(std::size_t session) const;
  std::vector<PendingCommand> remaining_commands(std::size_t session) const;
  bool is_read_only(std::size_t session) const;  // Applies to the current item.
  std::uint8_t target(std::size_t session, const PendingCommand& pending) const;
  std::vector<PendingCommand> select_outgoing(std::size_t session) const;
  const PendingRequest* find_outstanding(std::size_t session) const;
  std::optional<PendingRequest> take_outstanding(
      const std::function<bool(const PendingRequest&)>& matches);
  std::uint8_t connection_id(std::size_t session, std::uint8_t node) const;
  // Treats the outstanding requests on the connection as lost. Late replies to them are ignored.
  void drop_connection(std::size_t session, std::uint8_t node, sim::Effects& effects);
  std::vector<Args> next_requests(std::size_t session, const PendingCommand& pending) const;

  void begin_item(std::size_t session);
  void begin_ops(std::size_t session, PendingCommand& pending);
  void send(std::size_t session, std::uint8_t node, std::uint8_t command, PendingRequest::Kind kind,
            Args args, sim::Effects& effects);
  void send_pending(std::size_t session, PendingCommand pending, sim::Effects& effects);
  void send_commands(std::size_t session, sim::Effects& effects);
  bool can_abandon(std::size_t session, sim::ActorId node) const;
  void abandon_commands(std::size_t session, sim::Effects& effects);
  void on_unreachable(std::size_t session, sim::Effects& effects);

  void on_reply(const PendingRequest& request, const protocol::Reply& reply, sim::Effects& effects);
  void on_slots(std::size_t session, const protocol::Reply& reply);
  bool follow_redirect(std::size_t session, PendingCommand& pending,
                       const protocol::Redirection& redirection);
  void prepare_retry(std::size_t session, PendingCommand& pending);
  void on_error(const PendingRequest& request, PendingCommand& pending, const std::string& error,
                sim::Effects& effects);
  void on_reply_lost(const PendingRequest& request, sim::Effects& effects);
  void finish(std::size_t session, std::uint8_t command);
  void fail_command(std::size_t session, PendingCommand& pending, const std::string& reason,
                    sim::Effects& effects);
  void check_reply(const PendingRequest& request, PendingCommand& pending,
                   const protocol::Reply& reply);
  PendingCommand* find_pending(std::size_t session, std::uint8_t command);

  ClientsConfigPtr spec_;
  ClientsState state_;
  std::optional<Failure> last_failure_;  // It affects no later event, so it is not in the state.
};

}  // namespace slotlab::client
