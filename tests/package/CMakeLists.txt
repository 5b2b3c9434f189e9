# A project of somebody else's, which finds an installed Fairlead: see run.sh.
cmake_minimum_required(VERSION 3.25)
project(stranger LANGUAGES C CXX)

find_package(fairlead 0.1 REQUIRED)

foreach(kind fairlead fairlead-static sim)
    add_executable(c_${kind} stranger.c)
    target_link_libraries(c_${kind} PRIVATE fairlead::${kind})
endforeach()
foreach(kind tls tls-static)
    add_executable(counter_${kind} ../../examples/counter_node.c)
    target_link_libraries(counter_${kind} PRIVATE fairlead::${kind})
endforeach()
add_executable(cxx_fairlead stranger.cpp)
target_link_libraries(cxx_fairlead PRIVATE fairlead::fairlead)
target_compile_options(cxx_fairlead PRIVATE -Wall -Wextra -Wpedantic -Werror)
