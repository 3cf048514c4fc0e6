// Decides which jobs a check runs. docs/internals/search.md lists them in the same order.
#pragma once

#include "tools/check/question/evidence.h"

namespace slotlab {

// Returns the job that follows `results`, or nullopt if the check has ended. It depends on nothing
// else, so all MPI ranks choose the same.
// REQUIRES: `question` is a result of prepare_question(), and `results` are those of the jobs that
// this function has chosen for it so far.
std::optional<SearchJob> choose_next_job(const Question& question, JobResults results);

}  // namespace slotlab
