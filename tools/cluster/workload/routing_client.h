// A minimal cluster client for any command. It follows redirections, and never resends a command
// that may have been executed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "models/protocol/server_text.h"
#include "tools/cluster/workload/event_loop.h"

namespace slotlab::cluster {

struct Exchange {
  std::string node = {};
  protocol::Args args = {};
  std::optional<protocol::Reply> reply = {};  // nullopt: the command may have been executed

  bool succeeded() const { return reply && !reply->is_error(); }
  std::optional<protocol::Redirection> redirection() const {
    return reply && reply->is_error() ? protocol::parse_redirection(reply->text) : std::nullopt;
  }
};
using ExchangeHandler = std::function<void(const Exchange&)>;

struct ClientTiming {
  // The default outlasts the write pause of an atomic slot migration.
  sim::Duration timeout = sim::seconds(15);
  // Optional: the time to follow a redirection, for a cluster whose calls take none.
  std::function<sim::Duration()> sample_round_trip = {};
};

class RoutingClient {
 public:
  // `observer` receives every exchange, including redirections. It may be empty.
  // REQUIRES: the client outlives its commands, or the loop does not run afterwards.
  explicit RoutingClient(EventLoop& loop, ExchangeHandler observer = {}, ClientTiming timing = {});

  // Sends a command to the owner of its key. `on_done` receives the last exchange, which may be a
  // redirection that was not followed. After a failure, the slot's cached owner is forgotten.
  // REQUIRES: args[1] is a key, and the previous command is done.
  void execute(protocol::Args args, ExchangeHandler on_done);
  // Likewise, but starts at `node`, for a caller that has its own map of the slots.
  void execute_on(const std::string& node, protocol::Args args, ExchangeHandler on_done);
  // Like execute_on(), but runs the loop until the command is done, and returns its last exchange.
  // REQUIRES: the loop is not running.
  Exchange call(const std::string& node, protocol::Args args);
  // Executes a read-only command and runs the loop until it is done. After a failure, retries
  // with the next node as the first contact. Returns nullopt if all attempts fail.
  // REQUIRES: the loop is not running.
  std::optional<protocol::Reply> read(const protocol::Args& args);
  // Like read(), but also reads from an owner that refuses clients only because the cluster is
  // down, so that the loss of one master does not hide the keys of the others. For final checks.
  std::optional<protocol::Reply> read_even_if_down(const protocol::Args& args);
  // The same, if read() is known to fail.
  std::optional<protocol::Reply> read_while_down(const protocol::Args& args);

 private:
  std::string select_node(protocol::Slot slot) const;
  void send_to(const std::string& node);
  void on_reply(Exchange exchange);
  bool follow(const protocol::Redirection& redirection);  // false: too many, or unknown target

  EventLoop& loop_;
  ExchangeHandler observer_;
  ClientTiming timing_;
  std::uint32_t connection_;
  std::map<protocol::Slot, std::string> owners_;  // learned from MOVED replies
  std::size_t failures_ = 0;  // selects the node to ask if a slot's owner is unknown
  // The current command.
  protocol::Args args_;
  std::string node_;  // that has got them last
  ExchangeHandler on_done_;
  unsigned redirections_ = 0;
};

}  // namespace slotlab::cluster
