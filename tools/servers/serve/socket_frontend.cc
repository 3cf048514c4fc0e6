// Each socket or timer event goes through dispatch(), which first brings virtual time up to date.
// The ClusterServer answers through the Transport functions. These only buffer output and queue the
// peer, so that they never reenter the server; process_work() then serves the queue.
#include "tools/servers/serve/socket_frontend.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <deque>
#include <map>
#include <utility>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/os/descriptors.h"
#include "sim/parallel/budget.h"
#include "tools/servers/serve/buffered_socket.h"
#include "tools/servers/serve/control.h"
#include "tools/servers/serve/ports.h"
#include "tools/servers/serve/program_runner.h"

namespace slotlab::serve {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using Error = boost::system::error_code;

constexpr std::size_t kMaxInputBytes = std::size_t{256} << 10;  // buffered for a busy client
constexpr std::size_t kMaxControlLineBytes = std::size_t{1} << 20;
constexpr std::uint64_t kInputRequest = 0;  // request ID for FrontendOptions::input

struct BufferLimits {           // in bytes per connection
  std::size_t request = 0;      // the size of one request
  std::size_t soft_output = 0;  // above this, stop reading
  std::size_t hard_output = 0;  // above this, disconnect
};
constexpr BufferLimits kModelLimits = {protocol::kMaxRequestBytes, 1U << 20, 32U << 20};
constexpr BufferLimits kBinaryLimits = {1U << 30, 256U << 20, 1U << 30};

// A connection to a node's port (a client) or to the control port.
struct Peer {
  explicit Peer(tcp::socket accepted) : socket(std::move(accepted)) {}
  BufferedSocket socket;
  bool is_client = false;
  ConnectionId id = 0;               // for a control connection, the request ID of all its commands
  protocol::RequestReader requests;  // the buffered input of a client
  std::string lines;                 // the buffered input of a control connection
  bool closes_after_output = false;
  bool is_queued = false;  // in work_queue_

  bool accepts_input() const { return socket.is_open() && !closes_after_output; }
};
using PeerPtr = std::shared_ptr<Peer>;

// A web page can make a browser send a request to a loopback port. Closing the connection at the
// request line or the Host header keeps the request's body from being executed as commands.
bool is_http_request(std::string_view line) {
  const std::vector<std::string_view> words = split_whitespace(line);
  if (words.empty()) return false;
  return equals_ignore_case(words[0], "POST") || equals_ignore_case(words[0], "Host:") ||
         (words.size() == 3 && words[2].starts_with("HTTP/"));
}

InputError make_system_error(const boost::system::system_error& error) {
  return InputError("cannot serve the cluster: " + error.code().message());
}

}  // namespace

class SocketFrontend::Impl final : public Transport {
 public:
  Impl(ClusterServerOptions server, FrontendOptions options) : options_(std::move(options)) {
    os::raise_open_file_limit();
    limits_ = server.binaries.empty() ? kModelLimits : kBinaryLimits;
    const auto get_ip = [](const auto& node) {
      return node.ip.empty() ? kDefaultListenIp : node.ip;
    };
    ports_ = open_ports(io_, map_to_vector(server.scenario.nodes, get_ip), options_.first_port);
    for (const Port& port : ports_) server.ports.push_back(port.number);
    ports_.push_back(std::move(open_ports(io_, {kDefaultListenIp}, options_.control_port).front()));
    real_origin_ = os::monotonic_us();  // set first, so that the startup counts as virtual time
    server_ = std::make_unique<ClusterServer>(std::move(server), *this);
    for (std::size_t i = 0; i < ports_.size(); ++i) accept(i);
  }

  bool run() {
    try {
      const sim::BudgetScope scope({.interrupt = server_->options().interrupt});
      if (options_.input >= 0) serve_control_input();
      dispatch([] {});  // arms the timer
      while (!io_.stopped() && !server_->is_interrupted())
        io_.run_for(asio::chrono::milliseconds(50));
    } catch (const sim::BudgetExceeded&) {
      if (current_request_) {
        const double ms = static_cast<double>(server_->now().us) / 1000;
        write_control_reply(*current_request_, {{"error", "interrupted"}, {"ms", ms}});
      }
      for (const auto& [id, peer] : control_peers_) peer->socket.send();
    }
    return !current_request_;
  }

