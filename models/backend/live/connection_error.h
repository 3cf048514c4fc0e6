// The error type for communication with a live server.
#pragma once

#include <stdexcept>

namespace slotlab::backend {

// The server is unreachable, timed out, rejected the connection or sent a malformed reply.
class ConnectionError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace slotlab::backend
