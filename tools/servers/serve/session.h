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

// The first event at which a replay diverges from the saved session.
struct SessionMismatch {
  std::size_t event = 0;        // 0-based index in the trace
  std::string saved, replayed;  // "end of session" if that side has no such event
};

// Replays a session and compares its events with the trace. Returns nullopt if they are equal.
// ERRORS: throws InputError, naming `path`, if settings or timestamps are missing, or if
// `binaries` are not the versions of the session.
std::optional<SessionMismatch> replay_session(const sim::Trace& trace, const std::string& path,
                                              const cluster::ServerBinaries& binaries = {});

}  // namespace slotlab::serve
