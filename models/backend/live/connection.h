// A blocking RESP2 client connection to a live server.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/backend/live/connection_error.h"
#include "models/backend/live/tls.h"
#include "models/protocol/command.h"
#include "sim/os/clock.h"

namespace slotlab::backend {

class Connection {
 public:
  // Connects, using TLS if `tls` is set. ERRORS: throws ConnectionError on failure.
  Connection(const std::string& host, std::uint16_t port, os::Milliseconds timeout,
             const std::optional<TlsFiles>& tls = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // ERRORS: throws ConnectionError if the reply is late or malformed, or exceeds 64 MB, 500,000
  // values or 16 levels of nesting. The connection is unusable afterwards.
  protocol::Reply call(const std::vector<std::string>& args);
  // Like call(), but pipelines independent commands. Returns the replies in order.
  std::vector<protocol::Reply> call_all(const std::vector<std::vector<std::string>>& commands);

 private:
  void send(const std::string& bytes);
  void fill_buffer();
  std::string read_line();
  protocol::Reply read_reply(int depth);

  int socket_ = -1;
  std::unique_ptr<Tls> tls_;
  std::string buffer_;
  std::size_t parsed_ = 0;  // bytes of buffer_ already parsed
  std::size_t values_ = 0;  // parsed in the current call
  os::Milliseconds timeout_;
  os::Milliseconds deadline_ = 0;  // for the replies to the last batch of commands
};

}  // namespace slotlab::backend
