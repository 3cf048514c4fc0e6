#include "models/backend/serve/socket_frontend.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <deque>
#include <map>
#include <utility>

#include "sim/os/clock.h"
#include "models/backend/serve/control.h"
#include "models/backend/serve/program_output.h"
#include "models/backend/live/server_process.h"
#include "sim/os/sleep_interceptor.h"
#include "sim/base/input_error.h"

namespace slotlab::serve {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using Error = boost::system::error_code;

constexpr std::size_t kAheadMax = std::size_t{256} << 10;  // buffered for a busy client
constexpr std::size_t kReplyMax = std::size_t{1} << 20;  // above this, stop reading
constexpr std::size_t kPushMax = std::size_t{32} << 20;  // above this, disconnect
constexpr std::size_t kLineMax = std::size_t{1} << 20;
constexpr std::uint64_t kNoAlarm = UINT64_MAX;
constexpr std::uint64_t kOwn = UINT64_MAX;  // request ID for execute_control()
constexpr std::uint64_t kInput = 0;  // request ID for standard input

// A client or control connection.
struct Peer {
  explicit Peer(tcp::socket accepted) : socket(std::move(accepted)) {}
  tcp::socket socket;
  ConnectionId id = 0;  // 0 for a control connection
  live::RequestReader requests;
  std::string lines;  // buffered control input; the last line may be incomplete
  std::string out;  // output buffer
  std::size_t written = 0;
  bool reading = false, writing = false, closing = false;
  bool touched = false;  // is in work_queue_

