// Runs a real program, such as redis-cli, in the event loop of a SocketFrontend. The time for which
// the program pauses must also pass in the cluster, so it is reported to the callbacks in
// ProgramOptions. There are two kinds of pause:
// - A sleep is a call of sleep(). It is intercepted, reported and ended at once, so that `sleep 5`
//   takes no real time. But if another thread is active meanwhile, the sleep may be a timeout for
//   that thread, and must not end early. From then on, no sleep is skipped.
// - A wait is any other pause, such as a timer of Go or Java, and takes real time. It begins when
//   periodic samples find all threads blocked, and lasts until the program sends input or sleeps.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <functional>
#include <optional>

#include "sim/os/child_process.h"
#include "tools/servers/serve/program_output.h"
#include "tools/servers/serve/socket_frontend.h"

namespace slotlab::serve {

// Detects one wait from samples of the program's threads, and measures it in real time.
class WaitDetector {
 public:
  sim::Duration time_to_next_sample() const;
  void restart_sample_timer() { timer_start_us_ = os::monotonic_us(); }
  void record_sample(bool is_idle);
  bool is_waiting() const { return is_waiting_; }
  sim::Duration take_elapsed_time();  // since the construction or the previous call

 private:
  bool was_idle_ = false;  // in the previous sample
  bool is_waiting_ = false;
  std::uint64_t taken_until_us_ = os::monotonic_us();
  std::uint64_t timer_start_us_ = taken_until_us_;
};

class ProgramRunner {
 public:
  // Starts the program. `flush` sends the replies that became available while it waited.
  // ERRORS: throws InputError if no process can be created.
  ProgramRunner(boost::asio::io_context& io, const ProgramOptions& options,
                std::function<void()> flush);

  // Runs the event loop until the program has ended. Kills it if it makes no progress for
  // ProgramOptions::timeout, or if `*interrupt` becomes true.
  // ERRORS: throws InputError if the program cannot be executed.
  ProgramResult run(const std::atomic<bool>* interrupt);
  void on_input();  // The event handlers call this before they process input from the program.
  void kill();

 private:
  struct Usage {  // totals since the program started
    std::uint64_t inputs = 0;
    sim::Duration cpu_time = {};
  };
  enum class OtherThreads : std::uint8_t { blocked, runnable, active };  // while one thread sleeps

  bool has_ended() const { return exited_ || killed_; }
  void end_wait();
  void intercept_sleeps();
  OtherThreads observe_other_threads();
  // These return the time that counts towards the timeout.
  sim::Duration handle_sleep();
  sim::Duration sample_threads(sim::Duration time_without_events);
  sim::Duration handle_event_or_sample();
  ProgramResult finish();

  boost::asio::io_context& io_;
  const ProgramOptions& options_;
  std::function<void()> flush_;
  os::SleepInterceptor interceptor_;
  ProgramOutput output_{io_};
  os::ChildProcess process_;
  boost::asio::posix::stream_descriptor exit_event_, sleep_event_{io_};
  bool exited_ = false, killed_ = false;
  std::uint64_t input_count_ = 0;

  bool skips_sleeps_ = true;
  std::vector<os::SleepInterceptor::Sleep> sleeps_;  // intercepted and not yet answered
  std::optional<Usage> usage_at_sleep_;              // when the first of them was first examined

  WaitDetector wait_;
  sim::Duration cpu_time_ = {};   // of the program, at the last sample
  sim::Duration busy_time_ = {};  // CPU time since its last input or pause; reveals an endless loop
};

}  // namespace slotlab::serve
