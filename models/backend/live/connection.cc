#include "models/backend/live/connection.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>

#include "models/protocol/resp.h"
#include "sim/base/text.h"

namespace slotlab::backend {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using protocol::Reply;

namespace {

// Commands sent before the first reply is read. They and their replies must fit in socket buffers.
constexpr std::size_t kPipelineDepth = 500;
// Limits for the replies of one call.
constexpr std::size_t kMaxReplyBytes = 64u << 20;
constexpr std::size_t kMaxReplyLineBytes = 64u << 10;
constexpr std::size_t kMaxReplyValues = 500'000;
constexpr int kMaxReplyDepth = 16;

void throw_if_failed(const error_code& error, const std::string& action) {
  if (error) throw ConnectionError(action + ": " + error.message());
}

asio::ssl::context make_tls_context(const TlsFiles& files) {
  asio::ssl::context context(asio::ssl::context::tls_client);
  context.set_verify_mode(asio::ssl::verify_peer);
  error_code error;
  if (files.ca_bundle.empty()) {
    context.set_default_verify_paths(error);
  } else {
    context.load_verify_file(files.ca_bundle, error);
  }
  throw_if_failed(error, "TLS: cannot load CA certificates from '" + files.ca_bundle + "'");
  if (!files.certificate.empty()) context.use_certificate_chain_file(files.certificate, error);
  throw_if_failed(error,
                  "TLS: cannot load the client certificate from '" + files.certificate + "'");
  if (!files.key.empty()) context.use_private_key_file(files.key, asio::ssl::context::pem, error);
  throw_if_failed(error, "TLS: cannot load the private key from '" + files.key + "'");
  return context;
}

bool is_ip_address(const std::string& host) {
  error_code error;
  asio::ip::make_address(host, error);
  return !error;
}

std::int64_t parse_reply_integer(const std::string& digits) {
  const auto number = read_number<std::int64_t>(digits);
  if (!number) throw ConnectionError("invalid integer in reply: " + digits);
  return *number;
}

}  // namespace

// A byte stream with deadlines. Asio's synchronous operations cannot time out, so each method
// starts an asynchronous operation and waits for it.
class Connection::Stream {
 public:
  explicit Stream(os::Milliseconds timeout) : timeout_(timeout) {}

  void connect(const std::string& host, std::uint16_t port) {
    error_code error;
    const auto entries = tcp::resolver(io_).resolve(host, std::to_string(port), error);
    for (const auto& entry : entries) {
      socket_.close(error);
      restart_deadline();
      socket_.async_connect(entry.endpoint(), Completion{this});
      error = wait();
      if (!error) break;
    }
    throw_if_failed(error, fmt::format("{}:{}", host, port));
    socket_.set_option(tcp::no_delay(true));
    fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);  // child processes must not inherit it
  }

  void start_tls(std::string host, const TlsFiles& files) {
    tls_.emplace(socket_, tls_context_.emplace(make_tls_context(files)));
    // RFC 6066, section 3, forbids IP addresses in SNI. The call is the expansion of
    // SSL_set_tlsext_host_name(), whose cast triggers -Wold-style-cast.
    if (!is_ip_address(host) && SSL_ctrl(tls_->native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME,
                                         TLSEXT_NAMETYPE_host_name, host.data()) != 1) {
      throw ConnectionError("TLS: invalid host name");
    }
    restart_deadline();
    tls_->async_handshake(asio::ssl::stream_base::client, Completion{this});
    throw_if_failed(wait(), "TLS: handshake failed");
  }

  // Also sets the deadline that all reads share until the next write.
  void write(const std::string& bytes) {
    restart_deadline();
    if (tls_) {
      asio::async_write(*tls_, asio::buffer(bytes), Completion{this});
    } else {
      asio::async_write(socket_, asio::buffer(bytes), Completion{this});
    }
    throw_if_failed(wait(), "cannot send the command");
    restart_deadline();
  }

  // Appends at least one byte to `out`.
  void read(std::string& out) {
    std::array<char, 65536> chunk;
    if (tls_) {
      tls_->async_read_some(asio::buffer(chunk), Completion{this});
    } else {
      socket_.async_read_some(asio::buffer(chunk), Completion{this});
    }
    const error_code error = wait();
    if (error == asio::error::timed_out) throw ConnectionError("timed out waiting for a reply");
    if (error == asio::error::eof || error == asio::ssl::error::stream_truncated) {
      throw ConnectionError("the server closed the connection");
    }
    throw_if_failed(error, "cannot read the reply");
    out.append(chunk.data(), transferred_);
  }

 private:
  struct Completion {
    Stream* stream;
    void operator()(const error_code& error, std::size_t transferred = 0) const {
      stream->result_ = error;
      stream->transferred_ = transferred;
    }
  };

  void restart_deadline() { deadline_ = os::monotonic_ms() + timeout_; }

  // Returns the result of the pending operation. At the deadline, closes the socket instead.
  error_code wait() {
    result_.reset();
    io_.restart();
    io_.run_for(asio::chrono::milliseconds(deadline_ - os::monotonic_ms()));
    if (result_) return *result_;
    error_code ignored;
    socket_.close(ignored);
    io_.run();  // the cancelled operation must release its buffer
    return asio::error::timed_out;
  }

  os::Milliseconds timeout_;
  os::Milliseconds deadline_ = 0;
  asio::io_context io_;
  tcp::socket socket_{io_};
  std::optional<asio::ssl::context> tls_context_;
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  std::optional<error_code> result_;
  std::size_t transferred_ = 0;
};

Connection::Connection(const std::string& host, std::uint16_t port, os::Milliseconds timeout,
                       const std::optional<TlsFiles>& tls) {
  try {
    stream_ = std::make_unique<Stream>(timeout);
    stream_->connect(host, port);
    if (tls) stream_->start_tls(host, *tls);
  } catch (const boost::system::system_error& error) {  // for example, too many open files
    throw ConnectionError(error.code().message());
  }
}

Connection::~Connection() = default;

void Connection::fill_buffer() {
  if (buffer_.size() > kMaxReplyBytes) throw ConnectionError("the reply is too large");
  stream_->read(buffer_);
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
    stream_->write(bytes);
    bytes.clear();
    while (replies.size() <= i) replies.push_back(read_reply(0));
  }
  return replies;
}

}  // namespace slotlab::backend
