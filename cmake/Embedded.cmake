# Dohle inside another project, by FetchContent or add_subdirectory: that gets dohle::dohle, the client library. It is built with that project's
# toolchain and flags, in a build of its own, so that its targets and dependencies cannot clash with the project's.
set(library_build ${PROJECT_BINARY_DIR}/library)
set(forwarded CMAKE_BUILD_TYPE CMAKE_PREFIX_PATH CMAKE_INCLUDE_PATH CMAKE_LIBRARY_PATH CMAKE_POSITION_INDEPENDENT_CODE CMAKE_CXX_COMPILER_LAUNCHER
              CMAKE_MAKE_PROGRAM OPENSSL_ROOT_DIR Boost_DIR fmt_DIR absl_DIR)
set(environment)
if(CMAKE_CROSSCOMPILING OR CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL DOHLE_MIN_VERSION_${CMAKE_CXX_COMPILER_ID})
  string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
  list(APPEND forwarded CMAKE_TOOLCHAIN_FILE CMAKE_SYSROOT CMAKE_FIND_ROOT_PATH CMAKE_C_COMPILER CMAKE_CXX_COMPILER CMAKE_C_COMPILER_TARGET
              CMAKE_CXX_COMPILER_TARGET CMAKE_C_FLAGS CMAKE_CXX_FLAGS CMAKE_CXX_FLAGS_${build_type} CMAKE_EXE_LINKER_FLAGS CMAKE_AR CMAKE_LINKER CMAKE_OBJCOPY
              VCPKG_INSTALLED_DIR VCPKG_TARGET_TRIPLET)
  if(CMAKE_CROSSCOMPILING)
    list(APPEND forwarded CMAKE_SYSTEM_NAME CMAKE_SYSTEM_PROCESSOR)
  endif()
else()
  # The public headers need only C++20, so an older compiler can still use the library.
  message(WARNING "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} cannot compile Dohle's sources, which need ${DOHLE_COMPILERS}. "
                  "The library is built with such a compiler from the path, without this project's flags.")
  set(environment --unset=CC --unset=CXX --unset=CFLAGS --unset=CXXFLAGS --unset=CMAKE_TOOLCHAIN_FILE)
endif()
set(cache "")
foreach(name IN LISTS forwarded)
  if(DEFINED ${name})
    string(APPEND cache "set(${name} [==[${${name}}]==] CACHE STRING \"\" FORCE)\n")
  endif()
endforeach()
# Its name depends on its content, so that a change configures the library again.
string(MD5 cache_hash "${cache}")
set(cache_file ${PROJECT_BINARY_DIR}/toolchain-${cache_hash}.cmake)
file(WRITE ${cache_file} "${cache}")
string(REPLACE " Multi-Config" "" generator "${CMAKE_GENERATOR}")

set(DOHLE_LIBRARY ${library_build}/libdohle.a)
include(ExternalProject)
ExternalProject_Add(dohle_library
  SOURCE_DIR ${PROJECT_SOURCE_DIR} BINARY_DIR ${library_build}
  CONFIGURE_COMMAND ${CMAKE_COMMAND} -E env ${environment} ${CMAKE_COMMAND} --fresh -S ${PROJECT_SOURCE_DIR} -B ${library_build} -G ${generator}
                    -C ${cache_file} -DDOHLE_LIBRARY_ONLY=ON
  BUILD_COMMAND ${CMAKE_COMMAND} --build ${library_build} --target dohle_library
  BUILD_ALWAYS ON BUILD_BYPRODUCTS ${DOHLE_LIBRARY} INSTALL_COMMAND "" USES_TERMINAL_BUILD ON)
find_package(Threads REQUIRED)
add_library(dohle INTERFACE)
add_library(dohle::dohle ALIAS dohle)
add_dependencies(dohle dohle_library)
target_include_directories(dohle SYSTEM INTERFACE ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(dohle INTERFACE ${DOHLE_LIBRARY} ssl crypto isal Threads::Threads)
target_compile_features(dohle INTERFACE cxx_std_20)

# dohle::streams, which needs librocksdb-dev, is built only if a target links it.
set(DOHLE_STREAMS_LIBRARY ${library_build}/libdohle_streams.a)
add_custom_target(dohle_streams_library
  COMMAND ${CMAKE_COMMAND} --build ${library_build} --target dohle_streams_library
  BYPRODUCTS ${DOHLE_STREAMS_LIBRARY} USES_TERMINAL)
add_dependencies(dohle_streams_library dohle_library)
add_library(dohle::streams STATIC IMPORTED GLOBAL)
add_dependencies(dohle::streams dohle_streams_library)
set_target_properties(dohle::streams PROPERTIES IMPORTED_LOCATION ${DOHLE_STREAMS_LIBRARY} INTERFACE_LINK_LIBRARIES "dohle;rocksdb"
                      INTERFACE_LINK_OPTIONS "LINKER:--exclude-libs=libdohle_streams.a")
