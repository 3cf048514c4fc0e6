// The entry point of the simulated kernel. Includes no libc header, so that interpose.cc can define
// libc's functions with a uniform signature.
#pragma once

namespace slotlab::sim::process::guest {

struct SystemCall {
  long number;
  long args[6];
  void* context = nullptr;  // the ucontext_t of a trapped call
};

// Returns the result or a negated errno value. Ends the run if the call is not supported.
long simulate(const SystemCall& call);

}  // namespace slotlab::sim::process::guest
