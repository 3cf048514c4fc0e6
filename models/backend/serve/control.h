// The control protocol of a served cluster: operator steps, fault injection and state queries. A
// request is a line of arguments or a JSON array, from standard input or the control port. The
// reply is one JSON object, sent once the request has taken effect.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "models/backend/serve/cluster_server.h"

namespace slotlab::serve {

class Control {
 public:
  Control(Served& served, Wire& wire) : served_(served), wire_(wire) {}

  // Executes a request. Replies through Transport::send_control_reply(), immediately or later.
  void hear(std::uint64_t request, std::string_view line);
  void hear(std::uint64_t request, const Words& words);

 private:
  Served& served_;
  Wire& wire_;
};

// Returns one line of help per control command.
std::string control_help();

}  // namespace slotlab::serve
