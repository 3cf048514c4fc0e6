// The processes that mpirun has started together. They run the same words; those of a higher rank
// than 0 help to search, and keep quiet.
#pragma once

#include "sim/search/ranks.h"

namespace slotlab::cli {

// Lives as long as the program. Joins the others if there are any.
class Together {
 public:
  // ERRORS: throws InputError if there are others but the program was built without MPI.
  Together();
  ~Together();
  Together(const Together&) = delete;
  Together& operator=(const Together&) = delete;
};

// Those who search with this process; null: it is alone.
sim::Ranks* together();
// Whether this process tells what was found.
bool tells();

}  // namespace slotlab::cli
