// The control protocol of a served cluster: operator steps, fault injection and state queries. A
// request is a line of arguments or a JSON array, from standard input or the control port. The
// reply is one JSON object, sent once the request has taken effect.
#pragma once

#include <cstdint>
#include <string_view>

#include "tools/cluster/serve/cluster_server.h"

namespace slotlab::serve {

// Executes a request. Replies through Transport::send_control_reply(), immediately or later.
void execute_control(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                     const Args& args);
// Like execute_control(), for a request that is not yet split into arguments. Ignores a blank line.
void execute_control_line(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                          std::string_view line);

}  // namespace slotlab::serve
