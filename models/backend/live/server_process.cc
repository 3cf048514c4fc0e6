#include "models/backend/live/server_process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <iterator>
#include <mutex>

#include <fmt/format.h>

#include "models/protocol/resp.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/os/sleep_interceptor.h"

namespace slotlab::live {
namespace {

constexpr const char* kQueryConnection = "(slotlab)";

// Runs between fork and exec, so it may make only async-signal-safe calls.
[[noreturn]] void exec_child(char* const* args, int output, const SleepInterceptor* interceptor) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setsid();  // only slotlab receives Ctrl-C; it then stops its children
  const int dev_null = open("/dev/null", O_RDWR);
  dup2(dev_null, STDIN_FILENO);
  dup2(output < 0 ? dev_null : output, STDOUT_FILENO);
  dup2(STDOUT_FILENO, STDERR_FILENO);
  if (interceptor != nullptr) interceptor->install();
  close_range(STDERR_FILENO + 1, ~0U, 0);  // the child must not inherit listening sockets
  execvp(args[0], args);
  _exit(127);
}

}  // namespace

pid_t spawn(std::vector<std::string> args, int output, const SleepInterceptor* interceptor) {
  std::vector<char*> argv;
  for (std::string& arg : args) argv.push_back(arg.data());
  argv.push_back(nullptr);
  const pid_t pid = fork();
  if (pid == 0) exec_child(argv.data(), output, interceptor);
  if (pid < 0) throw InputError(fmt::format("{}: {}", args[0], std::strerror(errno)));
  return pid;
}

void raise_open_file_limit() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

std::optional<std::uint64_t> read_runnable_cpu_ticks(pid_t process) {
  std::ifstream file(fmt::format("/proc/{}/stat", process));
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

namespace {

std::string capture_output(const std::vector<std::string>& args) {
  int fds[2];
  if (pipe2(fds, O_CLOEXEC) != 0) throw InputError(std::strerror(errno));
  const pid_t pid = spawn(args, fds[1]);
  close(fds[1]);
  std::string text;
  char chunk[4096];
  for (ssize_t n = 0; text.size() < 65536 && (n = read(fds[0], chunk, sizeof chunk)) > 0;) {
    text.append(chunk, static_cast<std::size_t>(n));
  }
  close(fds[0]);
  ::kill(-pid, SIGKILL);  // it may still be writing
  waitpid(pid, nullptr, 0);
  return text;
}

bool is_port_free(int port) {
  const int probe = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const auto* generic = std::bit_cast<const sockaddr*>(&address);
  const bool free = bind(probe, generic, sizeof address) == 0;
  close(probe);
  return free;
}

}  // namespace

ServerVersion query_version(const std::string& binary) {
  const std::string text = capture_output({binary, "--version"});
  // "Redis server v=7.0.15 sha=..."; the patch number may have a suffix such as "-rc1".
  const auto tokens = split_whitespace(text);
  for (std::size_t i = 2; i < tokens.size(); ++i) {
    if (!equals_ignore_case(tokens[i - 1], "server") || !tokens[i].starts_with("v=")) continue;
    const auto parts =
        split(tokens[i].substr(0, tokens[i].find_first_not_of("0123456789.", 2)).substr(2), '.');
    if (parts.size() < 3) continue;
    const auto major = read_digits<int>(parts[0]), minor = read_digits<int>(parts[1]),
               patch = read_digits<int>(parts[2]);
    if (!major || !minor || !patch) continue;
    const std::string name = to_lower(tokens[i - 2]);
    return {.text = fmt::format("{} {}.{}.{}", format_quoted(Args{name}), *major, *minor, *patch),
            .valkey = name == "valkey",
            .major = *major,
            .minor = *minor};
  }
  throw InputError(
      fmt::format("{}: not a Redis or Valkey server (--version printed {})", binary,
                  format_quoted(Args{text.substr(0, std::min<std::size_t>(60, text.find('\n')))})));
}

std::vector<std::uint16_t> find_free_ports(std::size_t count) {
  // Allocate below the kernel's ephemeral port range. The first port depends on the process ID to
  // reduce collisions between processes; the shared counter separates the clusters of one process.
  constexpr int kPorts = 4000;
  static std::mutex mutex;
  static int next = 0;
  const std::lock_guard lock(mutex);
  const int first = 18000 + static_cast<int>(getpid() % 40) * 100;
  std::vector<std::uint16_t> ports;
  for (int probed = 0; probed < kPorts && ports.size() < count; ++probed) {
    const int port = first + next++ % kPorts;
    if (is_port_free(port) && is_port_free(port + 10000))
      ports.push_back(static_cast<std::uint16_t>(port));
  }
  if (ports.size() < count) throw InputError("not enough free loopback ports");
  return ports;
}

ServerProcess::ServerProcess(std::string binary, std::filesystem::path directory,
                             std::uint16_t port)
    : binary_(std::move(binary)), directory_(std::move(directory)), port_(port) {}

ServerProcess::~ServerProcess() { kill(); }

bool ServerProcess::has_exited() {
  if (waitpid(pid_, nullptr, WNOHANG) != pid_) return false;
  pid_ = 0;
  return true;
}

void ServerProcess::start() {
  pid_ = spawn({binary_, (directory_ / "server.conf").string()}, -1);
  paused_ = false;
  const Milliseconds deadline = monotonic_ms() + 15000;
  while (true) {
    try {
      if (query({"PING"}) == protocol::Reply::status("PONG")) return;
    } catch (const ConnectionError&) {
      connections_.clear();
    }
    if (has_exited()) throw InputError(fmt::format("{} exited during startup", binary_));
    if (monotonic_ms() > deadline) {
      throw InputError(fmt::format("{} did not reply to PING within 15 s", binary_));
    }
    sleep_ms(20);
  }
}

void ServerProcess::kill() {
  connections_.clear();
  if (pid_ <= 0) return;
  ::kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
  pid_ = 0;
  paused_ = false;
}

void ServerProcess::pause() {
  ::kill(pid_, SIGSTOP);
  paused_ = true;
}

void ServerProcess::resume() {
  ::kill(pid_, SIGCONT);
  paused_ = false;
}

protocol::Reply ServerProcess::call(const std::string& connection,
                                    const std::vector<std::string>& args) {
  std::unique_ptr<Connection>& cached = connections_[connection];
  if (cached == nullptr) cached = std::make_unique<Connection>("127.0.0.1", port_, 15000);
  try {
    return cached->call(args);
  } catch (const ConnectionError&) {
    connections_.erase(connection);
    throw;
  }
}

protocol::Reply ServerProcess::query(const std::vector<std::string>& args) {
  return call(kQueryConnection, args);
}

}  // namespace slotlab::live
