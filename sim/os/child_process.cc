#include "sim/os/child_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::os {
namespace {

// Runs between fork and exec, so it may make only async-signal-safe calls.
[[noreturn]] void exec_child(char* const* args, int output, const SleepInterceptor* interceptor) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setsid();  // only slotlab receives Ctrl-C; it then stops its children
  const int dev_null = open("/dev/null", O_RDWR);
  dup2(dev_null, STDIN_FILENO);
  dup2(output < 0 ? dev_null : output, STDOUT_FILENO);
  dup2(STDOUT_FILENO, STDERR_FILENO);
  if (interceptor != nullptr) interceptor->install();
  syscall(SYS_close_range, STDERR_FILENO + 1, ~0U,
          0);  // the child must not inherit listening sockets
  execvp(args[0], args);
  _exit(ChildProcess::kExecFailed);
}

// Returns "" if the thread has ended in the meantime.
std::string read_proc_line(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

void add_thread_activity(const std::filesystem::path& thread, ChildProcess::Activity& activity) {
  // The format is "17 (name) R 1 ...", with an arbitrary name. Fields 14 and 15 are utime and
  // stime. SOURCE: proc(5).
  const std::string text = read_proc_line(thread / "stat");
  const auto fields = split_whitespace(std::string_view(text).substr(text.rfind(')') + 1));
  if (fields.size() < 13) return;
  if (fields[0] == "R" || fields[0] == "D") activity.is_runnable = true;
  const std::uint64_t ticks = read_number<std::uint64_t>(fields[11]).value_or(0) +
                              read_number<std::uint64_t>(fields[12]).value_or(0);
  activity.cpu_time.us += ticks * 1'000'000 / static_cast<std::uint64_t>(sysconf(_SC_CLK_TCK));
}

void add_process_activity(std::string_view pid, ChildProcess::Activity& activity) {
  std::error_code error;
  std::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", pid), error);
  for (; !error && thread != std::filesystem::directory_iterator(); thread.increment(error)) {
    // Children come first, so that a child that exits has woken its parent by the time it is read.
    const std::string children = read_proc_line(thread->path() / "children");
    for (const auto child : split_whitespace(children)) add_process_activity(child, activity);
    add_thread_activity(thread->path(), activity);
  }
}

}  // namespace

ChildProcess::ChildProcess(std::vector<std::string> args, int output,
                           const SleepInterceptor* interceptor) {
  std::vector<char*> argv = map_to_vector(args, std::ranges::data);
  argv.push_back(nullptr);
  pid_ = fork();
  if (pid_ == 0) exec_child(argv.data(), output, interceptor);
  if (pid_ < 0) throw InputError(fmt::format("{}: {}", args[0], std::strerror(errno)));
}

ChildProcess::~ChildProcess() {
  kill();
  wait();
}

void ChildProcess::kill() const {
  if (exit_status_) return;
  // The group does not exist until the child has called setsid().
  if (::kill(-pid_, SIGKILL) != 0) ::kill(pid_, SIGKILL);
}

int ChildProcess::wait() {
  while (!exit_status_) {
    int status = 0;
    const pid_t result = waitpid(pid_, &status, 0);
    if (result == pid_) {
      exit_status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    } else if (result < 0 && errno != EINTR) {
      exit_status_ = 255;  // the kernel discards the status if SIGCHLD is ignored
    }
  }
  return *exit_status_;
}

int ChildProcess::open_exit_descriptor() const {
  const auto descriptor = static_cast<int>(syscall(SYS_pidfd_open, pid_, 0));
  if (descriptor < 0) throw InputError(fmt::format("pidfd_open: {}", std::strerror(errno)));
  return descriptor;
}

ChildProcess::Activity ChildProcess::read_activity() const {
  Activity activity;
  add_process_activity(std::to_string(pid_), activity);
  return activity;
}

std::string find_executable(const std::string& program) {
  if (program.find('/') != std::string::npos) return std::filesystem::absolute(program).string();
  const char* const directories = std::getenv("PATH");
  for (const auto directory : split(directories == nullptr ? "/usr/bin" : directories, ':')) {
    const std::filesystem::path path = std::filesystem::path(directory) / program;
    if (access(path.c_str(), X_OK) == 0 && !is_directory(path)) return absolute(path).string();
  }
  throw InputError(quote_input(program) + " is not in PATH; specify a path that contains '/'");
}

}  // namespace slotlab::os
