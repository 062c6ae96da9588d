# Asserts (DOHLE_CHECK) do not depend on NDEBUG.
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
# What a flag puts before the name of a file in the build directory. Ninja runs every command there, and a relative path lets ccache serve other
# checkouts. Make runs commands in subdirectories.
set(DOHLE_BUILD_PREFIX "")
if(NOT CMAKE_GENERATOR MATCHES "Ninja")
  set(DOHLE_BUILD_PREFIX ${CMAKE_BINARY_DIR}/)
endif()
option(DOHLE_WERROR "Treat warnings as errors, as the presets do" OFF)
add_compile_options(-Wall -Wextra $<$<BOOL:${DOHLE_WERROR}>:-Werror> -Wnon-virtual-dtor -Woverloaded-virtual
                    -Wimplicit-fallthrough -Wno-missing-field-initializers -fno-omit-frame-pointer -pthread)
# Debian's Abseil includes <ciso646>, which has a #warning.
add_compile_options(-Wno-cpp)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wshadow -Wno-missing-designated-field-initializers)
  set(line_tables -gline-tables-only)
else()
  # GCC transfers control between coroutines without growing the stack only as a sibling call.
  add_compile_options(-foptimize-sibling-calls)
  # These warn about the frames of coroutines, and about GoogleTest's macros.
  add_compile_options(-Wno-subobject-linkage -Wno-dangling-else)
  set(line_tables -g1)
endif()
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-msse4.2)
else()
  # As on x86-64, so that both compute the same from the same bytes.
  add_compile_options(-fsigned-char)
endif()
if(DOHLE_SANITIZE)
  set(DOHLE_SANITIZE_OPTIMIZATION 1 CACHE STRING "The optimization level under sanitizers; a long run is worth the longer compile")
  set(CMAKE_CXX_FLAGS_DEBUG "-O${DOHLE_SANITIZE_OPTIMIZATION} ${line_tables}")
else()
  set(CMAKE_CXX_FLAGS_DEBUG "-O0 ${line_tables}")
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2")

# What runs often, as tools/dev/profile.py saw it: docs/decisions/007-profile.md. Functions that have changed since go without.
set(DOHLE_PROFILE "use" CACHE STRING "use, make or off")
set(DOHLE_PROFILE_FILE ${CMAKE_CURRENT_LIST_DIR}/dohle.profdata)
if(DOHLE_PROFILE STREQUAL "make")
  # Counters are placed before the inliner runs, so this build can do without it and takes half the time.
  add_compile_options(-fprofile-generate "SHELL:-mllvm -inline-threshold=0" "SHELL:-mllvm -inlinehint-threshold=0"
                      "SHELL:-mllvm -fast-isel" -Wno-unused-command-line-argument)
  add_link_options(-fprofile-generate)
elseif(DOHLE_PROFILE STREQUAL "use" AND CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang"
       AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 22 AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 23)
  # Under a name of its own, so that another profile is another command for each object.
  file(MD5 ${DOHLE_PROFILE_FILE} DOHLE_PROFILE_HASH)
  string(SUBSTRING ${DOHLE_PROFILE_HASH} 0 8 DOHLE_PROFILE_HASH)
  configure_file(${DOHLE_PROFILE_FILE} ${CMAKE_BINARY_DIR}/dohle-${DOHLE_PROFILE_HASH}.profdata COPYONLY)
  add_compile_options(-fprofile-use=${DOHLE_BUILD_PREFIX}dohle-${DOHLE_PROFILE_HASH}.profdata -Wno-profile-instr-out-of-date -Wno-profile-instr-unprofiled -Wno-backend-plugin
                      -ffunction-sections)
  # A function with internal linkage is known by the name of its translation unit without the folder, so that it keeps its counts in another batch.
  add_compile_options("SHELL:-mllvm -static-func-full-module-prefix=false")
  add_link_options(-Wl,--gc-sections)
  find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter)
  execute_process(COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tools/dev/profile_age.py OUTPUT_VARIABLE age OUTPUT_STRIP_TRAILING_WHITESPACE)
  message(STATUS "${age}")
endif()

# lld puts functions that call each other side by side, as the profile tells it: a request finds its code in fewer pages. It keeps one of several
# functions with the same instructions, of which templates make many.
find_program(DOHLE_LLD NAMES ld.lld-22 ld.lld)
if(DOHLE_LLD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options(-fuse-ld=lld)
  if(NOT DOHLE_SANITIZE)  # A sanitizer's report has to name the function that ran.
    add_link_options(-Wl,--icf=safe)
  endif()
endif()
find_program(DOHLE_CCACHE ccache)
if(DOHLE_CCACHE)
  # Paths relative to the checkout: one cache serves all checkouts on a machine.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros
               CCACHE_PCH_EXTSUM=1 ${DOHLE_CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
endif()
# Clang writes the same objects in less time with mimalloc and huge pages.
find_library(DOHLE_COMPILER_ALLOCATOR libmimalloc.so DOC "A library to preload into the compiler, or OFF")
if(DOHLE_COMPILER_ALLOCATOR AND NOT CMAKE_CROSSCOMPILING AND NOT DEFINED ENV{LD_PRELOAD})
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${DOHLE_COMPILER_ALLOCATOR} MIMALLOC_LARGE_OS_PAGES=1)
endif()

# It only detects a hang. Beside the other tiers of `make check`, a test program gets a seventh of a core on a machine with two.
set(DOHLE_UNIT_TIMEOUT_S 900)
if(DOHLE_SANITIZE)
  set(DOHLE_UNIT_TIMEOUT_S 1800)
endif()
if(DOHLE_SANITIZE STREQUAL "address")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=address,undefined)
elseif(DOHLE_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
endif()
if(DOHLE_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
