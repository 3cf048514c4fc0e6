# The CMake package. Its public targets are slotlab::slotlab (docs/reference/api.md) and
# slotlab::sim (docs/reference/api.md). The other targets are internal and have no headers.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Boost 1.81)
find_dependency(fmt 9)
find_dependency(yaml-cpp)
include("${CMAKE_CURRENT_LIST_DIR}/slotlab-targets.cmake")
