#include "sim/process/kernel.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace slotlab::sim::process {
namespace {

constexpr std::size_t kMinBlockBytes = 64;
constexpr const char* kOutOfMemory = "the simulated files and socket buffers exceed 2 GiB";

std::size_t round_block_size(std::size_t size) {
  return std::bit_ceil(std::max(size, kMinBlockBytes));
}

}  // namespace

std::uint32_t Kernel::offset_of(const void* object) {
  return static_cast<std::uint32_t>(static_cast<const char*>(object) -
                                    static_cast<char*>(address(0)));
}

std::uint32_t Kernel::allocate(std::size_t size) {
  size = round_block_size(size);
  if (size >= kKernelBytes) fail_simulation(kOutOfMemory);
  std::uint32_t& head = free_blocks[std::countr_zero(size)];
  if (const std::uint32_t block = head) {
    std::memcpy(&head, address(block), sizeof head);
    return block;
  }
  if (used + size > kKernelBytes) fail_simulation(kOutOfMemory);
  return static_cast<std::uint32_t>(std::exchange(used, used + size));
}

void Kernel::deallocate(std::uint32_t block, std::size_t size) {
  std::uint32_t& head = free_blocks[std::countr_zero(round_block_size(size))];
  std::memcpy(address(block), &head, sizeof head);
  head = block;
}

// Appends `size` uninitialized bytes, and returns their address.
char* Kernel::extend(Buffer& buffer, std::size_t size) {
  if (size >= kKernelBytes) fail_simulation(kOutOfMemory);
  const std::size_t old_size = buffer.size();
  if (buffer.end + size > buffer.capacity) {
    const std::size_t capacity = round_block_size(old_size + size);
    const Buffer larger{.block = allocate(capacity),
                        .capacity = static_cast<std::uint32_t>(capacity),
                        .end = static_cast<std::uint32_t>(old_size)};
    std::memcpy(data(larger), data(buffer), old_size);
    clear(buffer);
    buffer = larger;
  }
  buffer.end += static_cast<std::uint32_t>(size);
  return data(buffer) + old_size;
}

void Kernel::append(Buffer& buffer, const void* bytes, std::size_t size) {
  if (size > 0) std::memcpy(extend(buffer, size), bytes, size);
}

std::size_t Kernel::consume(Buffer& buffer, void* out, std::size_t limit) {
  const std::size_t size = std::min(limit, buffer.size());
  std::memcpy(out, data(buffer), size);
  buffer.begin += static_cast<std::uint32_t>(size);
  if (buffer.size() == 0) clear(buffer);
  return size;
}

void Kernel::resize(Buffer& buffer, std::size_t size) {
  if (size <= buffer.size()) {
    buffer.end = buffer.begin + static_cast<std::uint32_t>(size);
    return;
  }
  const std::size_t added = size - buffer.size();
  std::memset(extend(buffer, added), 0, added);
}

void Kernel::clear(Buffer& buffer) {
  if (buffer.block != 0) deallocate(buffer.block, buffer.capacity);
  buffer = {};
}

std::uint16_t Kernel::allocate_port() {
  return static_cast<std::uint16_t>(40000 + ephemeral_ports++ % 20000);
}

File& Kernel::open(Ref<Machine> machine, File::Kind kind) {
  File& file = create<File>();
  file.kind = kind;
  file.machine = machine;
  file.references = 1;
  return file;
}

void Kernel::release(File& file) {
  if (--file.references > 0) return;
  if (file.peer) {
    File& peer = (*this)[std::exchange(file.peer, {})];
    peer.peer = {};
    notify_space(peer);
    if (file.kind == File::Kind::pipe) {
      peer.end_of_input = peer.end_of_output = true;
      notify(peer);
    }
  }
  if (file.kind == File::Kind::socket) return submit({Request::Type::close, ref(file).offset});
  if (file.inode) release((*this)[file.inode]);
  clear(file.input);
  destroy(file);
}

void Kernel::notify_space(File& writer) {
  if (std::exchange(writer.awaits_space, false)) notify(writer);
}

void Kernel::release(Inode& inode) {
  if (--inode.references > 0) return;
  clear(inode.data);
  clear(inode.synced);
  destroy(inode);
}

Inode* Kernel::find(Machine& machine, std::string_view path) {
  for (Ref<DirectoryEntry> each = machine.entries; each; each = (*this)[each].next) {
    if ((*this)[each].path == path) return &(*this)[(*this)[each].inode];
  }
  return nullptr;
}

void Kernel::link(Machine& machine, std::string_view path, Inode& inode) {
  if (path.size() >= kMaxPathBytes) fail_simulation("a simulated file's path is too long");
  DirectoryEntry& entry = create<DirectoryEntry>();
  std::copy(path.begin(), path.end(), entry.path);
  entry.inode = ref(inode);
  entry.next = std::exchange(machine.entries, ref(entry));
  ++inode.references;
}

Inode& Kernel::create_file(Machine& machine, std::string_view path) {
  Inode& inode = create<Inode>();
  link(machine, path, inode);
  return inode;
}

void Kernel::remove(Machine& machine, std::string_view path) {
  for (Ref<DirectoryEntry>* each = &machine.entries; *each; each = &(*this)[*each].next) {
    DirectoryEntry& entry = (*this)[*each];
    if (entry.path != path) continue;
    *each = entry.next;
    release((*this)[entry.inode]);
    return destroy(entry);
  }
}

void Kernel::rename(Machine& machine, std::string_view from, std::string_view to) {
  Inode& inode = *find(machine, from);
  // As with ext4's auto_da_alloc, replacing a file without fsync never leaves it empty.
  if (Inode* const replaced = find(machine, to); replaced != nullptr && !inode.was_synced) {
    std::swap(inode.synced, replaced->synced);
    inode.clean_prefix = replaced->clean_prefix = 0;
  }
  remove(machine, to);
  link(machine, to, inode);
  remove(machine, from);
}

void Kernel::write(Inode& inode, std::size_t position, const void* bytes, std::size_t size) {
  if (size == 0) return;
  if (position + size > inode.data.size()) resize(inode.data, position + size);
  std::memcpy(data(inode.data) + position, bytes, size);
  inode.clean_prefix = std::min(inode.clean_prefix, position);
}

void Kernel::truncate(Inode& inode, std::size_t size) {
  resize(inode.data, size);
  inode.clean_prefix = std::min(inode.clean_prefix, size);
}

void Kernel::sync(Inode& inode) {
  resize(inode.synced, inode.clean_prefix);
  append(inode.synced, data(inode.data) + inode.clean_prefix,
         inode.data.size() - inode.clean_prefix);
  inode.clean_prefix = inode.data.size();
  inode.was_synced = true;
}

void Kernel::drop_unsynced(Machine& machine) {
  for (Ref<DirectoryEntry> each = machine.entries; each; each = (*this)[each].next) {
    Inode& inode = (*this)[(*this)[each].inode];
    truncate(inode, 0);
    write(inode, 0, data(inode.synced), inode.synced.size());
    sync(inode);
  }
}

}  // namespace slotlab::sim::process
