// TCP sockets over IPv4. The coordinator's Network carries their segments.
#include <algorithm>

#include "sim/process/guest/guest.h"

namespace slotlab::sim::process::guest {
namespace {

using State = File::State;

void submit(Request::Type type, const File& socket) {
  kernel().submit({type, kernel().ref(socket).offset});
}

long store_address(std::uint32_t ip, std::uint16_t port, void* out, socklen_t* size) {
  if (out == nullptr) return 0;
  const sockaddr_in address{AF_INET, htons(port), {htonl(ip)}, {}};
  std::memcpy(out, &address, std::min<std::size_t>(*size, sizeof address));
  *size = sizeof address;
  return 0;
}

}  // namespace

// The simulated machine has no other address family. libc probes for some.
long sys_socket(int family, int type) {
  if (family != AF_INET) return -EAFNOSUPPORT;
  if ((type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return -EPROTONOSUPPORT;
  return install(open_file(File::Kind::socket, type));
}

long sys_bind(File& socket, const sockaddr_in* address) {
  socket.local_port = address->sin_port == 0 ? kernel().allocate_port() : ntohs(address->sin_port);
  return 0;
}

long sys_listen(File& socket) {
  if (socket.kind != File::Kind::socket) return -ENOTSOCK;
  if (socket.state > State::listening) return -EINVAL;
  socket.state = State::listening;
  submit(Request::Type::listen, socket);
  return 0;
}

long sys_connect(File& socket, const sockaddr_in* address) {
  if (socket.kind != File::Kind::socket) return -ENOTSOCK;
  if (socket.error != 0) return -socket.error;
  if (socket.state == State::connecting) return -EALREADY;
  if (socket.state != State::unconnected) return -EISCONN;
  socket.state = State::connecting;
  socket.remote_ip = ntohl(address->sin_addr.s_addr);
  socket.remote_port = ntohs(address->sin_port);
  if (socket.local_port == 0) socket.local_port = kernel().allocate_port();
  submit(Request::Type::connect, socket);
  return await_ready(socket, POLLOUT, socket.send_timeout) ? -socket.error : -EINPROGRESS;
}

long sys_accept4(File& listener, void* address, socklen_t* size, int flags) {
  if (listener.state != State::listening) return -EINVAL;
  if (!await_ready(listener, POLLIN, listener.receive_timeout)) return -EAGAIN;
  Ref<File> accepted;
  kernel().consume(listener.input, &accepted, sizeof accepted);
  File& socket = kernel()[accepted];
  socket.nonblocking = (flags & SOCK_NONBLOCK) != 0;
  store_address(socket.remote_ip, socket.remote_port, address, size);
  return install(socket);
}

long sys_getsockname(File& socket, void* address, socklen_t* size) {
  return store_address(machine().ip, socket.local_port, address, size);
}

long sys_getpeername(File& socket, void* address, socklen_t* size) {
  if (socket.state != State::connected) return -ENOTCONN;
  return store_address(socket.remote_ip, socket.remote_port, address, size);
}

long sys_getsockopt(File& socket, int level, int name, int* value, socklen_t* size) {
  if (level != SOL_SOCKET || name != SO_ERROR) return -ENOPROTOOPT;
  *value = socket.error;
  *size = sizeof *value;
  return 0;
}

// Options other than timeouts, such as TCP_NODELAY and keepalives, have no effect.
long sys_setsockopt(File& socket, int level, int name, const timeval* value) {
  if (level != SOL_SOCKET || (name != SO_RCVTIMEO && name != SO_SNDTIMEO)) return 0;
  std::int64_t& timeout = name == SO_RCVTIMEO ? socket.receive_timeout : socket.send_timeout;
  timeout = to_microseconds({value->tv_sec, value->tv_usec * 1000});
  return 0;
}

long sys_shutdown(File& socket, int direction) {
  if (socket.kind != File::Kind::socket) return -ENOTSOCK;
  if (socket.state != State::connected) return -ENOTCONN;
  if (direction != SHUT_WR) socket.end_of_input = true;
  if (direction != SHUT_RD && !socket.end_of_output) {
    socket.end_of_output = true;
    submit(Request::Type::shutdown, socket);
  }
  kernel().notify(socket);
  return 0;
}

long sys_recvfrom(File& socket, char* out, std::size_t size, int flags) {
  if (flags != 0) terminate(GuestOutcome::escaped, SYS_recvfrom);
  return sys_read(socket, out, size);
}

long sys_sendto(File& socket, void* bytes, std::size_t size, int flags) {
  if ((flags & ~(MSG_NOSIGNAL | MSG_MORE)) != 0) terminate(GuestOutcome::escaped, SYS_sendto);
  return sys_write(socket, bytes, size);
}

}  // namespace slotlab::sim::process::guest