  ProgramResult run_program(const ProgramOptions& options) {
    program_.emplace(io_, options, [this] { process_work(); });
    const ProgramResult result = program_->run(server_->options().interrupt);
    program_.reset();
    return result;
  }

  ClusterServer& server() const { return *server_; }
  std::uint16_t control_port() const { return ports_.back().number; }

  // The Transport functions, which the server calls.
  void write(ConnectionId to, std::string_view bytes) override {
    if (clients_.contains(to)) queue_output(clients_.at(to), bytes);
  }
  void close(ConnectionId id, bool abruptly) override {
    if (!clients_.contains(id)) return;
    const PeerPtr peer = clients_.extract(id).mapped();
    if (abruptly) return close_socket(peer, /*abruptly=*/true);
    peer->closes_after_output = true;
    enqueue(peer);
  }
  void notify_ready(ConnectionId id) override {
    if (clients_.contains(id)) enqueue(clients_.at(id));
  }
  void set_port_state(std::size_t node, PortState port_state) override {
    Port& port = ports_[node];
    const bool was_refusing = std::exchange(port.port_state, port_state) == PortState::refusing;
    const bool is_refusing = port_state == PortState::refusing;
    if (is_refusing == was_refusing) return;
    // A refusing port stays bound without SO_REUSEADDR, so that no other process can take it.
    port.acceptor.set_option(tcp::acceptor::reuse_address(!is_refusing));
    if (is_refusing) {
      port.acceptor.cancel();
      os::stop_listening(port.acceptor.native_handle());
    } else {
      port.acceptor.listen(tcp::acceptor::max_listen_connections);
      accept(node);
    }
  }
  bool kill_program() override {
    if (program_) program_->kill();
    return program_.has_value();
  }
  void send_control_reply(std::uint64_t request_id, const Json& reply) override {
    if (request_id == kInputRequest && reply.contains("error"))
      options_.on_input_error(reply["error"].get<std::string>());
    write_control_reply(request_id, reply);
  }

 private:
  void write_control_reply(std::uint64_t request_id, const Json& reply) {
    const std::string line = reply.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
    if (request_id == kInputRequest) {
      const auto& format = options_.format_input_reply;
      const std::string text = format ? format(*server_, reply) : "";
      return options_.on_input_reply(text.empty() ? line : text);
    }
    if (control_peers_.contains(request_id)) queue_output(control_peers_.at(request_id), line);
  }

  // The trace omits an input that is interrupted, because a replay would execute all of it.
  void apply_input(const auto& apply) {
    const std::size_t recorded = server_->session().size();
    try {
      sim::BudgetScope::check();
      apply();
    } catch (const sim::BudgetExceeded&) {
      server_->discard_events_from(recorded);
      throw;
    }
  }

  void enqueue(const PeerPtr& peer) {
    if (!std::exchange(peer->is_queued, true)) work_queue_.push_back(peer);
  }

  void queue_output(const PeerPtr& peer, std::string_view bytes) {
    peer->socket.append(bytes);
    enqueue(peer);
  }

  void accept(std::size_t port_index) {
    if (ports_[port_index].port_state == PortState::refusing) return;
    ports_[port_index].acceptor.async_accept([this, port_index](Error error, tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (error) {  // out of file descriptors; retry when a connection closes
        stalled_ports_.push_back(port_index);
        return;
      }
      if (ports_[port_index].port_state == PortState::resetting) {
        close_socket(std::make_shared<Peer>(std::move(socket)), /*abruptly=*/true);
      } else {
        dispatch([&] { add_peer(port_index, std::make_shared<Peer>(std::move(socket))); });
      }
      accept(port_index);
    });
  }

  void add_peer(std::size_t port_index, const PeerPtr& peer) {
    peer->is_client = port_index < server_->node_count();
    if (peer->is_client) {
      peer->id = ++last_client_;
      peer->requests.set_limit(limits_.request);
      clients_[peer->id] = peer;
      server_->connect(peer->id, port_index);
    } else {
      peer->id = ++last_control_;
      control_peers_[peer->id] = peer;
    }
    receive_later(peer);
  }

  void dispatch(const auto& handle_event) {
    if (program_) program_->on_input();  // the time that it has waited passes in the cluster first
    server_->advance_session_to(virtual_now());
    handle_event();
    process_work();
  }

