// A non-blocking TCP socket with an output buffer.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <span>
#include <utility>

namespace slotlab::serve {

class BufferedSocket {
 public:
  using Socket = boost::asio::ip::tcp::socket;

  explicit BufferedSocket(Socket socket) : socket_(std::move(socket)) {
    boost::system::error_code ignored;
    socket_.non_blocking(true, ignored);
    socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  }

  bool is_open() const { return socket_.is_open(); }
  std::size_t unsent_bytes() const { return output_.size() - sent_bytes_; }
  void append(std::string_view bytes) { output_ += bytes; }

  // Sends as much of the output as the socket accepts. Returns false if the connection has failed.
  bool send() {
    if (unsent_bytes() == 0 || awaits_write_) return true;
    boost::system::error_code error;
    sent_bytes_ += socket_.write_some(boost::asio::buffer(output_) + sent_bytes_, error);
    if (sent_bytes_ >= unsent_bytes()) output_.erase(0, std::exchange(sent_bytes_, 0));
    if (output_.empty() && output_.capacity() > kMaxIdleCapacity) output_.shrink_to_fit();
    return !error || error == boost::asio::error::would_block;
  }

  // Returns the bytes that have arrived, in `buffer`, or nullopt if the connection has ended.
  std::optional<std::string_view> receive(std::span<char> buffer) {
    boost::system::error_code error;
    const auto size = socket_.read_some(boost::asio::buffer(buffer.data(), buffer.size()), error);
    if (error && error != boost::asio::error::would_block) return std::nullopt;
    return std::string_view(buffer.data(), size);
  }

  // These call `handler` once, when the socket is ready, and do nothing if a handler already waits.
  // REQUIRES: `handler` keeps this object alive.
  void when_readable(auto handler) { wait(Socket::wait_read, awaits_read_, std::move(handler)); }
  void when_writable(auto handler) { wait(Socket::wait_write, awaits_write_, std::move(handler)); }

  void close(bool abruptly) {  // If `abruptly`, the other side sees a connection reset.
    boost::system::error_code ignored;
    if (abruptly) socket_.set_option(Socket::linger(true, 0), ignored);
    socket_.close(ignored);
  }

 private:
  static constexpr std::size_t kMaxIdleCapacity = std::size_t{1} << 20;

  void wait(Socket::wait_type type, bool& is_waiting, auto handler) {
    if (std::exchange(is_waiting, true)) return;
    socket_.async_wait(type, [&is_waiting, handler](boost::system::error_code error) {
      is_waiting = false;
      if (!error) handler();
    });
  }

  Socket socket_;
  std::string output_;
  std::size_t sent_bytes_ = 0;  // at the start of `output_`
  bool awaits_read_ = false, awaits_write_ = false;
};

}  // namespace slotlab::serve
