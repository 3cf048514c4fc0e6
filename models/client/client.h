// One actor that models all cluster clients. Each session has its own program, slot map and
// connections, and sessions interleave freely. They share an actor because the linearizability
// check needs a single history with the order of all replies.
//
// A command and its reply are one event if the node replies immediately. A blocked node replies
// later, on the same connection and in command order.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "models/client/history.h"
#include "models/client/program.h"
#include "models/protocol/command.h"
#include "sim/system/actor.h"

namespace slotlab::client {

inline constexpr std::uint8_t kNowhere = 255;
// A step code holds the session in its upper bits and the action in its low eight bits. Action
// kRefresh + i requests the slot map from node i.
inline constexpr sim::StepCode kRefresh = 16;

// An unfinished command of the current program item. A transaction has a single entry.
struct Todo {
  std::uint8_t command = 0;  // Index into ProgramItem::commands.
  std::uint8_t node = kNowhere;  // Redirection target; kUnknownNode: use the slot map.
  bool ask = false;  // The redirection was an ASK.
  bool asking_sent = false;  // ASKING was sent in a separate event.
  bool at_master = false;  // The read replica has already been tried.
  std::uint8_t stage = 0;  // Transaction requests acknowledged, including MULTI.
  std::uint8_t sends = 0;
  std::uint8_t redirects = 0;  // Saturates at max_redirects + 1.
  // History operations by key, ordered by command and then by key position.
  std::vector<std::pair<std::string, OpId>> ops;
  auto members() const {
    return std::tie(command, node, ask, asking_sent, at_master, stage, sends, redirects, ops);
  }
  bool operator==(const Todo&) const = default;
};

struct Session {
  std::uint16_t item = 0;  // Number of finished program items.
  std::vector<Todo> todo;  // Empty until the current item starts.
  std::map<protocol::Slot, std::uint8_t> map;  // Slot to node index.
  std::set<std::uint8_t> known;  // Unused if Policy::follows_unknown.
  std::uint8_t at = kNowhere;  // Used only by sticky sessions.
  bool refresh_due = false;
  std::uint8_t most_redirects = 0;  // Per command; saturates at max_redirects + 1.
  std::uint8_t moved = 0;  // MOVED replies; saturates at max_moved + 1.
  std::uint8_t errors = 0;  // Commands that ended without a result; 0..254.
  auto members() const {
    return std::tie(item, todo, map, known, at, refresh_due, most_redirects, moved, errors);
  }
  bool operator==(const Session&) const = default;
};

// A request that awaits its reply.
struct Request {
  enum class What : std::uint8_t { command, part, ignored, slots };
  std::uint8_t session = 0;
  std::uint8_t node = 0;
  std::uint8_t command = 0;  // Index into ProgramItem::commands.
  What what = What::command;
  auto members() const { return std::tie(session, node, command, what); }
  bool operator==(const Request&) const = default;
};

struct ClientsState {
  std::vector<Session> sessions;
  std::vector<Request> unanswered;  // In send order.
  // Counts, modulo 16, how often each connection was dropped with a reply outstanding, so that a
  // late reply can be recognized. Keyed by the connection's first session and its node index.
  std::map<std::pair<std::uint8_t, std::uint8_t>, std::uint8_t> broken;
  std::map<std::string, Register> registers;  // The history of each key.
  std::string first_break;  // The first non-linearizable reply, as text.
  auto members() const { return std::tie(sessions, unanswered, broken, registers, first_break); }
  bool operator==(const ClientsState&) const = default;
};

class Clients final : public sim::Actor {
 public:
  // REQUIRES: `spec` is within the limits in program.h and its commands pass validate_command().
  explicit Clients(ClientsSpecPtr spec);

  const ClientsSpec& spec() const { return *spec_; }
  const ClientsState& state() const { return state_; }
  bool ended(std::size_t session) const;

  std::unique_ptr<sim::Actor> clone() const override;
  void encode(sim::Encoder& out) const override;
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override;
  void take(sim::StepCode code, sim::Effects& effects) override;
  void receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override;
  void no_answer(sim::ActorId to, const sim::Message& request, sim::Effects& effects) override;
  sim::Sentence step_text(sim::StepCode code) const override;
  std::string message_text(const sim::Message& message) const override;
  std::vector<sim::Fact> beliefs() const override;

 private:
  const Item& item(std::size_t session) const;
  std::vector<Todo> todo_of(std::size_t session) const;
  bool only_reads(std::size_t session) const;  // Applies to the current item.
  std::uint8_t target(std::size_t session, const Todo& todo) const;
  std::vector<Todo> going_out(std::size_t session) const;
  const Request* waits_for(std::size_t session) const;
  std::uint8_t connection_of(std::size_t session, std::uint8_t node) const;
  // Treats the outstanding requests on the connection as lost. Late replies to them are ignored.
  void break_connection(std::size_t session, std::uint8_t node, sim::Effects& effects);
  std::vector<Words> next_words(std::size_t session, const Todo& todo) const;

  void begin_item(std::size_t session);
  void begin_ops(std::size_t session, Todo& todo);
  void send(std::size_t session, std::uint8_t node, std::uint8_t command, Request::What what,
            Words words, sim::Effects& effects);
  void send_todo(std::size_t session, Todo todo, sim::Effects& effects);
  void send_commands(std::size_t session, sim::Effects& effects);
  void cannot_reach(std::size_t session, sim::Effects& effects);

  void on_answer(const Request& request, const protocol::Reply& reply, sim::Effects& effects);
  void on_command_answer(const Request& request, const protocol::Reply& reply,
                         sim::Effects& effects);
  void on_part_answer(const Request& request, const protocol::Reply& reply, sim::Effects& effects);
  void on_slots(std::size_t session, const protocol::Reply& reply);
  bool follow(std::size_t session, Todo& todo, std::uint8_t from, const std::string& error);
  void try_later(std::size_t session, Todo& todo);
  void on_error(const Request& request, Todo& todo, const std::string& error,
                sim::Effects& effects);
  void on_lost(const Request& request, sim::Effects& effects);
  void finish(std::size_t session, std::uint8_t command);
  void give_up(std::size_t session, Todo& todo, const std::string& why, sim::Effects& effects);
  void judge(std::size_t session, Todo& todo, const protocol::Reply& reply);
  void judge_one(std::size_t session, const std::string& key, OpId id, const Held& seen,
                 const std::string& told);
  Todo* find_todo(std::size_t session, std::uint8_t command);
  void count_redirect(std::size_t session, Todo& todo, bool moved);
  std::string with_names(std::string_view text) const;

  ClientsSpecPtr spec_;
  ClientsState state_;
};

}  // namespace slotlab::client