  // Virtual time runs at the rate of real time. After a jump, as by "advance 5s", it goes on there.
  sim::Instant virtual_now() {
    const std::uint64_t real = os::monotonic_us();
    const sim::Instant now = virtual_origin_ + sim::microseconds(real - real_origin_);
    if (server_->now() <= now) return now;
    virtual_origin_ = server_->now();
    real_origin_ = real;
    return virtual_origin_;
  }

  void arm_timer() {
    const auto due = server_->next_due();
    if (!due) return;
    const sim::Instant now = virtual_now();
    const std::uint64_t wait = *due > now ? (*due - now).us : 0;
    const std::uint64_t deadline = os::monotonic_us() + wait;
    if (timer_deadline_ && *timer_deadline_ <= deadline) return;  // it fires first, and rearms
    timer_deadline_ = deadline;
    timer_.expires_after(asio::chrono::microseconds(wait));
    timer_.async_wait([this](Error error) {
      if (error) return;
      timer_deadline_.reset();
      dispatch([] {});
    });
  }

  void receive_later(const PeerPtr& peer) {
    if (!peer->accepts_input()) return;
    peer->socket.when_readable([this, peer] {
      if (peer->accepts_input()) dispatch([&] { receive(peer); });
    });
  }

  void receive(const PeerPtr& peer) {
    const std::optional<std::string_view> bytes = peer->socket.receive(chunk_);
    if (peer->is_client) {
      if (!bytes) return drop_peer(peer);
      peer->requests.feed(*bytes);
      return enqueue(peer);
    }
    peer->lines += bytes.value_or(peer->lines.empty() ? "" : "\n");  // The end completes a line.
    if (!execute_lines(peer->id, peer->lines)) return drop_peer(peer);
    const bool is_too_long = peer->lines.size() > kMaxControlLineBytes;
    if (bytes && !is_too_long) return receive_later(peer);
    if (is_too_long) send_control_reply(peer->id, {{"error", "the line is longer than 1 MiB"}});
    control_peers_.erase(peer->id);
    peer->closes_after_output = true;
    enqueue(peer);
  }

  void process_work() {
    while (!work_queue_.empty()) {
      const PeerPtr peer = std::move(work_queue_.front());
      work_queue_.pop_front();
      if (peer->is_client) serve_client(peer);
      peer->is_queued = false;  // only now, so that its own replies do not queue it again
      if (peer->socket.is_open()) send_output(peer);
    }
    arm_timer();
  }

  // A client that does not read its replies is not served until it has caught up.
  bool is_throttled(const Peer& peer) const {
    return peer.socket.unsent_bytes() > limits_.soft_output;
  }

  // Submits the buffered commands of a client, and asks for more unless too many are left.
  void serve_client(const PeerPtr& peer) {
    try {
      while (!peer->closes_after_output && !is_throttled(*peer) && server_->is_ready(peer->id)) {
        std::optional<Args> args = peer->requests.next();
        if (!args) break;
        apply_input([&] { server_->submit(peer->id, std::move(*args)); });
      }
    } catch (const protocol::ProtocolError& error) {
      peer->socket.append(fmt::format("-ERR Protocol error: {}\r\n", error.what()));
      server_->disconnect(peer->id);
      return close(peer->id, /*abruptly=*/false);
    }
    const bool is_ahead_of_node =
        !server_->is_ready(peer->id) && peer->requests.pending_bytes() > kMaxInputBytes;
    if (!is_throttled(*peer) && !is_ahead_of_node) receive_later(peer);
  }

  void send_output(const PeerPtr& peer) {
    BufferedSocket& socket = peer->socket;
    const bool was_throttled = is_throttled(*peer);
    if (socket.unsent_bytes() > limits_.hard_output || !socket.send()) return drop_peer(peer);
    if (socket.unsent_bytes() > 0) {
      socket.when_writable([this, peer] { dispatch([&] { enqueue(peer); }); });
    } else if (peer->closes_after_output) {
      close_socket(peer, /*abruptly=*/false);
    } else if (was_throttled) {
      enqueue(peer);  // it has caught up, so its remaining commands can be submitted
    }
  }

  // Ends the connection of a peer that has left or broken a limit, and tells the server.
  void drop_peer(const PeerPtr& peer) {
    if (peer->is_client) {
      server_->disconnect(peer->id);
      clients_.erase(peer->id);
    } else {
      control_peers_.erase(peer->id);
    }
    close_socket(peer, /*abruptly=*/false);
  }

