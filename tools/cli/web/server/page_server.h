// Serves the page and its JSON interface over HTTP, on the loopback interface only. A request must
// have this server in Host, and must not name another Origin. The address has no secret, so that a
// link to a run works in any such server.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace slotlab::cli {

// Calls `on_ready` with the page's URL, then serves until the process ends. Port 0 selects any free
// port. The default is a fixed one if it is free, since browsers store progress by port.
// ERRORS: throws InputError if the port is in use.
void serve_page(std::optional<std::uint16_t> port,
                const std::function<void(const std::string&)>& on_ready);

}  // namespace slotlab::cli
