// Implements sim::Communicator with MPI. A single-process run never initializes MPI.
#include "tools/cli/mpi_context.h"

#include <cstdlib>
#include <memory>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/parallel/flat_vector.h"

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

std::unique_ptr<sim::Communicator> world_communicator;

// Reads the process count that Open MPI, MPICH or Slurm sets in the environment.
bool is_parallel_launch() {
  for (const char* const name : {"OMPI_COMM_WORLD_SIZE", "PMI_SIZE", "SLURM_STEP_NUM_TASKS"}) {
    const char* const size = std::getenv(name);
    if (size != nullptr && std::atoi(size) > 1) return true;
  }
  return false;
}

#ifdef SLOTLAB_MPI
class MpiCommunicator final : public sim::Communicator {
 public:
  MpiCommunicator() : Communicator(query_world(MPI_Comm_rank), query_world(MPI_Comm_size)) {}
  ~MpiCommunicator() override { MPI_Finalize(); }

 private:
  static unsigned query_world(int (*query)(MPI_Comm, int*)) {
    int value = 0;
    query(MPI_COMM_WORLD, &value);
    return static_cast<unsigned>(value);
  }
  // Sends to[r] to each rank r, and returns what each rank has sent here. The ranks first exchange
  // the sizes, so that all messages fit into one buffer. A rank's own data is not copied.
  std::vector<std::string_view> transfer(std::vector<sim::SendBuffer>& to) override {
    outgoing_.swap(to);  // Keeps this rank's own data alive; the caller gets the old buffers.
    to.resize(size());
    std::vector<std::uint64_t> send_sizes, receive_sizes(size());
    for (const sim::SendBuffer& buffer : outgoing_) send_sizes.push_back(buffer.size());
    MPI_Alltoall(send_sizes.data(), 1, MPI_UINT64_T, receive_sizes.data(), 1, MPI_UINT64_T,
                 MPI_COMM_WORLD);
    incoming_.clear();
    const auto total =
        std::accumulate(receive_sizes.begin(), receive_sizes.end(), std::uint64_t{0});
    incoming_.prepare(total - receive_sizes[rank()]);  // Like reserve().
    std::vector<std::string_view> received;
    std::vector<MPI_Request> requests;
    for (unsigned r = 0; r < size(); ++r) {
      if (r == rank()) {
        received.emplace_back(outgoing_[r].begin(), outgoing_[r].size());
        continue;
      }
      received.emplace_back(incoming_.end(), receive_sizes[r]);
      if (receive_sizes[r] != 0) {
        MPI_Irecv(incoming_.end(), to_mpi_count(receive_sizes[r]), MPI_BYTE, static_cast<int>(r), 0,
                  MPI_COMM_WORLD, &requests.emplace_back());
      }
      incoming_.commit(receive_sizes[r]);  // Advances end().
    }
    for (unsigned r = 0; r < size(); ++r) {
      if (r == rank() || send_sizes[r] == 0) continue;
      MPI_Isend(outgoing_[r].begin(), to_mpi_count(send_sizes[r]), MPI_BYTE, static_cast<int>(r), 0,
                MPI_COMM_WORLD, &requests.emplace_back());
    }
    MPI_Waitall(static_cast<int>(requests.size()), requests.data(), MPI_STATUSES_IGNORE);
    return received;
  }
  static int to_mpi_count(std::uint64_t bytes) {
    SIM_ASSERT(bytes <= INT_MAX, "message exceeds the MPI size limit");
    return static_cast<int>(bytes);
  }

  std::vector<sim::SendBuffer> outgoing_;  // The results of transfer() point into these buffers.
  sim::SendBuffer incoming_;
};
#endif

}  // namespace

MpiContext::MpiContext() {
  if (!is_parallel_launch()) return;
#ifdef SLOTLAB_MPI
  MPI_Init(nullptr, nullptr);
  world_communicator = std::make_unique<MpiCommunicator>();
  setenv("NO_COLOR", "1", 1);  // mpirun provides a pty even if its own output is redirected.
  if (is_root_rank()) return;
  // The other ranks would print the same report again.
  const int dev_null = open("/dev/null", O_WRONLY);
  dup2(dev_null, STDOUT_FILENO);
  dup2(dev_null, STDERR_FILENO);
#else
  throw InputError(
      "launched with multiple ranks, but this program was built without MPI; "
      "rebuild with -DSLOTLAB_MPI=ON");
#endif
}

MpiContext::~MpiContext() { world_communicator.reset(); }

sim::Communicator* mpi_communicator() { return world_communicator.get(); }

bool is_root_rank() { return world_communicator == nullptr || world_communicator->rank() == 0; }

}  // namespace slotlab::cli
