// Records a `serve` session as a trace of connections, commands, replies and control requests, each
// with its virtual time. Replaying the trace needs no client and produces the same replies.
#pragma once

#include <optional>
#include <string>

#include "sim/trace/trace.h"
#include "sim/trace/trace_keywords.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::serve {

// `text` is the content of the scenario file. REQUIRES: the session was recorded.
sim::Trace make_session_trace(const ClusterServer& server, const std::string& text);

// Returns the binaries on which the session ran, or "" for the model.
std::string find_session_servers(const sim::Trace& trace);

// Replays a session and compares its events with the trace. Returns nullopt if they are equal.
// ERRORS: throws InputError, naming `path`, if settings or timestamps are missing, or if
// `binaries` are not the versions of the session.
std::optional<sim::TraceDifference> replay_session(const sim::Trace& trace, const std::string& path,
                                                   const cluster::ServerBinaries& binaries = {});

}  // namespace slotlab::serve
