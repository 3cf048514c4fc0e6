#!/usr/bin/env bash
# Prepares the directory that toolchain.cmake uses. Builds libc++ (with exceptions) and yaml-cpp for
# WebAssembly from Debian's source packages, and links the headers of the other libraries. The first
# run downloads about 170 MB and takes a minute or two. Later runs reuse DIRECTORY, which can be
# copied to another checkout.
# Usage: library.sh DIRECTORY
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
mkdir -p "$1"
home=$(cd "$1" && pwd)
readonly done_file="$home/lib/complete"
! cmp -s "$here/library/CMakeLists.txt" "$done_file" || exit 0

log() { printf '== %s\n' "$*" >&2; }

# Downloads source packages from the system's APT mirrors without changing its APT configuration.
fetch() {  # fetch PACKAGE ...
  local apt="$home/apt"
  mkdir -p "$apt/lists/partial" "$apt/parts"
  : >"$apt/sources.list"
  if [[ -r /etc/apt/sources.list.d/debian.sources ]]; then
    sed 's/^Types:.*/Types: deb-src/' /etc/apt/sources.list.d/debian.sources \
      >"$apt/parts/debian.sources"
  else
    sed -n 's/^deb /deb-src /p' /etc/apt/sources.list >"$apt/sources.list"
  fi
  local options=(-q -o "Dir::Etc::sourcelist=$apt/sources.list"
    -o "Dir::Etc::sourceparts=$apt/parts"
    -o "Dir::State::lists=$apt/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=)
  apt-get "${options[@]}" update
  (cd "$home/packages" && apt-get "${options[@]}" source --download-only "$@")
}

unpack() {
  mkdir -p "$home/packages" "$home/src"
  compgen -G "$home/packages/llvm-toolchain-19_*.orig.tar.xz" >/dev/null &&
    compgen -G "$home/packages/yaml-cpp_*.orig.tar.xz" >/dev/null ||
    fetch llvm-toolchain-19 yaml-cpp
  log "unpacking the C++ library"
  tar -xJf "$home"/packages/llvm-toolchain-19_*.orig.tar.xz -C "$home/src" --strip-components=1 \
    --wildcards '*/libcxx/include/*' '*/libcxx/src/*' '*/libcxx/vendor/llvm/*' \
    '*/libcxxabi/include/*' '*/libcxxabi/src/*' '*/libunwind/include/*' '*/libunwind/src/*'
  mkdir -p "$home/src/yaml-cpp"
  tar -xJf "$home"/packages/yaml-cpp_*.orig.tar.xz -C "$home/src/yaml-cpp" --strip-components=1
  rm -r "$home/packages" "$home/apt"
}

# Links individual libraries, because /usr/include also has headers for the host architecture.
create_sysroot() {
  local root="$home/sysroot" name
  rm -rf "$root"
  mkdir -p "$root/include/c++" "$root/lib"
  ln -s /usr/include/wasm32-wasi "$root/include/"
  ln -s /usr/lib/wasm32-wasi "$root/lib/"
  for name in boost nlohmann fmt CLI xxhash.h; do ln -s "/usr/include/$name" "$root/include/"; done
  ln -s "$home/src/yaml-cpp/include/yaml-cpp" "$root/include/"
  cp -r "$home/src/libcxx/include" "$root/include/c++/v1"
  cp "$home"/src/libcxxabi/include/*.h "$root/include/c++/v1/"
  cp "$home/src/libcxx/vendor/llvm/default_assertion_handler.in" \
    "$root/include/c++/v1/__assertion_handler"
  cat >"$root/include/c++/v1/__config_site" <<'TEXT'
#pragma once
#define _LIBCPP_ABI_VERSION 1
#define _LIBCPP_ABI_NAMESPACE __1
#define _LIBCPP_HAS_MUSL_LIBC
#define _LIBCPP_HAS_NO_VENDOR_AVAILABILITY_ANNOTATIONS
#define _LIBCPP_HAS_THREAD_API_EXTERNAL
#define _LIBCPP_HAS_NO_TIME_ZONE_DATABASE
#define _LIBCPP_HAS_NO_STD_MODULES
#define _LIBCPP_PSTL_BACKEND_SERIAL
#define _LIBCPP_HARDENING_MODE_DEFAULT 2
TEXT
}

[[ -d "$home/src/yaml-cpp" ]] || unpack
create_sysroot
log "compiling the C++ library for WebAssembly"
export CCACHE_BASEDIR=${here%/cmake/wasm}  # Share the cache between checkouts.
cmake -G Ninja -S "$here/library" -B "$home/build" "-DCMAKE_TOOLCHAIN_FILE=$here/toolchain.cmake" \
  -DCMAKE_C_COMPILER_LAUNCHER=ccache -DCMAKE_CXX_COMPILER_LAUNCHER=ccache \
  "-DSLOTLAB_WASM_HOME=$home" "-DSOURCES=$home/src" "-DOUTPUT_DIR=$home" >"$home/configure.log"
cmake --build "$home/build"
rm -r "$home/build"
cp "$here/library/CMakeLists.txt" "$done_file"
