// A served session as a trace: who connected, what was said and answered, what the controls were
// told, each with its virtual time. It replays without any client, and gives the same replies.
#pragma once

#include <optional>
#include <string>

#include "models/backend/serve/cluster_server.h"
#include "sim/trace/trace.h"

namespace slotlab::serve {

inline constexpr const char* kSessionDriver = "served";  // Trace::driver

// `text` is that of the scenario's file. REQUIRES: the session was recorded.
sim::Trace session_trace(const Served& served, const std::string& text);

// Where the same session would go another way now.
struct Difference {
  std::size_t event = 0;   // its number in the trace, from 0
  std::string saved, now;  // "nothing" if there is none
};

// Has the session again, and compares; none: everything is the same.
// ERRORS: throws InputError that names `path` if something is missing.
std::optional<Difference> replay_session(const sim::Trace& trace, const std::string& path);

}  // namespace slotlab::serve
