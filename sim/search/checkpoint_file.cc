// For crash safety, a checkpoint is written, then synced, and only then renamed.
#include "sim/search/checkpoint_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <vector>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/atomic_file.h"

namespace slotlab::sim {

namespace {

constexpr std::string_view kMagic = "slotlab-checkpoint/3\n";
constexpr std::size_t kIoBufferBytes = std::size_t{64} << 10;

struct Digest {
  XXH3_state_t state;
  Digest() { XXH3_128bits_reset(&state); }
  void add(const void* data, std::size_t size) { XXH3_128bits_update(&state, data, size); }
  XXH128_canonical_t value() const {
    XXH128_canonical_t bytes;
    XXH128_canonicalFromHash(&bytes, XXH3_128bits_digest(&state));
    return bytes;
  }
};

[[noreturn]] void fail_with_errno(const std::string& path, const char* operation) {
  throw InputError(
      fmt::format("{}: cannot {} the checkpoint: {}", path, operation, std::strerror(errno)));
}

}  // namespace

struct CheckpointWriter::State {
  std::string path;
  std::string temp_path;
  std::FILE* file = nullptr;
  Digest digest;
  std::vector<char> buffer = std::vector<char>(kIoBufferBytes);
};

CheckpointWriter::CheckpointWriter(const std::string& path) : state_(std::make_unique<State>()) {
  state_->path = path;
  state_->temp_path = path + ".part";
  state_->file = create_new_file(state_->temp_path);
  if (state_->file == nullptr) fail_with_errno(state_->temp_path, "write");
  std::setvbuf(state_->file, state_->buffer.data(), _IOFBF, state_->buffer.size());
  write_bytes(kMagic.data(), kMagic.size());
}

CheckpointWriter::~CheckpointWriter() {
  if (state_->file == nullptr) return;
  std::fclose(state_->file);
  std::remove(state_->temp_path.c_str());
}

void CheckpointWriter::write_bytes(const void* data, std::size_t size) {
  if (size == 0) return;  // `data` may be null
  state_->digest.add(data, size);
  if (std::fwrite(data, 1, size, state_->file) != size) fail_with_errno(state_->temp_path, "write");
}

void CheckpointWriter::commit() {
  const XXH128_canonical_t digest = state_->digest.value();
  write_bytes(&digest, sizeof(digest));
  if (std::fflush(state_->file) != 0 || fsync(fileno(state_->file)) != 0) {
    fail_with_errno(state_->temp_path, "write");
  }
  std::fclose(state_->file);
  state_->file = nullptr;
  if (std::rename(state_->temp_path.c_str(), state_->path.c_str()) != 0) {
    const int error = errno;
    std::remove(state_->temp_path.c_str());
    errno = error;
    fail_with_errno(state_->path, "write");
  }
  // Sync the directory to make the rename durable.
  const std::size_t slash = state_->path.rfind('/');
  const std::string directory =
      slash == std::string::npos ? "." : state_->path.substr(0, slash + 1);
  const int handle = open(directory.c_str(), O_RDONLY | O_DIRECTORY);
  if (handle >= 0) {
    fsync(handle);
    close(handle);
  }
}

bool Checkpointer::save(const std::function<void(CheckpointWriter&)>& write) {
  try {
    CheckpointWriter out(options_.checkpoint.file);
    write(out);
    out.commit();
    warned_ = false;
  } catch (const InputError& error) {
    if (options_.warn && !warned_) options_.warn(error.message());
    warned_ = true;
  }
  saved_at_ = options_.budget.stopwatch.seconds();
  return !warned_;
}

struct CheckpointReader::State {
  std::string path;
  std::FILE* file = nullptr;
  std::uint64_t size = 0;       // bytes before the digest
  std::uint64_t remaining = 0;  // unread bytes before the digest
  ~State() {
    if (file != nullptr) std::fclose(file);
  }
};

CheckpointReader::CheckpointReader(const std::string& path) : state_(std::make_unique<State>()) {
  state_->path = path;
  state_->file = std::fopen(path.c_str(), "rb");
  if (state_->file == nullptr) fail_with_errno(path, "read");
  std::vector<char> buffer(kIoBufferBytes);
  std::string magic(kMagic.size(), '\0');
  if (std::fread(magic.data(), 1, magic.size(), state_->file) != magic.size() || magic != kMagic) {
    throw InputError(fmt::format("{}: not a checkpoint: it does not begin with '{}'", path,
                                 kMagic.substr(0, kMagic.size() - 1)));
  }
  if (std::fseek(state_->file, 0, SEEK_END) != 0) fail_with_errno(path, "read");
  const long size = std::ftell(state_->file);
  if (size < static_cast<long>(kMagic.size() + sizeof(XXH128_canonical_t))) {
    reject("it is corrupt or truncated");
  }
  state_->size = static_cast<std::uint64_t>(size) - sizeof(XXH128_canonical_t);
  state_->remaining = state_->size;
  std::rewind(state_->file);
  Digest digest;
  for (std::uint64_t remaining = state_->remaining; remaining != 0;) {
    const std::size_t chunk =
        remaining < kIoBufferBytes ? static_cast<std::size_t>(remaining) : kIoBufferBytes;
    if (std::fread(buffer.data(), 1, chunk, state_->file) != chunk) fail_with_errno(path, "read");
    digest.add(buffer.data(), chunk);
    remaining -= chunk;
  }
  XXH128_canonical_t stored;
  if (std::fread(&stored, sizeof(stored), 1, state_->file) != 1) fail_with_errno(path, "read");
  const XXH128_canonical_t computed = digest.value();
  if (std::memcmp(&stored, &computed, sizeof(stored)) != 0) {
    reject("it is corrupt or truncated: checksum mismatch");
  }
  std::rewind(state_->file);
  read_bytes(magic.data(), magic.size());
}

CheckpointReader::~CheckpointReader() = default;

void CheckpointReader::read_bytes(void* data, std::size_t size) {
  if (size == 0) return;  // `data` may be null
  if (size > state_->remaining || std::fread(data, 1, size, state_->file) != size) {
    reject("unexpected end of file");
  }
  state_->remaining -= size;
}

void CheckpointReader::skip_to_end() { state_->remaining = 0; }
std::uint64_t CheckpointReader::offset() const { return state_->size - state_->remaining; }
std::uint64_t CheckpointReader::remaining() const { return state_->remaining; }

void CheckpointWriter::copy(const CheckpointReader& from, std::uint64_t size) {
  const int file = fileno(from.state_->file);
  std::vector<char> buffer(kIoBufferBytes);
  for (std::uint64_t at = kMagic.size(); at < size;) {
    const std::size_t chunk = std::min<std::uint64_t>(size - at, kIoBufferBytes);
    if (pread(file, buffer.data(), chunk, static_cast<off_t>(at)) != static_cast<ssize_t>(chunk)) {
      fail_with_errno(from.state_->path, "read");
    }
    write_bytes(buffer.data(), chunk);
    at += chunk;
  }
}

std::string CheckpointReader::read_string() {
  std::string s(read_count(1), '\0');
  read_bytes(s.data(), s.size());
  return s;
}

std::uint64_t CheckpointReader::read_count(std::size_t element_bytes) {
  const std::uint64_t n = read_number();
  if (n > state_->remaining / element_bytes) reject("unexpected end of file");
  return n;
}

std::uint64_t CheckpointReader::read_number_below(std::uint64_t limit) {
  const std::uint64_t n = read_number();
  if (n >= limit) reject(fmt::format("value {} is out of range; expected less than {}", n, limit));
  return n;
}

void CheckpointReader::reject(const std::string& reason) const {
  throw InputError(fmt::format("{}: cannot resume from this checkpoint: {}", state_->path, reason));
}

}  // namespace slotlab::sim
