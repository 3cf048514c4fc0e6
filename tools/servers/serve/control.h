// The control protocol of a served cluster: operator steps, fault injection and state queries. A
// request is a line of arguments or a JSON array, from standard input or the control port. The
// reply is one JSON object, sent once the request has taken effect.
#pragma once

#include <cstdint>
#include <string_view>

#include "tools/servers/serve/cluster_server.h"

namespace slotlab::serve {

using ControlInput = std::variant<std::string_view, Args>;  // a line, or its arguments

// Executes a request and returns its reply. Returns null if the reply is sent later, through
// Transport::send_control_reply().
Json execute_control(ClusterServer& server, std::uint64_t request_id, const ControlInput& input);

}  // namespace slotlab::serve
