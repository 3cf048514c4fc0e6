#include "tools/cluster/connection.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/x509v3.h>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>

#include "models/protocol/reply_reader.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cluster {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using protocol::Reply;

namespace {

// Commands sent before the first reply is read. They and their replies must fit in socket buffers.
constexpr std::size_t kPipelineDepth = 500;
// Limits for the replies of one call.
constexpr std::size_t kMaxReplyBytes = 64u << 20;
constexpr std::size_t kMaxReplyValues = 500'000;

void throw_if_failed(const error_code& error, const std::string& action) {
  if (error) throw ConnectionError(action + ": " + error.message());
}

asio::ssl::context make_tls_context(const TlsOptions& files) {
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

void verify_server_name(SSL* connection, const std::vector<std::string>& names) {
  const std::unique_ptr<X509, void (*)(X509*)> peer(SSL_get_peer_certificate(connection),
                                                    X509_free);
  const auto matches = [&](const std::string& name) {
    return is_ip_address(name)
               ? X509_check_ip_asc(peer.get(), name.c_str(), 0) == 1
               : X509_check_host(peer.get(), name.data(), name.size(), 0, nullptr) == 1;
  };
  if (peer && std::ranges::any_of(names, matches)) return;
  throw ConnectionError(fmt::format("TLS: the certificate is not valid for {} (see --sni)",
                                    fmt::join(names, " or ")));
}

// Asio's synchronous operations cannot time out, so each method starts an asynchronous operation
// and waits for it.
class SocketSession final : public Session {
 public:
  SocketSession(os::Milliseconds timeout, std::string password)
      : timeout_(timeout), password_(std::move(password)) {}

  void connect(const std::string& host, std::uint16_t port) {
    error_code error;
    const auto entries = tcp::resolver(io_).resolve(host, std::to_string(port), error);
    for (const auto& entry : entries) {
      socket_.close(error);  // a failed attempt leaves it open
      restart_deadline();
      socket_.async_connect(entry.endpoint(), Completion{this});
      error = wait();
      if (!error) break;
    }
    if (error) throw ConnectionError(fmt::format("{}:{}", host, port), error.message());
    socket_.set_option(tcp::no_delay(true));
    fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);  // child processes must not inherit it
  }

  void start_tls(const std::string& host, const TlsOptions& options) {
    tls_.emplace(socket_, tls_context_.emplace(make_tls_context(options)));
    std::vector<std::string> names = options.server_names;
    if (names.empty()) names.push_back(host);
    const auto sni = std::ranges::find_if_not(names, is_ip_address);
    // RFC 6066, section 3, forbids IP addresses in SNI. The call is the expansion of
    // SSL_set_tlsext_host_name(), whose cast triggers -Wold-style-cast.
    if (sni != names.end() && SSL_ctrl(tls_->native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME,
                                       TLSEXT_NAMETYPE_host_name, sni->data()) != 1) {
      throw ConnectionError("TLS: invalid host name");
    }
    restart_deadline();
    tls_->async_handshake(asio::ssl::stream_base::client, Completion{this});
    throw_if_failed(wait(), "TLS: handshake failed");
    if (options.verify_name) verify_server_name(tls_->native_handle(), names);
  }

  std::vector<Reply> call_all(const std::vector<protocol::Args>& commands,
                              sim::Duration grace) override {
    std::vector<Reply> replies;
    replies.reserve(commands.size());
    bytes_ = 0;
    first_value_ = reader_.value_count();
    for (std::size_t first = 0; first < commands.size(); first += kPipelineDepth) {
      const std::size_t end = std::min(first + kPipelineDepth, commands.size());
      std::string batch;
      for (std::size_t i = first; i < end; ++i) protocol::append_request(batch, commands[i]);
      write(batch, static_cast<os::Milliseconds>(grace.us / 1000));
      for (std::size_t i = first; i < end; ++i) {
        Reply& reply = replies.emplace_back(read_reply());
        if (reply.is_error()) remove_password(commands[i], reply.text);
      }
    }
    return replies;
  }

 private:
  Reply read_reply() try {
    while (true) {
      std::optional<Reply> reply = reader_.next();
      const std::size_t values = reader_.value_count() - first_value_;
      if (values > kMaxReplyValues) throw ConnectionError("the reply is too large");
      if (reply) return std::move(*reply);
      if (bytes_ > kMaxReplyBytes) throw ConnectionError("the reply is too large");
      receive();
    }
  } catch (const protocol::ProtocolError& error) {
    throw ConnectionError(error.what());
  }

  void remove_password(const protocol::Args& command, std::string& error) const {
    if (password_.empty() || !contains(command, password_)) return;
    // This error quotes the arguments and may truncate the password, so remove all that follows.
    constexpr std::string_view kUnknown = "unknown command";
    if (const auto at = error.find(kUnknown); at != error.npos) error.resize(at + kUnknown.size());
    replace_all(error, password_, "<password>");
  }

  // Sends `bytes`. All reads until the next write share one deadline: the timeout plus `grace`.
  void write(const std::string& bytes, os::Milliseconds grace) {
    restart_deadline();
    if (tls_) {
      asio::async_write(*tls_, asio::buffer(bytes), Completion{this});
    } else {
      asio::async_write(socket_, asio::buffer(bytes), Completion{this});
    }
    throw_if_failed(wait(), "cannot send the command");
    restart_deadline();
    deadline_ += grace;
  }

  // Feeds at least one byte to `reader_`.
  void receive() {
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
    bytes_ += transferred_;
    reader_.feed({chunk.data(), transferred_});
  }

  struct Completion {
    SocketSession* session;
    void operator()(const error_code& error, std::size_t transferred = 0) const {
      session->result_ = error;
      session->transferred_ = transferred;
    }
  };

  void restart_deadline() { deadline_ = os::monotonic_ms() + timeout_; }

  // Waits for the pending operation. At the deadline, closes the socket and returns timed_out.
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
  std::string password_;
  os::Milliseconds deadline_ = 0;
  asio::io_context io_;
  tcp::socket socket_{io_};
  std::optional<asio::ssl::context> tls_context_;
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  std::optional<error_code> result_;
  std::size_t transferred_ = 0;
  protocol::ReplyReader reader_;
  std::size_t bytes_ = 0;        // received in the current call
  std::size_t first_value_ = 0;  // reader_.value_count() at the start of the current call
};

}  // namespace

std::unique_ptr<Session> open_session(const std::string& host, std::uint16_t port,
                                      os::Milliseconds timeout,
                                      const std::optional<TlsOptions>& tls,
                                      const std::string& password) try {
  auto session = std::make_unique<SocketSession>(timeout, password);
  session->connect(host, port);
  if (tls) session->start_tls(host, *tls);
  return session;
} catch (const boost::system::system_error& error) {  // for example, too many open files
  throw ConnectionError(error.code().message());
}

}  // namespace slotlab::cluster
