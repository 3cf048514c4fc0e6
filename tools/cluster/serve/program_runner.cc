// A loaded machine must not cause a timeout. So the timeout does not follow the wall clock: each
// step of run() counts its own duration, but at most what it would take on an idle machine. That is
// real time for an idle program, CPU time for a busy one, and at most 4 ms for a skipped sleep.
#include "tools/cluster/serve/program_runner.h"

#include <algorithm>
#include <utility>

#include "sim/base/input_error.h"

namespace slotlab::serve {
namespace {

constexpr auto kReadable = boost::asio::posix::stream_descriptor::wait_read;
constexpr sim::Duration kSampleInterval = sim::milliseconds(4);  // between reads of thread states
constexpr sim::Duration kSampleIntervalInWait = sim::milliseconds(25);
constexpr sim::Duration kMaxCpuPerSample = kSampleIntervalInWait;    // the longer interval
constexpr sim::Duration kMaxCpuDuringSleep = sim::milliseconds(50);  // more counts as computing
constexpr sim::Duration kMaxSkipTime = sim::milliseconds(4);  // to skip a sleep on an idle machine
constexpr unsigned kIdleSamples = 2;  // one sample can miss threads that wake each other

sim::Duration measure_since(std::uint64_t start_us) {
  return sim::microseconds(os::monotonic_us() - start_us);
}

}  // namespace

ProgramRunner::ProgramRunner(boost::asio::io_context& io, const ProgramOptions& options,
                             std::function<void()> flush)
    : io_(io),
      options_(options),
      flush_(std::move(flush)),
      process_(options.args, output_.descriptor(), &interceptor_),
      exit_event_(io, process_.open_exit_descriptor()) {
  exit_event_.async_wait(kReadable, [this](auto error) {
    if (!error) exited_ = true;
  });
  if (const int listener = interceptor_.receive_listener(); listener >= 0) {
    sleep_event_.assign(dup(listener));  // readable while a sleep is pending
    intercept_sleeps();
  }
}

void ProgramRunner::kill() {
  killed_ = true;
  process_.kill();
}

// Stores each sleep of the program in `sleep_`, where run() finds it and calls try_skip_sleep().
void ProgramRunner::intercept_sleeps() {
  sleep_event_.async_wait(kReadable, [this](auto error) {
    if (error || killed_ || interceptor_.has_child_exited()) return;
    if (const auto sleep = interceptor_.next()) {
      if (sleep_) stop_skipping_sleeps();  // two threads sleep at once
      if (skips_sleeps_) {
        sleep_ = PendingSleep{*sleep};
      } else {
        interceptor_.release(*sleep);  // it takes real time
      }
    }
    intercept_sleeps();
  });
}

// Lets the pending sleep and all later ones take real time.
void ProgramRunner::stop_skipping_sleeps() {
  skips_sleeps_ = false;
  interceptor_.release(std::exchange(sleep_, std::nullopt)->call);
}

// A sleeping thread sends nothing, so new input during a sleep shows that another thread is active.
void ProgramRunner::on_input() {
  if (sleep_ && sleep_->is_input_drained) stop_skipping_sleeps();
  restart_wait_detection();
}

// Completes the pending sleep at once, but only when no other thread or process of the program is
// runnable. A shell, for example, may not yet have begun to wait for its `sleep` child. Each use of
// `io_` runs handlers, which release the sleep if they see another thread send input or sleep.
void ProgramRunner::try_skip_sleep() {
  const std::uint64_t start = os::monotonic_us();
  io_.poll();                  // Handles the input that was sent before the sleep.
  if (!is_sleeping()) return;  // A handler has released the sleep or ended the program.
  sleep_->is_input_drained = true;
  const os::ChildProcess::Activity activity = process_.read_activity();
  if (!sleep_->initial_cpu_time) sleep_->initial_cpu_time = activity.cpu_time;
  if (activity.cpu_time > *sleep_->initial_cpu_time + kMaxCpuDuringSleep) {
    stop_skipping_sleeps();  // another thread computes
  } else if (activity.is_runnable) {
    io_.run_one_for(boost::asio::chrono::milliseconds(1));
    return;  // run() tries again. No time is counted, because that thread may be starved of CPU.
  } else {
    io_.poll();  // If another thread sent input just before it blocked, on_input() notices it.
    if (is_sleeping()) complete_sleep();
  }
  count_towards_timeout(std::min(measure_since(start), kMaxSkipTime));
}

void ProgramRunner::complete_sleep() {
  const os::SleepInterceptor::Sleep sleep = std::exchange(sleep_, std::nullopt)->call;
  restart_wait_detection();  // reports a wait that preceded the sleep
  options_.on_sleep(sleep.time);
  flush_();
  interceptor_.complete(sleep);  // the program's call returns now
}

void ProgramRunner::report_wait() {
  const sim::Duration waited = measure_since(unreported_since_us_);
  unreported_since_us_ += waited.us;
  options_.on_real_wait(waited);
}

// Reports the rest of the current wait, if there is one, and starts to look for the next.
void ProgramRunner::restart_wait_detection() {
  if (std::exchange(is_in_wait_, false) && !killed_) report_wait();
  idle_samples_ = 0;
  busy_time_ = {};
  unreported_since_us_ = sample_timer_start_us_ = os::monotonic_us();
}

// Handles the next event, or samples the program's threads if the sample timer expires first.
void ProgramRunner::handle_event_or_sample() {
  const std::uint64_t start = os::monotonic_us();
  const sim::Duration interval = is_in_wait_ ? kSampleIntervalInWait : kSampleInterval;
  const std::uint64_t due = sample_timer_start_us_ + interval.us;
  const sim::Duration remaining = sim::microseconds(due > start ? due - start : 0);
  const bool had_event = io_.run_one_for(boost::asio::chrono::microseconds(remaining.us)) > 0;
  if (had_event) return count_towards_timeout(std::min(measure_since(start), remaining));
  sample_threads(remaining);
  if (is_in_wait_ && !killed_) {
    report_wait();
    flush_();
  }
  sample_timer_start_us_ = os::monotonic_us();
}

// Detects a wait. An idle program uses up its timeout in real time, and a busy one in CPU time.
void ProgramRunner::sample_threads(sim::Duration time_without_events) {
  const os::ChildProcess::Activity activity = process_.read_activity();
  const sim::Duration previous = std::exchange(cpu_time_, activity.cpu_time);
  // A blocked program is not idle if it has just sent a command. Handle that command, if any.
  const bool had_late_event = !activity.is_runnable && io_.poll_one() > 0;
  if (activity.is_runnable || had_late_event) {
    idle_samples_ = 0;
    // Input restarts the sample timer, so the previous sample may be old. The time before the last
    // interval has already been counted, event by event.
    const sim::Duration growth{cpu_time_ > previous ? cpu_time_.us - previous.us : 0};
    const sim::Duration used = std::min(growth, kMaxCpuPerSample);
    busy_time_ = busy_time_ + used;
    count_towards_timeout(used);
  } else {
    if (++idle_samples_ >= kIdleSamples) is_in_wait_ = true;
    if (is_in_wait_) busy_time_ = {};
    count_towards_timeout(time_without_events);
  }
}

ProgramResult ProgramRunner::run(const std::atomic<bool>* interrupt) {
  io_.restart();
  while (!exited_ && !killed_ && timeout_used_ < options_.timeout) {
    if (interrupt != nullptr && *interrupt) break;
    const std::uint64_t progress_before = options_.count_progress();
    if (sleep_) {
      try_skip_sleep();
    } else {
      handle_event_or_sample();
    }
    if (options_.count_progress() != progress_before) timeout_used_ = {};
  }
  return finish();
}

ProgramResult ProgramRunner::finish() {
  using Outcome = ProgramResult::Outcome;
  ProgramResult result{.outcome = exited_ ? Outcome::exited : Outcome::timed_out};
  if (killed_) result.outcome = Outcome::killed;
  kill();  // also ends its background processes
  result.busy_time = busy_time_;
  result.status = process_.wait();
  result.output = output_.finish();
  exit_event_.close();
  sleep_event_.close();
  while (io_.poll() > 0) {  // process its last commands and disconnects
  }
  if (result.status == os::ChildProcess::kExecFailed && result.output.empty()) {
    throw InputError(options_.args.front() +
                     ": cannot be started; check that it exists and is executable");
  }
  return result;
}

}  // namespace slotlab::serve