  // Frees a file descriptor, so the ports that had run out of them can accept again.
  void close_socket(const PeerPtr& peer, bool abruptly) {
    peer->socket.close(abruptly);
    for (const std::size_t port : std::exchange(stalled_ports_, {})) accept(port);
  }

  // Executes the complete lines and removes them from `text`. Returns false at an HTTP request.
  bool execute_lines(std::uint64_t request_id, std::string& text) {
    std::vector<std::string_view> lines = split(text, '\n');
    const std::string incomplete(lines.back());
    lines.pop_back();
    for (const std::string_view line : lines) {
      if (request_id != kInputRequest && is_http_request(line)) return false;
      if (request_id == kInputRequest && split_whitespace(line).empty()) continue;
      Json reply;
      current_request_ = request_id;
      apply_input([&] { reply = execute_control(*server_, request_id, line); });
      current_request_.reset();
      if (!reply.is_null()) send_control_reply(request_id, reply);
    }
    text = incomplete;
    return true;
  }

  // Appends the next bytes of FrontendOptions::input to `input_buffer_`. At the end of the input,
  // terminates the last line and returns false.
  bool read_control_input() {
    const ssize_t size = ::read(options_.input, chunk_.data(), chunk_.size());
    if (size < 0 && (errno == EINTR || errno == EAGAIN)) return true;
    input_buffer_ += size > 0 ? std::string(chunk_.data(), static_cast<std::size_t>(size)) : "\n";
    return size > 0;
  }

  void serve_control_input() {
    if (options_.input_is_stream) {
      input_.assign(dup(options_.input));
      return await_control_input();
    }
    dispatch([&] {
      while (!server_->is_interrupted() && read_control_input()) continue;
      execute_lines(kInputRequest, input_buffer_);
    });
  }

  void await_control_input() {
    input_.async_wait(asio::posix::stream_descriptor::wait_read, [this](Error error) {
      if (error) return;
      const bool has_ended = !read_control_input();
      dispatch([&] { execute_lines(kInputRequest, input_buffer_); });
      if (has_ended) return io_.stop();
      await_control_input();
    });
  }

  FrontendOptions options_;
  BufferLimits limits_;
  asio::io_context io_{1};  // one thread
  asio::steady_timer timer_{io_};
  asio::posix::stream_descriptor input_{io_};
  std::vector<Port> ports_;                 // the node ports, then the control port
  std::vector<std::size_t> stalled_ports_;  // indices of the ports at which accept() has failed
  std::unique_ptr<ClusterServer> server_;
  std::map<ConnectionId, PeerPtr> clients_;
  std::map<std::uint64_t, PeerPtr> control_peers_;  // by request ID
  ConnectionId last_client_ = 0;
  ConnectionId last_control_ = kInputRequest;
  std::deque<PeerPtr> work_queue_;  // peers that may have pending input or output
  std::array<char, std::size_t{64} << 10> chunk_;
  std::string input_buffer_;
  std::optional<std::uint64_t> current_request_;  // the ID of the control command in progress
  std::optional<ProgramRunner> program_;          // set during run_program()
  std::uint64_t real_origin_ = 0;                 // real time at virtual_origin_, in microseconds
  sim::Instant virtual_origin_;                   // virtual time at real_origin_
  std::optional<std::uint64_t> timer_deadline_;   // real time, in microseconds
};

SocketFrontend::SocketFrontend(ClusterServerOptions server, FrontendOptions options) try
    : impl_(std::make_unique<Impl>(std::move(server), std::move(options))) {
} catch (const boost::system::system_error& error) {
  throw make_system_error(error);
}
SocketFrontend::~SocketFrontend() = default;
bool SocketFrontend::run() try {
  return impl_->run();
} catch (const boost::system::system_error& error) {
  throw make_system_error(error);
}
ProgramResult SocketFrontend::run_program(const ProgramOptions& options) try {
  return impl_->run_program(options);
} catch (const boost::system::system_error& error) {
  throw make_system_error(error);
}
void SocketFrontend::kill_program() { impl_->kill_program(); }
ClusterServer& SocketFrontend::server() const { return impl_->server(); }
std::uint16_t SocketFrontend::control_port() const { return impl_->control_port(); }

}  // namespace slotlab::serve
