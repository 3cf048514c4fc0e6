#include "models/backend/live/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include <fmt/format.h>

#include "models/protocol/resp.h"
#include "sim/base/text.h"

namespace slotlab::backend {

using protocol::Reply;

namespace {

// Commands sent before the first reply is read. They and their replies must fit in socket buffers.
constexpr std::size_t kPipelineDepth = 500;
// Limits for the replies of one call.
constexpr std::size_t kMaxReplyBytes = 64u << 20;
constexpr std::size_t kMaxReplyLineBytes = 64u << 10;
constexpr std::size_t kMaxReplyValues = 500'000;
constexpr int kMaxReplyDepth = 16;

void set_timeout(int socket, os::Milliseconds timeout) {
  timeval value{};
  value.tv_sec = timeout / 1000;
  value.tv_usec = timeout % 1000 * 1000;
  setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &value, sizeof value);
  setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &value, sizeof value);
  const int on = 1;
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

std::int64_t parse_reply_integer(const std::string& digits) {
  const auto number = read_number<std::int64_t>(digits);
  if (!number) throw ConnectionError("invalid integer in reply: " + digits);
  return *number;
}

}  // namespace

Connection::Connection(const std::string& host, std::uint16_t port, os::Milliseconds timeout,
                       const std::optional<TlsFiles>& tls)
    : timeout_(timeout) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int status = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (status != 0) throw ConnectionError(fmt::format("{}: {}", host, gai_strerror(status)));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, freeaddrinfo);
  std::string error;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    socket_ = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket_ < 0) throw ConnectionError(std::strerror(errno));
    set_timeout(socket_, timeout);
    if (connect(socket_, address->ai_addr, address->ai_addrlen) == 0) {
      try {
        if (tls) tls_ = std::make_unique<Tls>(socket_, *tls);
        return;
      } catch (const ConnectionError&) {
        close(socket_);
        throw;
      }
    }
    error = std::strerror(errno);
    close(socket_);
  }
  throw ConnectionError(fmt::format("{}:{}: {}", host, port, error));
}

Connection::~Connection() { close(socket_); }

void Connection::send(const std::string& bytes) {
  for (std::size_t sent = 0; sent < bytes.size();) {
    const char* rest = bytes.data() + sent;
    const ssize_t n = tls_ ? tls_->send(rest, bytes.size() - sent)
                           : ::send(socket_, rest, bytes.size() - sent, MSG_NOSIGNAL);
    if (n <= 0)
      throw ConnectionError(fmt::format("cannot send the command: {}", std::strerror(errno)));
    sent += static_cast<std::size_t>(n);
  }
}

void Connection::fill_buffer() {
  if (buffer_.size() > kMaxReplyBytes) throw ConnectionError("the reply is too large");
  if (os::monotonic_ms() > deadline_) throw ConnectionError("timed out waiting for a reply");
  std::array<char, 65536> chunk;
  const ssize_t n = tls_ ? tls_->receive(chunk.data(), chunk.size())
                         : recv(socket_, chunk.data(), chunk.size(), 0);
  if (n == 0) throw ConnectionError("the server closed the connection");
  if (n < 0 && errno == EAGAIN) throw ConnectionError("timed out waiting for a reply");
  if (n < 0) throw ConnectionError(fmt::format("cannot read the reply: {}", std::strerror(errno)));
  buffer_.append(chunk.data(), static_cast<std::size_t>(n));
}

std::string Connection::read_line() {
  std::size_t end = buffer_.find("\r\n", parsed_);
  while (end == std::string::npos) {
    if (buffer_.size() - parsed_ > kMaxReplyLineBytes)
      throw ConnectionError("the reply is too large");
    fill_buffer();
    end = buffer_.find("\r\n", parsed_);
  }
  std::string line = buffer_.substr(parsed_, end - parsed_);
  parsed_ = end + 2;
  return line;
}

Reply Connection::read_reply(int depth) {
  if (depth > kMaxReplyDepth) throw ConnectionError("the reply is nested too deeply");
  if (++values_ > kMaxReplyValues) throw ConnectionError("the reply is too large");
  const std::string header = read_line();
  if (header.empty()) throw ConnectionError("malformed reply: empty line");
  std::string payload = header.substr(1);
  switch (header[0]) {
    case '+':
      return Reply::status(std::move(payload));
    case '-':
      return Reply::error(std::move(payload));
    case ':':
      return Reply::integer(parse_reply_integer(payload));
    case '$': {
      if (parse_reply_integer(payload) < 0) return Reply::nil();
      const auto size = static_cast<std::size_t>(parse_reply_integer(payload));
      if (size > kMaxReplyBytes) throw ConnectionError("the reply is too large");
      while (buffer_.size() < parsed_ + size + 2) fill_buffer();
      std::string value = buffer_.substr(parsed_, size);
      parsed_ += size + 2;
      return Reply::bulk(std::move(value));
    }
    case '*': {
      const std::int64_t size = parse_reply_integer(payload);
      if (size < 0) return Reply::nil();
      std::vector<Reply> items;
      for (std::int64_t i = 0; i < size; ++i) items.push_back(read_reply(depth + 1));
      return Reply::array(std::move(items));
    }
    default:
      throw ConnectionError("unknown reply type: " + header);
  }
}

Reply Connection::call(const std::vector<std::string>& args) { return call_all({args}).front(); }

std::vector<Reply> Connection::call_all(const std::vector<std::vector<std::string>>& commands) {
  std::vector<Reply> replies;
  std::string bytes;
  buffer_.erase(0, parsed_);
  parsed_ = values_ = 0;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    protocol::append_request(bytes, commands[i]);
    if ((i + 1) % kPipelineDepth != 0 && i + 1 < commands.size()) continue;
    send(bytes);
    bytes.clear();
    deadline_ = os::monotonic_ms() + timeout_;
    while (replies.size() <= i) replies.push_back(read_reply(0));
  }
  return replies;
}

}  // namespace slotlab::backend
