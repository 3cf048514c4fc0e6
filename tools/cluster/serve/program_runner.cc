#include "tools/cluster/serve/program_runner.h"

#include <algorithm>
#include <utility>

#include "sim/base/input_error.h"

namespace slotlab::serve {
namespace {

constexpr auto kReadable = boost::asio::posix::stream_descriptor::wait_read;
constexpr sim::Duration kSampleInterval = sim::milliseconds(4);  // between reads of thread states
constexpr sim::Duration kWaitingSampleInterval = sim::milliseconds(25);  // while `is_waiting_`
constexpr sim::Duration kMaxCpuDuringSleep = sim::milliseconds(50);      // more counts as computing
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
      output_(io),
      process_(options.args, output_.descriptor(), &interceptor_),
      exit_event_(io, process_.open_exit_descriptor()),
      sleep_event_(io),
      wait_start_us_(os::monotonic_us()) {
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

bool ProgramRunner::handle_input_in_sleep() {
  io_.poll();  // its handlers may call end_wait(), stop_skipping_sleeps() or kill()
  return sleep_ && !killed_ && !exited_;
}

// Completes the pending sleep at once, but only when no other thread or process of the program is
// runnable. A shell, for example, may not yet have begun to wait for its `sleep` child.
sim::Duration ProgramRunner::try_skip_sleep() {
  const std::uint64_t start = os::monotonic_us();
  if (!handle_input_in_sleep()) return {};
  sleep_->is_earlier_input_handled = true;
  const os::ChildProcess::Activity activity = process_.read_activity();
  if (!sleep_->initial_cpu_time) sleep_->initial_cpu_time = activity.cpu_time;
  if (activity.cpu_time > *sleep_->initial_cpu_time + kMaxCpuDuringSleep) {
    stop_skipping_sleeps();  // another thread computes
  } else if (activity.is_runnable) {
    io_.run_one_for(boost::asio::chrono::milliseconds(1));  // run() then tries again
    return {};                           // the runnable thread may be starved of CPU
  } else if (handle_input_in_sleep()) {  // a thread may have sent some just before it blocked
    complete_sleep();
  }
  return std::min(measure_since(start), kSampleInterval);
}

void ProgramRunner::complete_sleep() {
  const os::SleepInterceptor::Sleep sleep = std::exchange(sleep_, std::nullopt)->call;
  end_wait();  // reports a real wait that preceded the sleep
  options_.on_sleep(sleep.time);
  flush_();
  interceptor_.complete(sleep);  // the program's call returns now
}

void ProgramRunner::report_real_wait() {
  const sim::Duration waited = measure_since(wait_start_us_);
  wait_start_us_ += waited.us;
  options_.on_real_wait(waited);
}

void ProgramRunner::end_wait() {
  if (sleep_ && sleep_->is_earlier_input_handled) stop_skipping_sleeps();  // another thread sends
  if (std::exchange(is_waiting_, false) && !killed_) report_real_wait();
  idle_samples_ = 0;
  busy_time_ = {};
  wait_start_us_ = os::monotonic_us();
}

// Handles the next event, or samples the program's threads if none arrives in time.
sim::Duration ProgramRunner::await_event() {
  const std::uint64_t start = os::monotonic_us();
  const sim::Duration interval = is_waiting_ ? kWaitingSampleInterval : kSampleInterval;
  // A command postpones the next sample. Printed text does not: a program may log while it waits.
  const std::uint64_t due = std::max(wait_start_us_, sampled_us_) + interval.us;
  const sim::Duration remaining = sim::microseconds(due > start ? due - start : 0);
  const bool had_event = io_.run_one_for(boost::asio::chrono::microseconds(remaining.us)) > 0;
  return had_event ? std::min(measure_since(start), remaining) : sample_activity(remaining);
}

// Updates `is_waiting_`. Returns `waited` if the program is idle, or else the CPU time it used.
sim::Duration ProgramRunner::sample_activity(sim::Duration waited) {
  const os::ChildProcess::Activity activity = process_.read_activity();
  const sim::Duration previous = std::exchange(cpu_time_, activity.cpu_time);
  // A program that has just sent a command waits for Slotlab, not for a timer.
  const bool is_idle = !activity.is_runnable && io_.poll_one() == 0;
  idle_samples_ = is_idle ? idle_samples_ + 1 : 0;
  if (idle_samples_ >= kIdleSamples) is_waiting_ = true;
  if (is_waiting_ && !killed_) {
    report_real_wait();
    flush_();
  }
  sampled_us_ = os::monotonic_us();
  if (is_waiting_ && is_idle) busy_time_ = {};
  if (is_idle) return waited;
  // Commands may have postponed this sample, and their time has been counted, so cap the growth.
  const sim::Duration growth{cpu_time_ > previous ? cpu_time_.us - previous.us : 0};
  const sim::Duration used = std::min(growth, kWaitingSampleInterval);
  busy_time_ = busy_time_ + used;
  return used;
}

ProgramResult ProgramRunner::run(const std::atomic<bool>* interrupt) {
  io_.restart();
  sim::Duration elapsed;
  std::uint64_t progress = options_.count_progress();
  while (!exited_ && !killed_ && elapsed < options_.timeout) {
    if (interrupt != nullptr && *interrupt) break;
    elapsed = elapsed + (sleep_ ? try_skip_sleep() : await_event());
    const std::uint64_t new_progress = options_.count_progress();
    if (new_progress != progress) elapsed = {};  // progress restarts the timeout
    progress = new_progress;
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
