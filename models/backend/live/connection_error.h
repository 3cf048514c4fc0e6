// What goes wrong between us and a real server.
#pragma once

#include <stdexcept>

namespace slotlab::live {

// The server does not answer: it is gone, or too slow, or does not want us.
class ConnectionError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace slotlab::live
