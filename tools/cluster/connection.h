// A blocking RESP2 client connection to a live server, over TCP or TLS.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "models/protocol/command.h"
#include "models/protocol/reply_reader.h"
#include "sim/os/clock.h"

namespace slotlab::cluster {

// The server is unreachable, timed out, rejected the connection or sent a malformed reply.
class ConnectionError : public std::runtime_error {
  using std::runtime_error::runtime_error;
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

class Connection {
 public:
  // Connects, using TLS if `tls` is set. `timeout` applies separately to each connection attempt,
  // to the handshake, and to sending and to receiving each batch of up to 500 commands.
  // ERRORS: throws ConnectionError on failure.
  Connection(const std::string& host, std::uint16_t port, os::Milliseconds timeout,
             const std::optional<TlsOptions>& tls = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // ERRORS: throws ConnectionError if the reply is late or malformed, or exceeds 64 MB, 500,000
  // values or 16 levels of nesting. The connection is unusable afterwards.
  protocol::Reply call(const std::vector<std::string>& args);
  // Like call(), but pipelines independent commands. Returns the replies in order. `grace` is
  // added to the timeout for replies.
  std::vector<protocol::Reply> call_all(const std::vector<std::vector<std::string>>& commands,
                                        os::Milliseconds grace = 0);

 private:
  class Stream;  // keeps Asio and OpenSSL out of this header

  protocol::Reply read_reply();

  std::unique_ptr<Stream> stream_;
  protocol::ReplyReader reader_;
  std::size_t bytes_ = 0;        // received in the current call
  std::size_t first_value_ = 0;  // reader_.value_count() at the start of the current call
};

}  // namespace slotlab::cluster
