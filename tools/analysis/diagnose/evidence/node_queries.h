// Read-only queries to one node.
// ERRORS: they throw cluster::ConnectionError for a missing or malformed reply and, unless their
// comment says otherwise, QueryRefused for an error reply.
#pragma once

#include "tools/analysis/diagnose/evidence/evidence.h"
#include "tools/analysis/diagnose/evidence/transport.h"

namespace slotlab::repair {

// An error reply. Unlike after any other ConnectionError, the session remains usable.
class QueryRefused : public cluster::ConnectionError {
 public:
  explicit QueryRefused(const std::string& message) : ConnectionError(message) {}
};

void require_type(const protocol::Reply& reply, protocol::Reply::Type type,
                  const std::string& command);
// Sends one command, whose reply must have this type.
protocol::Reply query(Session& session, const protocol::Args& args, protocol::Reply::Type type);

// Sends CLUSTER NODES. The result has a `myself` line.
// ERRORS: also throws InputError for a malformed line.
View query_view(Session& session, const Address& address);

// Reads the current epoch, the cluster state and NodeFacts::has_received_votes from CLUSTER INFO.
void query_cluster_state(Session& session, View& view, NodeFacts& facts);
// Sends INFO and, if needed, CLUSTER SHARDS, CONFIG GET and PING. A node that is loading its data
// set is an error.
void query_status(Session& session, const View& view, NodeFacts& facts);
// Sends INFO commandstats. Error replies are ignored.
void query_statistics(Session& session, NodeFacts& facts);
ReplicationState query_replication(Session& session);

// Returns the port to which other nodes must send MIGRATE, or 0 if it is the one in `self`. They
// can differ: CLUSTER NODES lists the TLS or plain port according to the client's connection, but
// MIGRATE uses TLS if and only if tls-cluster is set. Error replies are ignored.
// SOURCE: Redis 7.0.15, migrateGetSocket and deriveAnnouncedPorts in src/cluster.c.
std::uint16_t query_peer_port(Session& session, const protocol::NodeLine& self,
                              bool session_uses_tls);
// Whether the node redirects clients to host names. False if CONFIG is denied or renamed.
bool query_prefers_hostnames(Session& session);

// Counts the keys of each slot in all databases. Afterwards, any database may be selected.
// If INFO is refused, stores the counts of database 0 and throws. REQUIRES: database 0 is selected.
void query_key_counts(Session& session, NodeFacts& facts);

// Reads the names of the slot's keys in the selected database.
void query_key_names(Session& session, protocol::Slot slot, SlotKeys& keys);

// Detects a write pause on servers whose INFO does not report one, and sets NodeFacts::paused. It
// sends PFCOUNT for a missing key, which changes nothing but times out during a pause. The session
// must not be used afterwards. Error replies are ignored.
// SOURCE: Redis 7.0.15, processCommand in src/server.c.
void query_write_pause(Session& session, const protocol::NodeLine& self, NodeFacts& facts);

// Lists the unfinished atomic slot migrations, if this server version has them.
std::vector<MigrationJob> query_jobs(Session& session, const std::string& version);

}  // namespace slotlab::repair
