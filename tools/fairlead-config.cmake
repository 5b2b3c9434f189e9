# find_package(fairlead) defines those of these targets whose files are installed, and whose dependencies pkg-config finds:
#
#   target                     component   needs
#   fairlead::fairlead         shared
#   fairlead::fairlead-static  static      libuv, libxxhash
#   fairlead::tls              tls
#   fairlead::tls-static       tls-static  libuv, libxxhash, openssl
#   fairlead::sim              sim         libxxhash; libmd if it has the server; libcjson if it was built with the system's
include(${CMAKE_CURRENT_LIST_DIR}/fairlead-targets.cmake)
set(fairlead_shared_FOUND TRUE)

find_package(Threads QUIET)
find_package(PkgConfig QUIET)
if(PkgConfig_FOUND)
    pkg_check_modules(libuv QUIET IMPORTED_TARGET libuv)
    pkg_check_modules(xxhash QUIET IMPORTED_TARGET libxxhash)
    pkg_check_modules(cjson QUIET IMPORTED_TARGET libcjson)
    pkg_check_modules(libmd QUIET IMPORTED_TARGET libmd)
    pkg_check_modules(openssl QUIET IMPORTED_TARGET openssl>=3)
endif()
if(TARGET Threads::Threads AND TARGET PkgConfig::libuv AND TARGET PkgConfig::xxhash)
    include(${CMAKE_CURRENT_LIST_DIR}/fairlead-static-targets.cmake)
    set(fairlead_static_FOUND TRUE)
endif()
# Distributions have TLS and the simulator in packages of their own.
if(EXISTS ${CMAKE_CURRENT_LIST_DIR}/fairlead-tls-targets.cmake)
    include(${CMAKE_CURRENT_LIST_DIR}/fairlead-tls-targets.cmake)
    set(fairlead_tls_FOUND TRUE)
endif()
if(fairlead_tls_FOUND AND fairlead_static_FOUND AND TARGET PkgConfig::openssl)
    include(${CMAKE_CURRENT_LIST_DIR}/fairlead-tls-static-targets.cmake)
    set(fairlead_tls-static_FOUND TRUE)
endif()
if(TARGET Threads::Threads AND TARGET PkgConfig::xxhash AND (TARGET PkgConfig::cjson OR NOT "@sim_requires@" MATCHES libcjson)
   AND (TARGET PkgConfig::libmd OR NOT "@sim_requires@" MATCHES libmd)
   AND EXISTS ${CMAKE_CURRENT_LIST_DIR}/fairlead-sim-targets.cmake)
    include(${CMAKE_CURRENT_LIST_DIR}/fairlead-sim-targets.cmake)
    set(fairlead_sim_FOUND TRUE)
endif()

foreach(component IN LISTS fairlead_FIND_COMPONENTS)
    if(fairlead_FIND_REQUIRED_${component} AND NOT fairlead_${component}_FOUND)
        set(fairlead_FOUND FALSE)
        set(fairlead_NOT_FOUND_MESSAGE "its component ${component} is not installed, or pkg-config does not find what that needs: \
libuv and libxxhash for static, these and openssl for tls-static, @sim_requires@ for sim")
    endif()
endforeach()
