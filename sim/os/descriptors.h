// Helpers for file descriptors and sockets.
#pragma once

namespace slotlab::os {

struct Pipe {
  int reader = -1, writer = -1;
};
// Both ends are close-on-exec; the caller closes them. ERRORS: throws InputError.
Pipe open_pipe();

bool is_pipe_or_socket(int descriptor);

// Returns true if a TCP socket can currently be bound to this loopback port.
bool is_port_free(int port);

// Makes a listening socket refuse connections, but keeps its port bound. listen() undoes this.
void stop_listening(int descriptor);

// Raises this process's limit on open files to the hard limit.
void raise_open_file_limit();

}  // namespace slotlab::os
