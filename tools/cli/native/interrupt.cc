// The flag is global because a signal handler takes no context argument.
#include "tools/cli/interrupt.h"

#include <poll.h>
#include <unistd.h>
#include <csignal>
#include <cstdio>

namespace slotlab::cli {
namespace {

std::atomic<bool> was_interrupted{false}, was_terminated{false};
static_assert(std::atomic<bool>::is_always_lock_free, "the flag must be async-signal-safe");

void handle_interrupt(int signal) {
  if (signal == SIGTERM) was_terminated = true;
  if (was_interrupted.exchange(true) && signal == SIGINT) {
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }
}

}  // namespace

Interrupt::Interrupt() {
  struct sigaction action{};
  action.sa_handler = handle_interrupt;
  sigemptyset(&action.sa_mask);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

Interrupt::~Interrupt() {
  std::signal(SIGINT, SIG_DFL);
  std::signal(SIGTERM, SIG_DFL);
}

const std::atomic<bool>& Interrupt::flag() { return was_interrupted; }

bool Interrupt::resume() {
  was_interrupted = false;
  return !was_terminated;
}

int read_byte_unless_interrupted() {
  constexpr int kPollMs = 200;  // Polls instead of blocking, to notice Ctrl-C.
  while (!Interrupt::flag()) {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (poll(&input, 1, kPollMs) <= 0 || Interrupt::flag()) continue;
    unsigned char byte = 0;
    return read(STDIN_FILENO, &byte, 1) == 1 ? byte : EOF;
  }
  return EOF;
}

std::string read_line_unless_interrupted() {
  constexpr std::size_t kMaxLength = 100;
  std::string line;
  while (line.size() < kMaxLength) {
    const int byte = read_byte_unless_interrupted();
    if (Interrupt::flag()) break;
    if (byte == EOF || byte == '\n') return line;
    if (byte != '\r') line += static_cast<char>(byte);
  }
  return "";
}

}  // namespace slotlab::cli
