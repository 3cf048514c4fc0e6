// The connections over which the probe and the repair reach nodes. Tests replace the sockets.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "models/protocol/resp.h"
#include "sim/time/instant.h"
#include "tools/analysis/diagnose/evidence/address.h"
#include "tools/cluster/connection.h"

namespace slotlab::repair {

using cluster::Session;

class Transport {
 public:
  virtual ~Transport() = default;

  // Connects and authenticates. The session must not outlive the transport.
  // ERRORS: throws cluster::ConnectionError.
  virtual std::unique_ptr<Session> connect(const Address& address) = 0;
  // Lets real or virtual time pass.
  virtual void wait(sim::Duration time) = 0;
  // Runs task(0) to task(count - 1), concurrently if the transport supports that. Tasks may call
  // connect(), but must not share sessions.
  virtual void run_tasks(std::size_t count, const std::function<void(std::size_t)>& task);

  // Returns the AUTH or AUTH2 option of MIGRATE, or nothing. It contains the password.
  virtual protocol::Args migrate_auth() const { return {}; }
  virtual bool uses_tls() const { return false; }
};

struct ConnectionOptions {
  std::string user = {};      // empty: the default user
  std::string password = {};  // empty: none
  std::optional<cluster::TlsOptions> tls = {};
  // Maps the HOST:PORT that a node announces to the address to connect to instead.
  std::map<std::string, Address> address_map = {};
  os::Milliseconds timeout = 5000;  // see cluster::open_session()
};

std::unique_ptr<Transport> make_socket_transport(ConnectionOptions options);

}  // namespace slotlab::repair
