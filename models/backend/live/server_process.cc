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
#include "sim/os/sleep_interceptor.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::live {
namespace {

constexpr const char* kOwnConnection = "(slotlab)";

// Runs between fork and exec, so it may make only async-signal-safe calls.
[[noreturn]] void become(char* const* words, int output, const Sleeps* sleeps) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setsid();  // only slotlab receives Ctrl-C; it then stops its children
  const int nothing = open("/dev/null", O_RDWR);
  dup2(nothing, STDIN_FILENO);
  dup2(output < 0 ? nothing : output, STDOUT_FILENO);
  dup2(STDOUT_FILENO, STDERR_FILENO);
  if (sleeps != nullptr) sleeps->share();
  close_range(STDERR_FILENO + 1, ~0U, 0);  // the child must not inherit listening sockets
  execvp(words[0], words);
  _exit(127);
}

}  // namespace

pid_t spawn(std::vector<std::string> words, int output, const Sleeps* sleeps) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  const pid_t pid = fork();
  if (pid == 0) become(pointers.data(), output, sleeps);
  if (pid < 0) throw InputError(fmt::format("{}: {}", words[0], std::strerror(errno)));
  return pid;
}

void allow_many_files() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

std::optional<std::uint64_t> busy_ticks(pid_t process) {
  std::ifstream file(fmt::format("/proc/{}/stat", process));
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  // The format is "17 (name) R 1 ...", with an arbitrary name. Fields 14 and 15 are utime and
  // stime.
  const std::size_t name = text.rfind(')');
  if (name == std::string::npos) return std::nullopt;
  const auto fields = split_words(std::string_view(text).substr(name + 1));
  if (fields.size() < 13 || fields[0] != "R") return std::nullopt;
  return read_number<std::uint64_t>(fields[11]).value_or(0) +
         read_number<std::uint64_t>(fields[12]).value_or(0);
}

namespace {

std::string output_of(const std::vector<std::string>& words) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) throw InputError(std::strerror(errno));
  const pid_t pid = spawn(words, ends[1]);
  close(ends[1]);
  std::string text;
  char chunk[4096];
  for (ssize_t n = 0; text.size() < 65536 && (n = read(ends[0], chunk, sizeof chunk)) > 0;) {
    text.append(chunk, static_cast<std::size_t>(n));
  }
  close(ends[0]);
  ::kill(-pid, SIGKILL);  // it may still be writing
  waitpid(pid, nullptr, 0);
  return text;
}

bool is_free(int port) {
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

ServerVersion version_of(const std::string& binary) {
  const std::string text = output_of({binary, "--version"});
  // "Redis server v=7.0.15 sha=..."; the patch number may have a suffix such as "-rc1".
  const auto words = split_words(text);
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (!same_word(words[i - 1], "server") || !words[i].starts_with("v=")) continue;
    const auto parts =
        split(words[i].substr(0, words[i].find_first_not_of("0123456789.", 2)).substr(2), '.');
    if (parts.size() < 3) continue;
    const auto major = read_digits<int>(parts[0]), minor = read_digits<int>(parts[1]),
               patch = read_digits<int>(parts[2]);
    if (!major || !minor || !patch) continue;
    const std::string name = lower(words[i - 2]);
    return {.text = fmt::format("{} {}.{}.{}", quoted(Words{name}), *major, *minor, *patch),
            .valkey = name == "valkey",
            .major = *major,
            .minor = *minor};
  }
  throw InputError(
      fmt::format("{}: not a Redis or Valkey server (--version printed {})", binary,
                  quoted(Words{text.substr(0, std::min<std::size_t>(60, text.find('\n')))})));
}

std::vector<std::uint16_t> free_ports(std::size_t count) {
  // Allocate below the kernel's ephemeral port range. The first port depends on the process ID to
  // reduce collisions between processes; the shared counter separates the clusters of one process.
  constexpr int kPorts = 4000;
  static std::mutex one_at_a_time;
  static int next = 0;
  const std::lock_guard lock(one_at_a_time);
  const int first = 18000 + static_cast<int>(getpid() % 40) * 100;
  std::vector<std::uint16_t> ports;
  for (int looked = 0; looked < kPorts && ports.size() < count; ++looked) {
    const int port = first + next++ % kPorts;
    if (is_free(port) && is_free(port + 10000)) ports.push_back(static_cast<std::uint16_t>(port));
  }
  if (ports.size() < count) throw InputError("not enough free loopback ports");
  return ports;
}

Server::Server(std::string binary, std::filesystem::path folder, std::uint16_t port)
    : binary_(std::move(binary)), folder_(std::move(folder)), port_(port) {}

Server::~Server() { kill(); }

bool Server::has_ended() {
  if (waitpid(pid_, nullptr, WNOHANG) != pid_) return false;
  pid_ = 0;
  return true;
}

void Server::start() {
  pid_ = spawn({binary_, (folder_ / "server.conf").string()}, -1);
  paused_ = false;
  const Milliseconds end = real_now() + 15000;
  while (true) {
    try {
      if (ask({"PING"}) == protocol::Reply::status("PONG")) return;
    } catch (const ConnectionError&) {
      connections_.clear();
    }
    if (has_ended()) throw InputError(fmt::format("{} exited during startup", binary_));
    if (real_now() > end) {
      throw InputError(fmt::format("{} did not reply to PING within 15 s", binary_));
    }
    sleep_for_real(20);
  }
}

void Server::kill() {
  connections_.clear();
  if (pid_ <= 0) return;
  ::kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
  pid_ = 0;
  paused_ = false;
}

void Server::pause() {
  ::kill(pid_, SIGSTOP);
  paused_ = true;
}

void Server::resume() {
  ::kill(pid_, SIGCONT);
  paused_ = false;
}

protocol::Reply Server::call(const std::string& connection, const std::vector<std::string>& words) {
  std::unique_ptr<Connection>& open = connections_[connection];
  if (open == nullptr) open = std::make_unique<Connection>("127.0.0.1", port_, 15000);
  try {
    return open->call(words);
  } catch (const ConnectionError&) {
    connections_.erase(connection);
    throw;
  }
}

protocol::Reply Server::ask(const std::vector<std::string>& words) {
  return call(kOwnConnection, words);
}

}  // namespace slotlab::live
