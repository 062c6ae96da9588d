# Included before project(). Both GCC and Clang build Dohle. Clang is preferred, because the profile is Clang's.
set(DOHLE_MIN_VERSION_GNU 16)
set(DOHLE_MIN_VERSION_Clang 22)
set(DOHLE_COMPILERS "GCC ${DOHLE_MIN_VERSION_GNU} or Clang ${DOHLE_MIN_VERSION_Clang}")

function(dohle_validate_clang result program)
  execute_process(COMMAND ${program} -dumpversion OUTPUT_VARIABLE version ERROR_QUIET)
  if(NOT version VERSION_GREATER_EQUAL DOHLE_MIN_VERSION_Clang)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

# Unless the user has named a compiler, takes the tested release of Clang, or else a later one, or else CMake's default compiler.
function(dohle_choose_compiler)
  if(CMAKE_CXX_COMPILER OR CMAKE_TOOLCHAIN_FILE OR NOT "$ENV{CXX}$ENV{CMAKE_TOOLCHAIN_FILE}" STREQUAL "")
    return()
  endif()
  set(names)
  foreach(version RANGE ${DOHLE_MIN_VERSION_Clang} 40)
    list(APPEND names clang++-${version})
  endforeach()
  find_program(clang NAMES ${names} clang++ VALIDATOR dohle_validate_clang NO_CACHE)
  if(NOT clang)
    return()
  endif()
  set(CMAKE_CXX_COMPILER ${clang} CACHE FILEPATH "The C++ compiler")
  string(REGEX REPLACE "\\+\\+([-0-9]*)$" "\\1" c_compiler ${clang})
  if("$ENV{CC}" STREQUAL "" AND EXISTS ${c_compiler})
    set(CMAKE_C_COMPILER ${c_compiler} CACHE FILEPATH "The C compiler")
  endif()
endfunction()

# Called after project(), which identifies the compiler.
function(dohle_check_compiler)
  set(min_version ${DOHLE_MIN_VERSION_${CMAKE_CXX_COMPILER_ID}})
  if(NOT min_version OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS min_version)
    message(FATAL_ERROR "Dohle needs at least ${DOHLE_COMPILERS}, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. "
                        "On Debian, `make packages` installs Clang. Then run cmake again with --fresh -DCMAKE_CXX_COMPILER=clang++-${DOHLE_MIN_VERSION_Clang}.")
  endif()
endfunction()

if(NOT CMAKE_HOST_LINUX)
  message(FATAL_ERROR "Dohle builds only on Linux. Elsewhere, `make run` builds and runs it in a container.")
endif()
# Inside another project, the compiler is that project's choice: see Embedded.cmake.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  dohle_choose_compiler()
endif()
