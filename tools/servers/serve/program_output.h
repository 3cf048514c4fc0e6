// Captures the output of a program under test without blocking it and in bounded memory.
#pragma once

#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <string>

#include "sim/os/descriptors.h"

namespace slotlab::serve {

class ProgramOutput {
 public:
  // ERRORS: throws InputError if no pipe can be created.
  explicit ProgramOutput(boost::asio::io_context& io) : reader_(io), writer_(io) {
    const os::Pipe ends = os::open_pipe();
    reader_.assign(ends.reader);
    writer_.assign(ends.writer);
    reader_.non_blocking(true);
    wait();
  }

  // The descriptor that the program writes to.
  int descriptor() { return writer_.native_handle(); }

  // Closes the pipe. Returns the last 4,096 raw bytes, prefixed with "..." if there were more.
  std::string finish() {
    read();
    reader_.close();
    return tail_;
  }

 private:
  static constexpr std::size_t kTailBytes = 4096;

  void wait() {
    reader_.async_wait(boost::asio::posix::stream_descriptor::wait_read, [this](auto error) {
      if (error || !reader_.is_open()) return;
      read();
      wait();
    });
  }

  void read() {
    std::array<char, 65536> chunk;  // the capacity of a pipe
    const ssize_t size = ::read(reader_.native_handle(), chunk.data(), chunk.size());
    if (size <= 0) return;
    tail_.append(chunk.data(), static_cast<std::size_t>(size));
    if (tail_.size() > kTailBytes) tail_ = "..." + tail_.substr(tail_.size() - kTailBytes);
  }

  boost::asio::posix::stream_descriptor reader_, writer_;
  std::string tail_;
};

}  // namespace slotlab::serve
