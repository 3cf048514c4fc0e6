// A single-process run never initializes MPI, so it behaves like a build without MPI.
#include "cli/mpi_context.h"

#include <fmt/format.h>

#include <cstdlib>
#include <memory>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/search/flat_vector.h"

#ifdef SLOTLAB_MPI
#define OMPI_SKIP_MPICXX 1
#define MPICH_SKIP_MPICXX 1
#include <fcntl.h>
#include <mpi.h>
#include <unistd.h>

#include <climits>
#include <cstdint>
#include <numeric>
#endif

namespace slotlab::cli {
namespace {

std::unique_ptr<sim::Ranks> others;

// Reads the process count that Open MPI, MPICH or Slurm sets in the environment.
bool is_one_of_several() {
  for (const char* const name : {"OMPI_COMM_WORLD_SIZE", "PMI_SIZE", "SLURM_STEP_NUM_TASKS"}) {
    const char* const size = std::getenv(name);
    if (size != nullptr && std::atoi(size) > 1) return true;
  }
  return false;
}

#ifdef SLOTLAB_MPI
class MpiRanks final : public sim::Ranks {
 public:
  MpiRanks() : Ranks(number(MPI_Comm_rank), number(MPI_Comm_size)) {}
  ~MpiRanks() override { MPI_Finalize(); }

 private:
  static unsigned number(int (*ask)(MPI_Comm, int*)) {
    int answer = 0;
    ask(MPI_COMM_WORLD, &answer);
    return static_cast<unsigned>(answer);
  }
  std::vector<std::string_view> carry(std::vector<sim::Letter>& to) override {
    said_.swap(to);
    to.resize(size());
    std::vector<std::uint64_t> sizes, theirs(size());
    for (const sim::Letter& letter : said_) sizes.push_back(letter.size());
    MPI_Alltoall(sizes.data(), 1, MPI_UINT64_T, theirs.data(), 1, MPI_UINT64_T, MPI_COMM_WORLD);
    heard_.clear();
    heard_.room(std::accumulate(theirs.begin(), theirs.end(), std::uint64_t{0}) - theirs[rank()]);
    std::vector<std::string_view> heard;
    std::vector<MPI_Request> requests;
    for (unsigned r = 0; r < size(); ++r) {
      if (r == rank()) {
        heard.emplace_back(said_[r].begin(), said_[r].size());
        continue;
      }
      heard.emplace_back(heard_.end(), theirs[r]);
      if (theirs[r] != 0) {
        MPI_Irecv(heard_.end(), count(theirs[r]), MPI_BYTE, static_cast<int>(r), 0, MPI_COMM_WORLD,
                  &requests.emplace_back());
      }
      heard_.grow_by(theirs[r]);
    }
    for (unsigned r = 0; r < size(); ++r) {
      if (r == rank() || sizes[r] == 0) continue;
      MPI_Isend(said_[r].begin(), count(sizes[r]), MPI_BYTE, static_cast<int>(r), 0, MPI_COMM_WORLD,
                &requests.emplace_back());
    }
    MPI_Waitall(static_cast<int>(requests.size()), requests.data(), MPI_STATUSES_IGNORE);
    return heard;
  }
  static int count(std::uint64_t bytes) {
    SIM_ASSERT(bytes <= INT_MAX, "message exceeds the MPI size limit");
    return static_cast<int>(bytes);
  }

  std::vector<sim::Letter> said_;
  sim::Letter heard_;
};
#endif

}  // namespace

Together::Together() {
  if (!is_one_of_several()) return;
#ifdef SLOTLAB_MPI
  MPI_Init(nullptr, nullptr);
  others = std::make_unique<MpiRanks>();
  setenv("NO_COLOR", "1", 1);  // mpirun provides a pty even if its own output is redirected.
  if (tells()) return;
  const int nowhere = open("/dev/null", O_WRONLY);
  dup2(nowhere, STDOUT_FILENO);
  dup2(nowhere, STDERR_FILENO);
#else
  throw InputError(
      "launched with multiple ranks, but this program was built without MPI; "
      "rebuild with -DSLOTLAB_MPI=ON");
#endif
}

Together::~Together() { others.reset(); }

sim::Ranks* together() { return others.get(); }

bool tells() { return others == nullptr || others->rank() == 0; }

}  // namespace slotlab::cli
