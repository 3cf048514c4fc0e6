// Runs a real program, such as redis-cli, in the event loop of a SocketFrontend. The time for which
// it waits must also pass in the cluster, so it is reported to the callbacks in ProgramOptions.
// The program is in one of three states:
//   sleeping  It has called sleep(). The call is intercepted, reported and ended at once, so that
//             `sleep 5` takes no real time.
//   waiting   No thread is runnable, as during a timer of Go or Java. These check the real clock,
//             so the wait cannot be shortened. The real time that passes is reported, until the
//             program sends input or sleeps. Waking up without doing either does not end it.
//   busy      Otherwise. Nothing is reported.
// If another thread sends, computes or sleeps during a sleep, the sleep may be a timeout for that
// thread, and must not end early. From then on, all sleeps take real time.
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

  // Runs the event loop until the program has ended. `interrupt`, if set, acts as a timeout.
  // ERRORS: throws InputError if the program cannot be executed.
  ProgramResult run(const std::atomic<bool>* interrupt);
  // Call before handling input from the program. Ends its current wait, if any.
  void end_wait();
  void kill();

 private:
  struct PendingSleep {
    os::SleepInterceptor::Sleep call;
    bool is_earlier_input_handled = false;  // any further input is then from another thread
    std::optional<sim::Duration> initial_cpu_time = {};  // its growth reveals a computing thread
  };

  void intercept_sleeps();
  bool handle_input_in_sleep();  // returns false if that has ended the sleep or the program
  void complete_sleep();
  void stop_skipping_sleeps();
  // These three return the time that counts towards the timeout. They leave out the time in which
  // the program or Slotlab is starved of CPU, so that a loaded machine causes no timeout.
  sim::Duration try_skip_sleep();
  sim::Duration await_event();
  sim::Duration sample_activity(sim::Duration waited);
  void report_real_wait();
  ProgramResult finish();

  boost::asio::io_context& io_;
  const ProgramOptions& options_;
  std::function<void()> flush_;
  os::SleepInterceptor interceptor_;
  ProgramOutput output_;
  os::ChildProcess process_;
  boost::asio::posix::stream_descriptor exit_event_, sleep_event_;
  std::optional<PendingSleep> sleep_;  // intercepted and not yet completed
  bool skips_sleeps_ = true;
  bool exited_ = false, killed_ = false;
  bool is_waiting_ = false;       // the program is in a wait that takes real time
  unsigned idle_samples_ = 0;     // consecutive samples without a runnable thread
  std::uint64_t wait_start_us_;   // real time of the last input, or of the last reported wait
  std::uint64_t sampled_us_ = 0;  // real time of the last sample
  sim::Duration cpu_time_ = {};   // at the last sample
  sim::Duration busy_time_ = {};  // CPU time used since the program last sent data or waited
};

}  // namespace slotlab::serve