  std::size_t unwritten() const { return out.size() - written; }
};
using PeerPtr = std::shared_ptr<Peer>;

struct Port {
  tcp::acceptor acceptor;
  std::uint16_t number = 0;
  Door door = Door::open;
};

std::string json_line(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace

class Front::Impl final : public Wire {
 public:
  Impl(ServedOptions served, FrontOptions options) : options_(std::move(options)) {
    live::allow_many_files();
    const std::size_t nodes = served.scenario.nodes.size();
    for (std::size_t i = 0; i < nodes; ++i) {
      const auto wanted = static_cast<std::uint16_t>(options_.first_port + i);
      ports_.push_back(listen(options_.first_port == 0 ? 0 : wanted));
      served.ports.push_back(ports_.back().number);
    }
    ports_.push_back(listen(options_.control_port));
    served_ = std::make_unique<Served>(std::move(served), *this);
    control_ = std::make_unique<Control>(*served_, *this);
    served_->hold(options_.held);
    began_ = live::real_microseconds();
    for (std::size_t i = 0; i < ports_.size(); ++i) accept(i);
  }

  void run() {
    asio::signal_set signals(io_, SIGINT, SIGTERM);
    signals.async_wait([this](Error error, int) {
      if (!error) io_.stop();
    });
    if (options_.reads_input) read_input();
    happen([] {});
    io_.run();
  }

  ProgramEnd run_program(const Words& words, live::Milliseconds limit) {
    live::Sleeps sleeps;
    ProgramOutput pipe(io_);
    program_ = live::spawn(words, pipe.descriptor(), &sleeps);
    killed_ = false;
    bool ended = false;
    asio::posix::stream_descriptor end(io_, static_cast<int>(syscall(SYS_pidfd_open, program_, 0)));
    end.async_wait(asio::posix::stream_descriptor::wait_read, [&](Error error) {
      ended = !error;
      if (ended) io_.stop();
    });
    asio::posix::stream_descriptor sleeping(io_);
    if (const int file = sleeps.take(); file >= 0) {
      sleeping.assign(dup(file));
      end_sleeps(sleeping, sleeps);
    }
    asio::steady_timer alarm(io_);
    count_down(alarm, limit, std::nullopt);
    io_.restart();
    io_.run();
    if (!ended) ::kill(-program_, SIGKILL);
    int status = 0;
    waitpid(program_, &status, 0);
    program_ = 0;
    const std::string output = pipe.finish();
    end.close();
    sleeping.close();
    alarm.cancel();
    io_.restart();
    while (io_.poll() > 0) {  // process its last commands and disconnects
    }
    if (!ended) return {.how = ProgramEnd::How::not_ended, .output = output};
    if (killed_) return {.how = ProgramEnd::How::killed, .output = output};
    if (WEXITSTATUS(status) == 127 && output.empty()) {
      throw InputError(fmt::format("{}: cannot be started", words.front()));
    }
    return {.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
            .output = output};
  }

  Json tell(const Words& words) {
    told_ = nullptr;
    happen([&] { control_->hear(kOwn, words); });
    return told_;
  }

  Served& served() const { return *served_; }
  std::uint16_t control_port() const { return ports_.back().number; }

  // Transport implementation.
  void write(ConnectionId to, std::string_view bytes) override {
    const auto at = peers_.find(to);
    if (at == peers_.end()) return;
    at->second->out += bytes;
    touch(at->second);
  }
  void close(ConnectionId which, bool abruptly) override {
    const auto at = peers_.find(which);
    if (at == peers_.end()) return;
    const PeerPtr peer = at->second;
    peers_.erase(at);
    if (abruptly) {
      drop(peer);
    } else {
      peer->closing = true;
      touch(peer);
    }
  }
  void ready(ConnectionId which) override {
    const auto at = peers_.find(which);
    if (at != peers_.end()) touch(at->second);
  }
  void set_door(std::size_t node, Door door) override {
    Port& port = ports_[node];
    const bool refused = std::exchange(port.door, door) == Door::refuses;
    if (refused == (door == Door::refuses)) return;
    // Keep a refusing port bound, so that no other process can take it.
    port.acceptor.set_option(tcp::acceptor::reuse_address(refused));
    if (refused) {
      port.acceptor.listen(tcp::acceptor::max_listen_connections);
      return accept(node);
    }
    port.acceptor.cancel();
    ::shutdown(port.acceptor.native_handle(), SHUT_RD);
  }
  bool kill_program() override {
    if (program_ <= 0) return false;
    killed_ = true;
    ::kill(-program_, SIGKILL);
    return true;
  }
  void answer(std::uint64_t request, const Json& answer) override {
    if (request == kOwn) {
      told_ = answer;
      return;
    }
    const std::string line = json_line(answer);
    if (request == kInput) return options_.say(line);
    const auto at = controls_.find(request);
    if (at == controls_.end()) return;
    at->second->out += line;
    touch(at->second);
  }

 private:
  // Enforces the timeout, excluding time in which the program or slotlab is starved of CPU.
  void count_down(asio::steady_timer& alarm, live::Milliseconds left,
                  std::optional<std::uint64_t> before) {
    constexpr live::Milliseconds kStep = 50;
    if (left <= 0) return io_.stop();
    alarm.expires_after(asio::chrono::milliseconds(std::min(left, kStep)));
    alarm.async_wait([this, &alarm, left, before](Error error) {
      if (error) return;
      if (options_.interrupt != nullptr && *options_.interrupt) return io_.stop();
      const auto ticks = live::busy_ticks(program_);
      count_down(alarm, ticks && ticks == before ? left : left - kStep, ticks);
    });
  }

  // Completes each of the program's sleeps immediately and advances virtual time instead.
  void end_sleeps(asio::posix::stream_descriptor& asked, const live::Sleeps& sleeps) {
    asked.async_wait(asio::posix::stream_descriptor::wait_read, [&](Error error) {
      if (error || sleeps.are_over()) return;
      if (const auto sleep = sleeps.next()) {
        happen([&] { served_->advance(sleep->time); });
        sleeps.end(*sleep);
      }
      end_sleeps(asked, sleeps);
    });
  }

  void touch(const PeerPtr& peer) {
    if (!std::exchange(peer->touched, true)) touched_.push_back(peer);
  }

  // Selects a free port if `requested` is 0.
  Port listen(std::uint16_t wanted) {
    for (int tries = 0;; ++tries) {
      const std::uint16_t number = wanted != 0 ? wanted : live::free_ports(1).front();
      tcp::acceptor acceptor(io_, tcp::v4());
      acceptor.set_option(tcp::acceptor::reuse_address(true));
      Error error;
      acceptor.bind({asio::ip::address_v4::loopback(), number}, error);
      if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
      if (!error) return {.acceptor = std::move(acceptor), .number = number};
      if (wanted != 0 || tries == 20) {
        throw InputError(fmt::format("port {}: {}", number, error.message()));
      }
    }
  }

  void accept(std::size_t at) {
    if (ports_[at].door == Door::refuses) return;
    ports_[at].acceptor.async_accept([this, at](Error error, tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (error) {  // out of file descriptors; retry when a connection closes
        starved_.push_back(at);
        return;
      }
      if (ports_[at].door == Door::resets) {
        drop(std::make_shared<Peer>(std::move(socket)));
      } else {
        happen([&] { welcome(at, std::make_shared<Peer>(std::move(socket))); });
      }
      accept(at);
    });
  }

  void welcome(std::size_t at, const PeerPtr& peer) {
    Error ignored;
    peer->socket.non_blocking(true, ignored);
    peer->socket.set_option(tcp::no_delay(true), ignored);
    if (at + 1 == ports_.size()) {
      controls_[++last_control_] = peer;
      read_control(last_control_, peer);
      return;
    }
    peer->id = ++last_client_;
    peers_[peer->id] = peer;
    served_->connect(peer->id, at);
    read(peer);
  }

  // Advances virtual time, handles an external event and flushes the resulting output.
  template <class Event>
  void happen(Event event) {
    served_->pass_until(virtual_now());
    event();
    while (!touched_.empty()) {
      const PeerPtr peer = std::move(touched_.front());
      touched_.pop_front();
      if (peer->id != 0) hear(peer);
      peer->touched = false;
      flush(peer);
    }
    wake_in_time();
  }

  // Maps real time to virtual time. Rebases the mapping if the cluster was advanced beyond it.
  sim::Instant virtual_now() {
    const std::uint64_t real = live::real_microseconds();
    const sim::Instant now = offset_ + sim::microseconds(real - began_);
    if (served_->now() <= now) return now;
    offset_ = served_->now();
    began_ = real;
    return offset_;
  }

  void wake_in_time() {
    const auto due = served_->next_due();
    if (!due) return;
    const sim::Instant now = virtual_now();
    const std::uint64_t wait = *due > now ? (*due - now).us : 0;
    const std::uint64_t at = live::real_microseconds() + wait;
    if (alarm_at_ <= at) return;  // the timer may fire early, but never late
    alarm_at_ = at;
    alarm_.expires_after(asio::chrono::microseconds(wait));
    alarm_.async_wait([this](Error error) {
      if (error) return;
      alarm_at_ = kNoAlarm;
      happen([] {});
    });
  }

  void read(const PeerPtr& peer) {
    if (peer->reading || peer->closing || !peer->socket.is_open()) return;
    // Apply backpressure if the client does not read its replies or runs ahead of a busy node.
    if (peer->unwritten() > kReplyMax) return;
    if (!served_->ready(peer->id) && peer->requests.waiting() > kAheadMax) return;
    peer->reading = true;
    peer->socket.async_wait(tcp::socket::wait_read, [this, peer](Error error) {
      peer->reading = false;
      if (error || peer->closing || !peer->socket.is_open()) return;
      happen([&] {
        if (const std::size_t size = receive(*peer)) {
          peer->requests.feed({chunk_.data(), size});
          touch(peer);
        } else {
          leave(peer);
        }
      });
    });
  }

  // Returns the number of bytes read, or 0 if the connection is closed.
  std::size_t receive(Peer& peer) {
    Error error;
    const std::size_t size = peer.socket.read_some(asio::buffer(chunk_), error);
    return error ? 0 : size;
  }

  // Submits the peer's complete commands in order.
  void hear(const PeerPtr& peer) {
    try {
      while (!peer->closing && peer->unwritten() <= kReplyMax && served_->ready(peer->id)) {
        std::optional<Words> words = peer->requests.next();
        if (!words) break;
        served_->hear(peer->id, std::move(*words));
      }
    } catch (const live::ProtocolError& error) {
      peer->out += fmt::format("-ERR Protocol error: {}\r\n", error.what());
      served_->disconnect(peer->id);
      close(peer->id, false);
    }
    read(peer);
  }

  void flush(const PeerPtr& peer) {
    if (peer->writing || !peer->socket.is_open()) return;
    if (peer->unwritten() > 0) {
      Error error;
      peer->written += peer->socket.write_some(
          asio::buffer(peer->out.data() + peer->written, peer->unwritten()), error);
      if (error && error != asio::error::would_block) return leave(peer);
    }
    if (peer->unwritten() == 0) {
      peer->out.clear();
      peer->written = 0;
      if (peer->out.capacity() > kReplyMax) peer->out.shrink_to_fit();
      if (peer->closing) return drop(peer, false);
      // The output has drained, so resume any input that backpressure suspended.
      if (peer->id != 0 && !peer->reading && served_->ready(peer->id)) touch(peer);
      return;
    }
    if (peer->unwritten() > kPushMax) return leave(peer);
    peer->writing = true;
    peer->socket.async_wait(tcp::socket::wait_write, [this, peer](Error error) {
      peer->writing = false;
      if (!error) happen([&] { touch(peer); });
    });
  }

  void leave(const PeerPtr& peer) {
    if (peer->id != 0) {
      served_->disconnect(peer->id);
      peers_.erase(peer->id);
    } else {
      std::erase_if(controls_, [&](const auto& each) { return each.second == peer; });
    }
    drop(peer, false);
  }

  // If `abruptly`, the peer sees a connection reset.
  void drop(const PeerPtr& peer, bool abruptly = true) {
    Error ignored;
    if (abruptly) peer->socket.set_option(asio::socket_base::linger(true, 0), ignored);
    peer->socket.close(ignored);
    for (const std::size_t port : std::exchange(starved_, {})) accept(port);
  }

  void read_control(std::uint64_t number, const PeerPtr& peer) {
    peer->socket.async_wait(tcp::socket::wait_read, [this, number, peer](Error error) {
      if (error || !peer->socket.is_open()) return;
      happen([&] {
        const std::size_t size = receive(*peer);
        if (size == 0) return leave(peer);
        peer->lines.append(chunk_.data(), size);
        obey(number, peer->lines);
        if (peer->lines.size() > kLineMax) return leave(peer);
        read_control(number, peer);
      });
    });
  }

  // Executes the complete lines and removes them from `lines`.
  void obey(std::uint64_t number, std::string& lines) {
    std::size_t begin = 0;
    for (std::size_t end; (end = lines.find('\n', begin)) != std::string::npos; begin = end + 1) {
      control_->hear(number, std::string_view(lines).substr(begin, end - begin));
    }
    lines.erase(0, begin);
  }

  // A pipe or terminal is read asynchronously, and EOF stops the server because the parent is done
  // with it. A regular file is executed once at startup.
  void read_input() {
    struct stat kind {};
    fstat(STDIN_FILENO, &kind);
    if (S_ISFIFO(kind.st_mode) || S_ISSOCK(kind.st_mode) || isatty(STDIN_FILENO) != 0) {
      input_.assign(dup(STDIN_FILENO));
      return wait_for_input();
    }
    happen([&] {
      for (ssize_t size; (size = ::read(STDIN_FILENO, chunk_.data(), chunk_.size())) > 0;) {
        typed_.append(chunk_.data(), static_cast<std::size_t>(size));
      }
      obey(kInput, typed_ += '\n');
    });
  }

  void wait_for_input() {
    input_.async_wait(asio::posix::stream_descriptor::wait_read, [this](Error error) {
      if (error) return;
      const ssize_t size = ::read(STDIN_FILENO, chunk_.data(), chunk_.size());
      if (size <= 0) happen([&] { obey(kInput, typed_ += '\n'); });  // an unterminated last line
      if (size <= 0) return io_.stop();
      happen([&] {
        typed_.append(chunk_.data(), static_cast<std::size_t>(size));
        obey(kInput, typed_);
      });
      wait_for_input();
    });
  }

  FrontOptions options_;
  asio::io_context io_{1};
  asio::steady_timer alarm_{io_};
  asio::posix::stream_descriptor input_{io_};
  std::vector<Port> ports_;  // the node ports, then the control port
  std::vector<std::size_t> starved_;
  std::unique_ptr<Served> served_;
  std::unique_ptr<Control> control_;
  std::map<ConnectionId, PeerPtr> peers_;
  std::map<std::uint64_t, PeerPtr> controls_;
  ConnectionId last_client_ = 0;
  std::uint64_t last_control_ = kInput;
  std::deque<PeerPtr> touched_;  // peers that may have pending input or output
  std::array<char, std::size_t{64} << 10> chunk_;
  std::string typed_;
  pid_t program_ = 0;
  bool killed_ = false;
  Json told_;  // reply to the last execute_control()
  std::uint64_t began_ = 0;  // real time at offset_, in microseconds
  sim::Instant offset_;
  std::uint64_t alarm_at_ = kNoAlarm;  // real time, in microseconds
};

Front::Front(ServedOptions served, FrontOptions options)
    : impl_(std::make_unique<Impl>(std::move(served), std::move(options))) {}
Front::~Front() = default;
void Front::run() { impl_->run(); }
ProgramEnd Front::run_program(const Words& words, live::Milliseconds limit) {
  return impl_->run_program(words, limit);
}
Json Front::tell(const Words& words) { return impl_->tell(words); }
Served& Front::served() const { return impl_->served(); }
std::uint16_t Front::control_port() const { return impl_->control_port(); }

}  // namespace slotlab::serve
