// The control protocol of a served cluster: operator steps, fault injection and state queries. A
// request is a line of arguments or a JSON array, from standard input or the control port. The
// reply is one JSON object, sent once the request has taken effect.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tools/cluster/serve/cluster_server.h"

namespace slotlab::serve {

class ControlHandler {
 public:
  ControlHandler(ClusterServer& server, Transport& transport)
      : server_(server), transport_(transport) {}

  // Executes a request. Replies through Transport::send_control_reply(), immediately or later.
  void execute(std::uint64_t request_id, std::string_view line);
  void execute(std::uint64_t request_id, const Args& args);

 private:
  ClusterServer& server_;
  Transport& transport_;
};

}  // namespace slotlab::serve
