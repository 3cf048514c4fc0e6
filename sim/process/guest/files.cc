// The simulated file system: a working directory per machine, and a few devices. Of the real file
// system, only shared libraries are visible, read-only. Hiding /proc and /sys also keeps programs
// from adapting to the hardware, for example by using the time stamp counter.
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "sim/process/guest/guest.h"

namespace slotlab::sim::process::guest {
namespace {

using Kind = File::Kind;
using std::string_view;

constexpr string_view kWorkingDirectory = "/data";

string_view get_parent(string_view path) {
  const std::size_t slash = path.rfind('/');
  return {path.data(), slash == string_view::npos ? 0 : slash};
}

string_view get_name(string_view path) {
  path.remove_prefix(path.rfind('/') + 1);  // npos + 1 is 0
  return path;
}

// Returns the path relative to the working directory, or nullopt if its parent does not exist.
std::optional<string_view> resolve(string_view path) {
  if (path == kWorkingDirectory || path == ".") return "";
  if (path == "/etc/hosts") return ".hosts";
  if (path.empty() || path.size() >= kMaxPathBytes) return std::nullopt;
  if (path.starts_with(kWorkingDirectory) && path[kWorkingDirectory.size()] == '/') {
    path.remove_prefix(kWorkingDirectory.size() + 1);
  }
  while (path.starts_with("./")) path.remove_prefix(2);
  if (path.starts_with('/')) return std::nullopt;
  while (path.ends_with('/')) path.remove_suffix(1);
  const Inode* const parent = kernel().find(machine(), get_parent(path));
  if (parent == nullptr || !parent->is_directory || get_name(path) == "..") return std::nullopt;
  return path;
}

Inode* find_inode(const char* path) {
  const auto resolved = resolve(path);
  return resolved ? kernel().find(machine(), *resolved) : nullptr;
}

// Appends one dirent64 for each entry of a directory.
void list_directory(string_view directory, Buffer& out) {
  for (Ref<DirectoryEntry> each = machine().entries; each; each = kernel()[each].next) {
    const DirectoryEntry& entry = kernel()[each];
    if (entry.path[0] == '\0' || get_parent(entry.path) != directory) continue;
    dirent64 record = {};
    record.d_ino = entry.inode.offset;
    record.d_reclen = sizeof record;
    record.d_type = kernel()[entry.inode].is_directory ? DT_DIR : DT_REG;
    std::ranges::copy(get_name(entry.path), record.d_name);
    kernel().append(out, &record, sizeof record);
  }
}

long open_outside(string_view path, int flags) {
  // A coverage build writes .gcda files when it exits. Its counters have been kept in another way.
  if (path == "/dev/null" || path.ends_with(".gcda")) return install(open_file(Kind::null, flags));
  if (path == "/dev/urandom" || path == "/dev/random")
    return install(open_file(Kind::random, flags));
  const bool is_library = path.ends_with(".so") || get_name(path).find(".so.") != string_view::npos;
  if (!is_library || !path.starts_with('/') || (flags & O_ACCMODE) != O_RDONLY) return -ENOENT;
  const long descriptor = call_native(SYS_open, path.data(), O_RDONLY | O_NONBLOCK);
  if (descriptor < 0) return descriptor;
  File& file = open_file(Kind::library, flags);
  file.native_descriptor = static_cast<int>(descriptor);
  return install(file);
}

long describe(const Inode* inode, struct stat* out) {
  *out = {};
  out->st_nlink = 1;
  out->st_blksize = 4096;
  out->st_mode = S_IFIFO | 0600;
  if (inode == nullptr) return 0;
  out->st_mode = inode->is_directory ? S_IFDIR | 0755 : S_IFREG | 0644;
  out->st_ino = kernel().ref(*inode).offset;
  out->st_size = static_cast<long>(inode->data.size());
  return 0;
}

long truncate_inode(Inode& inode, long size) {
  if (inode.is_directory || size < 0) return -EINVAL;
  kernel().truncate(inode, static_cast<std::size_t>(size));
  return 0;
}

void require_working_directory(int directory, const char* path) {
  if (directory != AT_FDCWD && path[0] != '/') {
    fail_simulation("paths relative to a directory descriptor are not simulated");
  }
}

}  // namespace

long sys_open(const char* path, int flags) {
  const auto resolved = resolve(path);
  if (!resolved) return open_outside(path, flags);
  if ((flags & O_DSYNC) != 0) fail_simulation("O_SYNC and O_DSYNC are not simulated");
  Inode* inode = kernel().find(machine(), *resolved);
  if (inode == nullptr && (flags & O_CREAT) == 0) return -ENOENT;
  if (inode != nullptr && (flags & O_EXCL) != 0) return -EEXIST;
  if (inode == nullptr) inode = &kernel().create_file(machine(), *resolved);
  if (inode->is_directory && (flags & O_ACCMODE) != O_RDONLY) return -EISDIR;
  if (!inode->is_directory && (flags & O_DIRECTORY) != 0) return -ENOTDIR;
  if ((flags & O_TRUNC) != 0) kernel().truncate(*inode, 0);
  File& file = open_file(inode->is_directory ? Kind::directory : Kind::regular, flags);
  file.inode = kernel().ref(*inode);
  const string_view prefix = machine().call_times.path_prefix;
  file.is_timed = !prefix.empty() && resolved->starts_with(prefix);
  ++inode->references;
  if (inode->is_directory) list_directory(*resolved, file.input);
  return install(file);
}

long sys_openat(int directory, const char* path, int flags) {
  require_working_directory(directory, path);
  return sys_open(path, flags);
}

long sys_pread(File& file, char* out, std::size_t size, std::size_t position) {
  if (file.kind == Kind::library)
    return call_native(SYS_pread64, file.native_descriptor, out, size, position);
  if (file.kind != Kind::regular) return file.kind == Kind::directory ? -EISDIR : -EINVAL;
  const string_view contents = kernel().view(kernel()[file.inode].data);
  if (position >= contents.size()) return 0;
  size = std::min(size, contents.size() - position);
  std::memcpy(out, contents.data() + position, size);
  return static_cast<long>(size);
}

long sys_lseek(File& file, long offset, int origin) {
  if (file.kind != Kind::regular && file.kind != Kind::library) return -ESPIPE;
  struct stat status = {};
  sys_fstat(file, &status);
  if (origin == SEEK_CUR) offset += static_cast<long>(file.position);
  if (origin == SEEK_END) offset += status.st_size;
  if (offset < 0 || origin > SEEK_END) return -EINVAL;
  file.position = static_cast<std::uint64_t>(offset);
  return offset;
}

long sys_fstat(File& file, struct stat* out) {
  if (file.kind == Kind::library) return call_native(SYS_fstat, file.native_descriptor, out);
  return describe(file.inode ? &kernel()[file.inode] : nullptr, out);
}

// A library is not in the simulated directory, so this goes through a descriptor.
long sys_stat(const char* path, struct stat* out) {
  const auto descriptor = static_cast<int>(sys_open(path, O_RDONLY));
  if (descriptor < 0) return descriptor;
  sys_fstat(*find_file(descriptor), out);
  return sys_close(descriptor);
}

long sys_newfstatat(int directory, const char* path, struct stat* out) {
  if (path[0] == '\0')
    return find_file(directory) ? sys_fstat(*find_file(directory), out) : -ENOENT;
  require_working_directory(directory, path);
  return sys_stat(path, out);
}

long sys_access(const char* path) {
  struct stat ignored;
  return sys_stat(path, &ignored);
}

long sys_ftruncate(File& file, long size) {
  return file.inode ? truncate_inode(kernel()[file.inode], size) : -EINVAL;
}

long sys_truncate(const char* path, long size) {
  Inode* const inode = find_inode(path);
  return inode == nullptr ? -ENOENT : truncate_inode(*inode, size);
}

long sys_fsync(File& file) {
  if (!file.inode) return -EINVAL;
  if (file.is_timed) spend_time(machine().call_times.file_sync);
  kernel().sync(kernel()[file.inode]);
  return 0;
}

long sys_rename(const char* from, const char* to) {
  const Inode* const source = find_inode(from);
  const Inode* const target = find_inode(to);
  if (source == nullptr || !resolve(to)) return -ENOENT;
  if (source->is_directory) fail_simulation("renaming a directory is not simulated");
  if (target != nullptr && target->is_directory) return -EISDIR;
  if (source != target) kernel().rename(machine(), *resolve(from), *resolve(to));
  return 0;
}

long sys_unlink(const char* path) {
  const Inode* const inode = find_inode(path);
  if (inode == nullptr) return -ENOENT;
  if (inode->is_directory) return -EISDIR;
  kernel().remove(machine(), *resolve(path));
  return 0;
}

long sys_mkdir(const char* path) {
  if (!resolve(path)) return -ENOENT;
  if (find_inode(path) != nullptr) return -EEXIST;
  kernel().create_file(machine(), *resolve(path)).is_directory = true;
  return 0;
}

long sys_rmdir(const char* path) {
  const Inode* const inode = find_inode(path);
  if (inode == nullptr) return -ENOENT;
  if (!inode->is_directory) return -ENOTDIR;
  const string_view directory = *resolve(path);
  for (Ref<DirectoryEntry> each = machine().entries; each; each = kernel()[each].next) {
    if (get_parent(kernel()[each].path) == directory) return -ENOTEMPTY;
  }
  kernel().remove(machine(), directory);
  return 0;
}

long sys_getdents64(File& directory, char* out, unsigned size) {
  if (directory.kind != Kind::directory) return -ENOTDIR;
  if (size < sizeof(dirent64)) return -EINVAL;
  return static_cast<long>(kernel().consume(directory.input, out, size - size % sizeof(dirent64)));
}

long sys_getcwd(char* out, std::size_t size) {
  if (size <= kWorkingDirectory.size()) return -ERANGE;
  std::memcpy(out, kWorkingDirectory.data(), kWorkingDirectory.size() + 1);
  return kWorkingDirectory.size() + 1;
}

long sys_chdir(const char* path) {
  if (find_inode(path) == nullptr) return -ENOENT;
  return resolve(path)->empty() ? 0 : -EACCES;
}

// Simulated files cannot be mapped, so a program cannot load code that it has written.
long sys_mmap(long address, long size, int protection, int flags, int descriptor, long offset) {
  const File* const file = find_file(descriptor);
  if (file == nullptr) return -EBADF;
  if (file->kind != Kind::library) terminate(GuestOutcome::escaped, SYS_mmap);
  return call_native(SYS_mmap, address, size, protection, flags, file->native_descriptor, offset);
}

}  // namespace slotlab::sim::process::guest
