// A blocking RESP2 client connection to a live server, over TCP or TLS.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "models/protocol/resp.h"
#include "sim/os/clock.h"
#include "sim/time/instant.h"

namespace slotlab::cluster {

// The server is unreachable, timed out, rejected the connection or sent a malformed reply.
class ConnectionError : public std::runtime_error {
 public:
  explicit ConnectionError(const std::string& message) : runtime_error(message), reason(message) {}
  ConnectionError(const std::string& target, const std::string& message)
      : runtime_error(target + ": " + message), address(target), reason(message) {}

  std::string address;  // the "host:port" that could not be connected to; empty for other errors
  std::string reason;   // what() without the address
};

struct TlsOptions {
  // Paths of PEM files, as in the options of redis-cli. Empty paths are ignored.
  std::string ca_bundle = {};              // default: the system trust store
  std::string certificate = {}, key = {};  // for mutual TLS
  // Host names or IP addresses; default: the host connected to. The server's certificate must be
  // valid for one of them. The first host name is sent as SNI.
  std::vector<std::string> server_names = {};
  bool verify_name = true;  // the certificate chain is always verified
};

// One connection. It never reconnects, so all replies come from one server process,
// and state such as SELECT and MULTI persists.
class Session {
 public:
  virtual ~Session() = default;

  // Sends the commands in a pipeline and returns their replies, including error replies. `grace` is
  // added to the timeout, for commands that block, such as MIGRATE and WAIT.
  // ERRORS: throws ConnectionError if a reply is missing. The commands may have been
  // executed, and the session must not be used again.
  virtual std::vector<protocol::Reply> call_all(const std::vector<protocol::Args>& commands,
                                                sim::Duration grace = {}) = 0;
  protocol::Reply call(const protocol::Args& args, sim::Duration grace = {}) {
    return std::move(call_all({args}, grace).front());
  }
};

// Connects, using TLS if `tls` is set. `timeout` applies separately to each connection attempt, to
// the handshake, and to sending and to receiving each batch of up to 500 commands. `password` is
// not sent; it is removed from error replies.
// ERRORS: throws ConnectionError on failure. So does a call whose replies are late or malformed, or
// exceed 64 MB, 500,000 values or 16 levels of nesting.
std::unique_ptr<Session> open_session(const std::string& host, std::uint16_t port,
                                      os::Milliseconds timeout,
                                      const std::optional<TlsOptions>& tls,
                                      const std::string& password);

}  // namespace slotlab::cluster
