#include "sim/os/descriptors.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>

#include "sim/base/input_error.h"

namespace slotlab::os {

Pipe open_pipe() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) throw InputError(std::string("pipe: ") + std::strerror(errno));
  return {.reader = ends[0], .writer = ends[1]};
}

bool is_pipe_or_socket(int descriptor) {
  struct stat info{};
  fstat(descriptor, &info);
  return S_ISFIFO(info.st_mode) || S_ISSOCK(info.st_mode);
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

void stop_listening(int descriptor) { shutdown(descriptor, SHUT_RD); }

void raise_open_file_limit() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace slotlab::os
