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
#include <iterator>

#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/os/descriptors.h"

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

}  // namespace

ChildProcess::ChildProcess(std::vector<std::string> args, int output,
                           const SleepInterceptor* interceptor) {
  std::vector<char*> argv;
  for (std::string& arg : args) argv.push_back(arg.data());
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

void ChildProcess::pause() const {
  if (!exit_status_) ::kill(pid_, SIGSTOP);
}

void ChildProcess::resume() const {
  if (!exit_status_) ::kill(pid_, SIGCONT);
}

void ChildProcess::reap(int flags) {
  int status = 0;
  const pid_t result = waitpid(pid_, &status, flags);
  if (result == pid_) {
    exit_status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  } else if (result < 0 && errno != EINTR) {
    exit_status_ = 255;  // the kernel discards the status if SIGCHLD is ignored
  }
}

bool ChildProcess::has_exited() {
  if (!exit_status_) reap(WNOHANG);
  return exit_status_.has_value();
}

int ChildProcess::wait() {
  while (!exit_status_) reap(0);
  return *exit_status_;
}

int ChildProcess::open_exit_descriptor() const {
  const auto descriptor = static_cast<int>(syscall(SYS_pidfd_open, pid_, 0));
  if (descriptor < 0) throw InputError(fmt::format("pidfd_open: {}", std::strerror(errno)));
  return descriptor;
}

std::optional<std::uint64_t> ChildProcess::read_runnable_cpu_ticks() const {
  std::ifstream file(fmt::format("/proc/{}/stat", pid_));
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  // The format is "17 (name) R 1 ...", with an arbitrary name. Fields 14 and 15 are utime and
  // stime.
  const std::size_t name = text.rfind(')');
  if (name == std::string::npos) return std::nullopt;
  const auto fields = split_whitespace(std::string_view(text).substr(name + 1));
  if (fields.size() < 13 || fields[0] != "R") return std::nullopt;
  return read_number<std::uint64_t>(fields[11]).value_or(0) +
         read_number<std::uint64_t>(fields[12]).value_or(0);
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

std::string capture_output(const std::vector<std::string>& args) {
  const Pipe ends = open_pipe();
  const ChildProcess child(args, ends.writer);
  close(ends.writer);
  std::string text;
  char chunk[4096];
  for (ssize_t n = 0; text.size() < 65536 && (n = read(ends.reader, chunk, sizeof chunk)) > 0;) {
    text.append(chunk, static_cast<std::size_t>(n));
  }
  close(ends.reader);
  return text;
}

}  // namespace slotlab::os
