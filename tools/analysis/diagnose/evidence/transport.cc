#include "tools/analysis/diagnose/evidence/transport.h"

#include "sim/base/ranges.h"
#include "sim/parallel/worker_pool.h"

namespace slotlab::repair {
namespace {

using cluster::ConnectionError;
using protocol::Args;
using protocol::Reply;

constexpr std::size_t kMaxParallelNodes = 32;

class SocketTransport final : public Transport {
 public:
  explicit SocketTransport(ConnectionOptions options) : options_(std::move(options)) {}

  std::unique_ptr<Session> connect(const Address& address) override {
    const Address target = map_address(address);
    auto session = cluster::open_session(target.host, target.port, options_.timeout,
                                         make_tls_options(address, target), options_.password);
    Args auth = migrate_auth();
    if (auth.empty()) return session;
    auth.front() = "AUTH";  // the command takes the same arguments as MIGRATE's AUTH and AUTH2
    const Reply reply = session->call(auth);
    if (reply == Reply::ok()) return session;
    throw ConnectionError("AUTH: " + (reply.is_error() ? reply.text : "unexpected reply"));
  }

  void wait(sim::Duration time) override {
    os::sleep_ms(static_cast<os::Milliseconds>(time.us / 1000));
  }

  void run_tasks(std::size_t count, const std::function<void(std::size_t)>& task) override {
    const std::size_t threads = std::clamp<std::size_t>(count, 1, kMaxParallelNodes);
    sim::WorkerPool(static_cast<unsigned>(threads)).run(count, task);
  }

  Args migrate_auth() const override {
    if (options_.password.empty()) return {};
    if (options_.user.empty()) return {"AUTH", options_.password};
    return {"AUTH2", options_.user, options_.password};
  }

  bool uses_tls() const override { return options_.tls.has_value(); }

 private:
  Address map_address(const Address& announced) const {
    for (const std::string& host : {announced.host, announced.hostname}) {
      const auto* mapped = find_or_null(options_.address_map, Address{host, announced.port}.text());
      if (mapped != nullptr) return *mapped;
    }
    return announced;
  }

  std::optional<cluster::TlsOptions> make_tls_options(const Address& announced,
                                                      const Address& target) const {
    std::optional<cluster::TlsOptions> tls = options_.tls;
    if (!tls || !tls->server_names.empty()) return tls;
    // The user has named no server, so accept a certificate for any name of the node.
    if (!announced.hostname.empty()) tls->server_names.push_back(announced.hostname);
    tls->server_names.push_back(announced.host);
    if (target.host != announced.host) tls->server_names.push_back(target.host);
    return tls;
  }

  ConnectionOptions options_;
};

}  // namespace

void Transport::run_tasks(std::size_t count, const std::function<void(std::size_t)>& task) {
  for (std::size_t i = 0; i < count; ++i) task(i);
}

std::unique_ptr<Transport> make_socket_transport(ConnectionOptions options) {
  return std::make_unique<SocketTransport>(std::move(options));
}

}  // namespace slotlab::repair
