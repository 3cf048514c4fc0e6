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
#include "tools/cluster/serve/program_output.h"
#include "tools/cluster/serve/socket_frontend.h"

namespace slotlab::serve {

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
  struct PendingSleep {
    os::SleepInterceptor::Sleep call;
    bool is_input_drained = false;  // all that the program sent before the sleep has been handled
    std::optional<sim::Duration> initial_cpu_time = {};  // its growth reveals a computing thread
  };

  void intercept_sleeps();
  void try_skip_sleep();
  bool is_sleeping() const { return sleep_ && !killed_ && !exited_; }
  void complete_sleep();
  void stop_skipping_sleeps();

  void handle_event_or_sample();
  void sample_threads(sim::Duration time_without_events);
  void report_wait();
  void restart_wait_detection();

  void count_towards_timeout(sim::Duration time) { timeout_used_ = timeout_used_ + time; }
  ProgramResult finish();

  boost::asio::io_context& io_;
  const ProgramOptions& options_;
  std::function<void()> flush_;
  os::SleepInterceptor interceptor_;
  ProgramOutput output_{io_};
  os::ChildProcess process_;
  boost::asio::posix::stream_descriptor exit_event_, sleep_event_{io_};
  std::optional<PendingSleep> sleep_;  // intercepted and not yet completed
  bool skips_sleeps_ = true;
  bool exited_ = false, killed_ = false;
  sim::Duration timeout_used_ = {};  // since the last progress

  bool is_in_wait_ = false;
  unsigned idle_samples_ = 0;  // consecutive samples in which all threads were blocked
  std::uint64_t unreported_since_us_ = os::monotonic_us();  // where the next reported wait starts
  std::uint64_t sample_timer_start_us_ = os::monotonic_us();
  sim::Duration cpu_time_ = {};   // of the program, at the last sample
  sim::Duration busy_time_ = {};  // CPU time since its last input or pause; reveals an endless loop
};

}  // namespace slotlab::serve
