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

namespace slotlab::sim {

namespace {

constexpr std::string_view kMagic = "slotlab-checkpoint/3\n";
constexpr std::size_t kBuffer = std::size_t{64} << 10;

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

[[noreturn]] void fail_with_errno(const std::string& path, const char* what) {
  throw InputError(
      fmt::format("{}: cannot {} the checkpoint: {}", path, what, std::strerror(errno)));
}

}  // namespace

struct CheckpointWriter::State {
  std::string path;
  std::string beside;
  std::FILE* file = nullptr;
  Digest digest;
  std::vector<char> buffer = std::vector<char>(kBuffer);
};

CheckpointWriter::CheckpointWriter(const std::string& path) : state_(std::make_unique<State>()) {
  state_->path = path;
  state_->beside = path + ".part";
  state_->file = std::fopen(state_->beside.c_str(), "wb");
  if (state_->file == nullptr) fail_with_errno(state_->beside, "write");
  std::setvbuf(state_->file, state_->buffer.data(), _IOFBF, state_->buffer.size());
  bytes(kMagic.data(), kMagic.size());
}

CheckpointWriter::~CheckpointWriter() {
  if (state_->file == nullptr) return;
  std::fclose(state_->file);
  std::remove(state_->beside.c_str());
}

void CheckpointWriter::bytes(const void* data, std::size_t size) {
  if (size == 0) return;  // `data` may be null
  state_->digest.add(data, size);
  if (std::fwrite(data, 1, size, state_->file) != size) fail_with_errno(state_->beside, "write");
}

void CheckpointWriter::commit() {
  const XXH128_canonical_t digest = state_->digest.value();
  bytes(&digest, sizeof(digest));
  if (std::fflush(state_->file) != 0 || fsync(fileno(state_->file)) != 0) {
    fail_with_errno(state_->beside, "write");
  }
  std::fclose(state_->file);
  state_->file = nullptr;
  if (std::rename(state_->beside.c_str(), state_->path.c_str()) != 0) {
    fail_with_errno(state_->path, "write");
  }
  // Sync the directory to make the rename durable.
  const std::size_t slash = state_->path.rfind('/');
  const std::string folder = slash == std::string::npos ? "." : state_->path.substr(0, slash + 1);
  const int handle = open(folder.c_str(), O_RDONLY | O_DIRECTORY);
  if (handle >= 0) {
    fsync(handle);
    close(handle);
  }
}

bool Checkpoints::save(const std::function<void(CheckpointWriter&)>& write) {
  try {
    CheckpointWriter out(options_.checkpoint.file);
    write(out);
    out.commit();
    warned_ = false;
  } catch (const InputError& error) {
    if (options_.warn && !warned_) options_.warn(error.message());
    warned_ = true;
  }
  saved_at_ = options_.budget.watch.seconds();
  return !warned_;
}

struct CheckpointReader::State {
  std::string path;
  std::FILE* file = nullptr;
  std::uint64_t size = 0;  // bytes before the digest
  std::uint64_t left = 0;  // unread bytes before the digest
  ~State() {
    if (file != nullptr) std::fclose(file);
  }
};

CheckpointReader::CheckpointReader(const std::string& path) : state_(std::make_unique<State>()) {
  state_->path = path;
  state_->file = std::fopen(path.c_str(), "rb");
  if (state_->file == nullptr) fail_with_errno(path, "read");
  std::vector<char> buffer(kBuffer);
  std::string magic(kMagic.size(), '\0');
  if (std::fread(magic.data(), 1, magic.size(), state_->file) != magic.size() || magic != kMagic) {
    throw InputError(fmt::format("{}: not a checkpoint: it does not begin with '{}'", path,
                                 kMagic.substr(0, kMagic.size() - 1)));
  }
  if (std::fseek(state_->file, 0, SEEK_END) != 0) fail_with_errno(path, "read");
  const long size = std::ftell(state_->file);
  if (size < static_cast<long>(kMagic.size() + sizeof(XXH128_canonical_t))) {
    refuse("it is corrupt or truncated");
  }
  state_->size = static_cast<std::uint64_t>(size) - sizeof(XXH128_canonical_t);
  state_->left = state_->size;
  std::rewind(state_->file);
  Digest digest;
  for (std::uint64_t left = state_->left; left != 0;) {
    const std::size_t part = left < kBuffer ? static_cast<std::size_t>(left) : kBuffer;
    if (std::fread(buffer.data(), 1, part, state_->file) != part) fail_with_errno(path, "read");
    digest.add(buffer.data(), part);
    left -= part;
  }
  XXH128_canonical_t stored;
  if (std::fread(&stored, sizeof(stored), 1, state_->file) != 1) fail_with_errno(path, "read");
  const XXH128_canonical_t found = digest.value();
  if (std::memcmp(&stored, &found, sizeof(stored)) != 0) {
    refuse("it is corrupt or truncated: checksum mismatch");
  }
  std::rewind(state_->file);
  bytes(magic.data(), magic.size());
}

CheckpointReader::~CheckpointReader() = default;

void CheckpointReader::bytes(void* data, std::size_t size) {
  if (size == 0) return;  // `data` may be null
  if (size > state_->left || std::fread(data, 1, size, state_->file) != size) {
    refuse("unexpected end of file");
  }
  state_->left -= size;
}

void CheckpointReader::skip() { state_->left = 0; }
std::uint64_t CheckpointReader::place() const { return state_->size - state_->left; }
std::uint64_t CheckpointReader::left() const { return state_->left; }

void CheckpointWriter::copy(const CheckpointReader& from, std::uint64_t size) {
  const int file = fileno(from.state_->file);
  std::vector<char> buffer(kBuffer);
  for (std::uint64_t at = kMagic.size(); at < size;) {
    const std::size_t part = std::min<std::uint64_t>(size - at, kBuffer);
    if (pread(file, buffer.data(), part, static_cast<off_t>(at)) != static_cast<ssize_t>(part)) {
      fail_with_errno(from.state_->path, "read");
    }
    bytes(buffer.data(), part);
    at += part;
  }
}

std::string CheckpointReader::text() {
  std::string s(count(1), '\0');
  bytes(s.data(), s.size());
  return s;
}

std::uint64_t CheckpointReader::count(std::size_t bytes_each) {
  const std::uint64_t n = number();
  if (n > state_->left / bytes_each) refuse("unexpected end of file");
  return n;
}

std::uint64_t CheckpointReader::number_below(std::uint64_t limit) {
  const std::uint64_t n = number();
  if (n >= limit) refuse(fmt::format("value {} is out of range; expected less than {}", n, limit));
  return n;
}

void CheckpointReader::refuse(const std::string& reason) const {
  throw InputError(fmt::format("{}: cannot resume from this checkpoint: {}", state_->path, reason));
}

}  // namespace slotlab::sim
