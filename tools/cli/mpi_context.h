// MPI set-up. All ranks run the same command line and share the search; only rank 0 writes output.
#pragma once

#include "sim/parallel/communicator.h"

namespace slotlab::cli {

// Initializes MPI if the process was launched as one of several ranks, and finalizes it on
// destruction. Must outlive all searches.
class MpiContext {
 public:
  // ERRORS: throws InputError if there are several ranks but the build has no MPI support.
  MpiContext();
  ~MpiContext();
  MpiContext(const MpiContext&) = delete;
  MpiContext& operator=(const MpiContext&) = delete;
};

// Returns the communicator of all ranks, or null in a single-process run.
sim::Communicator* mpi_communicator();
// Returns true on rank 0 and in a single-process run.
bool is_root_rank();

}  // namespace slotlab::cli
