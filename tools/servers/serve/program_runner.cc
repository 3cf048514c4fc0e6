// A loaded machine must not cause a timeout. So the timeout does not follow the wall clock: each
// step of run() counts its own duration, but at most what it would take on an idle machine. That is
// real time for an idle program, CPU time for a busy one, and at most 4 ms for a skipped sleep.
#include "tools/servers/serve/program_runner.h"

#include <algorithm>
#include <utility>

namespace slotlab::serve {
namespace {

constexpr auto kReadable = boost::asio::posix::stream_descriptor::wait_read;
constexpr sim::Duration kSampleInterval = sim::milliseconds(4);  // between reads of thread states
constexpr sim::Duration kSampleIntervalInWait = sim::milliseconds(25);
constexpr sim::Duration kMaxCpuPerSample = kSampleIntervalInWait;    // the longer interval
constexpr sim::Duration kMaxCpuDuringSleep = sim::milliseconds(50);  // more counts as computing
constexpr sim::Duration kMaxSkipTime = sim::milliseconds(4);  // to skip a sleep on an idle machine

sim::Duration measure_since(std::uint64_t start_us) {
  return sim::microseconds(os::monotonic_us() - start_us);
}

}  // namespace

sim::Duration WaitDetector::time_to_next_sample() const {
  const sim::Duration interval = is_waiting_ ? kSampleIntervalInWait : kSampleInterval;
  return {interval.us - std::min(measure_since(timer_start_us_), interval).us};
}

// It takes two idle samples in a row, because one can miss threads that wake each other.
void WaitDetector::record_sample(bool is_idle) {
  if (is_idle && was_idle_) is_waiting_ = true;
  was_idle_ = is_idle;
}

sim::Duration WaitDetector::take_elapsed_time() {
  const sim::Duration elapsed = measure_since(taken_until_us_);
  taken_until_us_ += elapsed.us;
  return elapsed;
}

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

// Reports the rest of the current wait, if there is one, and starts to look for the next.
void ProgramRunner::end_wait() {
  if (wait_.is_waiting() && !killed_) options_.on_real_wait(wait_.take_elapsed_time());
  wait_ = WaitDetector();
  busy_time_ = {};
}

void ProgramRunner::on_input() {
  ++input_count_;
  end_wait();
}

void ProgramRunner::intercept_sleeps() {
  sleep_event_.async_wait(kReadable, [this](auto error) {
    if (error || killed_ || interceptor_.has_child_exited()) return;
    const auto sleep = interceptor_.next();
    if (sleep && skips_sleeps_) sleeps_.push_back(*sleep);      // for handle_sleep()
    if (sleep && !skips_sleeps_) interceptor_.release(*sleep);  // it takes real time
    intercept_sleeps();
  });
}

// Another thread or process is active if it sleeps too, sends input or computes during the sleep.
ProgramRunner::OtherThreads ProgramRunner::observe_other_threads() {
  io_.poll();  // handles the input that was sent before the sleep
  const os::ChildProcess::Activity activity = process_.read_activity();
  if (!usage_at_sleep_) usage_at_sleep_ = Usage{input_count_, activity.cpu_time};
  if (!activity.is_runnable) io_.poll();  // a thread may have sent input just before it blocked
  const bool has_sent = input_count_ > usage_at_sleep_->inputs;
  const bool has_computed = activity.cpu_time > usage_at_sleep_->cpu_time + kMaxCpuDuringSleep;
  if (sleeps_.size() > 1 || has_sent || has_computed) return OtherThreads::active;
  return activity.is_runnable ? OtherThreads::runnable : OtherThreads::blocked;
}

sim::Duration ProgramRunner::handle_sleep() {
  const std::uint64_t start = os::monotonic_us();
  const OtherThreads others = observe_other_threads();
  if (has_ended()) return {};
  switch (others) {
    case OtherThreads::runnable:  // such as a shell that has yet to wait for its `sleep` child
      io_.run_one_for(boost::asio::chrono::milliseconds(1));
      return {};  // run() tries again. No time counts, because that thread may be starved of CPU.
    case OtherThreads::active:  // This sleep and all later ones take real time.
      skips_sleeps_ = false;
      for (const auto& sleep : sleeps_) interceptor_.release(sleep);
      break;
    case OtherThreads::blocked:  // The sleep passes in the cluster, and the call returns at once.
      end_wait();
      options_.on_sleep(sleeps_.front().time);
      flush_();
      interceptor_.complete(sleeps_.front());
  }
  sleeps_.clear();
  usage_at_sleep_.reset();
  return std::min(measure_since(start), kMaxSkipTime);
}

// An idle program uses up its timeout in real time, and a busy one in CPU time.
sim::Duration ProgramRunner::sample_threads(sim::Duration time_without_events) {
  const os::ChildProcess::Activity activity = process_.read_activity();
  const sim::Duration previous = std::exchange(cpu_time_, activity.cpu_time);
  // A blocked program is not idle if it has just sent a command, which poll_one() then handles.
  const bool is_idle = !activity.is_runnable && io_.poll_one() == 0;
  wait_.record_sample(is_idle);
  if (is_idle) {
    if (wait_.is_waiting()) busy_time_ = {};
    return time_without_events;
  }
  // Input restarts the sample timer, so the previous sample may be old. The time before the last
  // interval has already been counted, event by event.
  const sim::Duration growth{cpu_time_ > previous ? cpu_time_.us - previous.us : 0};
  const sim::Duration used = std::min(growth, kMaxCpuPerSample);
  busy_time_ = busy_time_ + used;
  return used;
}

// Handles the next event, or samples the program's threads if the sample timer expires first.
sim::Duration ProgramRunner::handle_event_or_sample() {
  const std::uint64_t start = os::monotonic_us();
  const sim::Duration limit = wait_.time_to_next_sample();
  const bool had_event = io_.run_one_for(boost::asio::chrono::microseconds(limit.us)) > 0;
  if (had_event) return std::min(measure_since(start), limit);
  const sim::Duration counted = sample_threads(/*time_without_events=*/limit);
  if (wait_.is_waiting() && !killed_) {
    options_.on_real_wait(wait_.take_elapsed_time());
    flush_();
  }
  wait_.restart_sample_timer();
  return counted;
}

ProgramResult ProgramRunner::run(const std::atomic<bool>* interrupt) {
  io_.restart();
  sim::Duration stalled;  // the time without progress
  while (!has_ended() && stalled < options_.timeout) {
    if (interrupt != nullptr && *interrupt) break;
    const std::uint64_t progress_before = options_.count_progress();
    stalled = stalled + (sleeps_.empty() ? handle_event_or_sample() : handle_sleep());
    if (options_.count_progress() != progress_before) stalled = {};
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
