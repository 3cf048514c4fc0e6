# A user's program, which bench.py builds against the installed library of each commit.
cmake_minimum_required(VERSION 3.25)
project(stories LANGUAGES CXX)

find_package(slotlab REQUIRED)
add_executable(stories stories.cpp)
target_link_libraries(stories PRIVATE slotlab::slotlab)
