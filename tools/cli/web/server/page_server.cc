#include "tools/cli/web/server/page_server.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <deque>

#include "sim/base/input_error.h"
#include "sim/parallel/budget.h"
#include "tools/cli/web/page_api.h"
#include "tools/cli/web/server/render_page.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxPageRequestBytes = 4 << 20;
constexpr std::size_t kMaxPageConnections = 64;  // beyond this, the oldest connection is closed

// A link is untrusted, and can describe a run of any size.
constexpr double kMaxRequestSeconds = 60;
constexpr std::uint64_t kMaxServerBytes = std::uint64_t{2} << 30;

class PageServer {
 public:
  // A port that was merely free is of no use in a link.
  explicit PageServer(std::optional<std::uint16_t> port)
      : page_(render_learn_page(port > 0 ? *port : kDefaultPagePort)) {
    bool is_listening = listen(port.value_or(kDefaultPagePort));
    if (!is_listening && !port) is_listening = listen(0);  // any free port
    if (!is_listening) {
      throw InputError(fmt::format("--port: cannot listen on port {}", port.value_or(0)));
    }
  }

  std::string url() const { return format_page_url(port_); }
  void run() {
    accept();
    io_.run();
  }

 private:
  using Tcp = boost::asio::ip::tcp;
  using ErrorCode = boost::system::error_code;
  using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;
  // Carries one request.
  struct Connection {
    explicit Connection(Tcp::socket accepted) : socket(std::move(accepted)) {}
    Tcp::socket socket;
    boost::beast::flat_buffer input;
    Parser parser;
    std::string output;
  };

  bool listen(std::uint16_t port) {
    ErrorCode error;
    acceptor_.close(error);  // after a failed attempt
    acceptor_.open(Tcp::v4(), error);
    if (!error) acceptor_.set_option(Tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind({boost::asio::ip::address_v4::loopback(), port}, error);
    if (!error) acceptor_.listen(Tcp::acceptor::max_listen_connections, error);
    if (error) return false;
    ::fcntl(acceptor_.native_handle(), F_SETFD, FD_CLOEXEC);  // the browser must not inherit it
    port_ = acceptor_.local_endpoint().port();
    return true;
  }

  void accept() {
    acceptor_.async_accept([this](ErrorCode error, Tcp::socket socket) {
      if (!error) read(std::make_shared<Connection>(std::move(socket)));
      accept();
    });
  }

  void read(const std::shared_ptr<Connection>& connection) {
    std::erase_if(connections_, [](const auto& each) { return each.expired(); });
    connections_.push_back(connection);
    if (connections_.size() > kMaxPageConnections) {
      ErrorCode ignored;
      connections_.front().lock()->socket.close(ignored);
      connections_.pop_front();
    }
    connection->parser.body_limit(kMaxPageRequestBytes);
    boost::beast::http::async_read(
        connection->socket, connection->input, connection->parser,
        [this, connection](ErrorCode error, std::size_t) {
          connection->output = error ? format_response("400 Bad Request", "Malformed request.\n")
                                     : respond(connection->parser.get());
          boost::asio::async_write(connection->socket, boost::asio::buffer(connection->output),
                                   [connection](ErrorCode, std::size_t) {});  // keeps it alive
        });
  }

  static std::string format_response(std::string_view status, std::string_view body,
                                     std::string_view type = "text/plain") {
    return fmt::format(
        "HTTP/1.1 {}\r\nContent-Type: {}; charset=utf-8\r\nContent-Length: {}\r\n"
        "Connection: close\r\nCache-Control: no-store\r\nReferrer-Policy: same-origin\r\n"
        "X-Content-Type-Options: nosniff\r\nX-Frame-Options: DENY\r\n\r\n{}",
        status, type, body.size(), body);
  }

  std::string respond(const Parser::value_type& request) {
    namespace http = boost::beast::http;
    // A foreign Host means DNS rebinding: another site has pointed its name at this address.
    // A browser sends Origin with every POST, and only a POST makes the server do any work.
    const std::string host(request[http::field::host]);
    const std::string origin(request[http::field::origin]);
    const bool is_own_host =
        host == fmt::format("127.0.0.1:{}", port_) || host == fmt::format("localhost:{}", port_);
    const bool is_own_origin =
        request.count(http::field::origin) == 0 || origin == "http://" + host;
    if (!is_own_host || !is_own_origin) {
      return format_response("403 Forbidden", "Requests from other origins are refused.\n");
    }
    const std::string path(request.target());
    if (path == "/" && request.method() == http::verb::get) {
      return format_response("200 OK", page_, "text/html");
    }
    if (path == "/api" && request.method() == http::verb::post) {
      const sim::BudgetScope limits({kMaxServerBytes, kMaxRequestSeconds});
      return format_response("200 OK", api_.handle(request.body()), "application/json");
    }
    return format_response("404 Not Found", "No such page.\n");
  }

  std::string page_;
  PageApi api_;
  boost::asio::io_context io_;
  Tcp::acceptor acceptor_{io_};
  std::uint16_t port_ = 0;
  std::deque<std::weak_ptr<Connection>> connections_;  // oldest first
};

}  // namespace

void serve_page(std::optional<std::uint16_t> port,
                const std::function<void(const std::string&)>& on_ready) {
  PageServer server(port);
  on_ready(server.url());
  server.run();
}

}  // namespace slotlab::cli
