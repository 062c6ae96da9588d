# Unity batches and precompiled headers: docs/decisions/011-unity-batches.md.

# CMake would also pass the header's absolute path with -include, which Clang does not need and which keeps ccache from serving another checkout.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# A precompiled header is shared by all targets of its kind. That each file still includes what it names is a rule of the lint.
function(dohle_precompiled_header kind)
  add_library(dohle_precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/cmake/precompiled.cc)
  target_link_libraries(dohle_precompiled_${kind} PRIVATE dohle_boost fmt::fmt ${DOHLE_LOG_LIBRARY} Threads::Threads)
  target_include_directories(dohle_precompiled_${kind} PRIVATE ${PROJECT_SOURCE_DIR}/cmake)
  target_precompile_headers(dohle_precompiled_${kind} PRIVATE <precompiled.h> ${ARGN})
  # Without a timestamp the precompiled header is the same each time, and what is compiled with it can be cached.
  target_compile_options(dohle_precompiled_${kind} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>" ${DOHLE_OPTIONS_OF_${kind}})
  # A precompiled header contains the checkout's path, so ccache hashes this file in its place. The headers in it are still hashed, because Clang
  # lists them among the dependencies of each object.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/CMakeFiles/dohle_precompiled_${kind}.dir/cmake_pch.hxx.pch.sum CONTENT "${kind}")
  endif()
endfunction()

function(dohle_precompile target kind)
  # A precompiled header and the options of its kind depend on our own compiler and flags.
  if(DOHLE_LIBRARY_ONLY)
    return()
  endif()
  target_precompile_headers(${target} REUSE_FROM dohle_precompiled_${kind})
  target_compile_options(${target} PRIVATE ${DOHLE_OPTIONS_OF_${kind}})
  set_target_properties(${target} PROPERTIES DOHLE_KIND ${kind})
endfunction()

dohle_precompiled_header(product)
# In code that catches no exception and runs no application's callback, an exception ends the process. The cleanup code for it is a seventh of the build.
set(DOHLE_OPTIONS_OF_no_exceptions $<$<CXX_COMPILER_ID:Clang>:-fignore-exceptions>)
dohle_precompiled_header(no_exceptions)
if(DOHLE_TESTS)
  # Optimizing the cases of a unit test takes longer than running them unoptimized. The code under test keeps its flags.
  set(DOHLE_OPTIONS_OF_tests -O0 -fno-profile-use)
  dohle_precompiled_header(tests <gmock/gmock.h> <gtest/gtest.h>)
  target_link_libraries(dohle_precompiled_tests PRIVATE GTest::gtest)
endif()

if(NOT DOHLE_LIBRARY_ONLY AND (CMAKE_BUILD_TYPE STREQUAL "Release" OR DOHLE_SANITIZE_OPTIMIZATION))
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # Attributes in place of -Oz, which would need a precompiled header of its own. -O1 defines the same macros as -O2, so the header fits
    # although Clang would reject it.
    set(DOHLE_SIZE_OPTIONS -O1 -Xclang -fno-validate-pch -fno-profile-use -fno-profile-generate -mllvm -force-attribute=minsize -mllvm -force-attribute=optsize)
  else()
    set(DOHLE_SIZE_OPTIONS -fno-inline-functions -fno-inline-small-functions)
  endif()
endif()

# dohle_optimize_for_size(<glob>...)
#
# For sources of the current folder that no record passes through, or that only hand records on to other sources: without inlining, and with the passes of -O1, they compile in less than half the time.
function(dohle_optimize_for_size)
  file(GLOB sources CONFIGURE_DEPENDS ${ARGN})
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "${DOHLE_SIZE_OPTIONS}")
endfunction()

# dohle_server_sources(<glob>...)
#
# For sources of the current folder that the client library must not contain. The linker takes whole objects into it, so they get batches of their own.
function(dohle_server_sources)
  file(GLOB sources CONFIGURE_DEPENDS ${ARGN})
  list(FILTER sources EXCLUDE REGEX "_(test|fuzz)\\.cc$")
  set_property(SOURCE ${sources} APPEND PROPERTY COMPILE_DEFINITIONS DOHLE_SERVER_SOURCE)
endfunction()

# dohle_batch(<target> [TESTS | NO_EXCEPTIONS] [BY_FOLDER])
#
# Has the target's sources compiled in batches, with a precompiled header. TESTS: they are unit tests. BY_FOLDER: a batch holds sources of one folder.
# NO_EXCEPTIONS: they catch no exception, and one that passes through them runs no destructors.
# Sources share a batch only if they have the same definitions and options. One with SKIP_UNITY_BUILD_INCLUSION is compiled alone.
function(dohle_batch target)
  cmake_parse_arguments(B "TESTS;NO_EXCEPTIONS;BY_FOLDER" "" "" ${ARGN})
  if(B_TESTS)
    set(arguments --size 56)
    dohle_precompile(${target} tests)
  else()
    # Small batches keep a rebuild short; large ones repeat less work.
    if(CMAKE_BUILD_TYPE STREQUAL "Release" OR DOHLE_SANITIZE)
      set(arguments --size 80)
    else()
      set(arguments --size 12)
    endif()
    if(B_NO_EXCEPTIONS)
      dohle_precompile(${target} no_exceptions)
    else()
      dohle_precompile(${target} product)
    endif()
  endif()
  if(B_BY_FOLDER)
    list(APPEND arguments --by-folder)
  endif()
  set_target_properties(${target} PROPERTIES DOHLE_BATCH_ARGUMENTS "${arguments}")
  set_property(GLOBAL APPEND PROPERTY DOHLE_BATCHED ${target})
endfunction()

# Planted bugs (tests/scenarios/planted/README.md). Only the paths of their sources are read here, so an invalid or outdated bug fails the build of
# dohle_sim_planted and nothing else. They are read without DOHLE_TESTS too, so that the product always has the same batches.
set(DOHLE_PLANTED_COPIES ${CMAKE_BINARY_DIR}/planted)
file(GLOB DOHLE_BUG_FILES CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/scenarios/planted/*.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${DOHLE_BUG_FILES})
set(DOHLE_PLANTED_SOURCES)
foreach(bug_file IN LISTS DOHLE_BUG_FILES)
  file(STRINGS ${bug_file} paths REGEX "^file +[^ ]+ *$")
  list(TRANSFORM paths REPLACE "^file +([^ ]+) *$" "${PROJECT_SOURCE_DIR}/\\1")
  list(APPEND DOHLE_PLANTED_SOURCES ${paths})
endforeach()
list(REMOVE_DUPLICATES DOHLE_PLANTED_SOURCES)

# The planner runs about a hundred times, and a wrapper such as pyenv's would double the time of each run.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import sys; print(sys.executable, end='')" OUTPUT_VARIABLE DOHLE_PLANNER_PYTHON COMMAND_ERROR_IS_FATAL ANY)

# Replaces `sources` of `target`, which all have `definitions` and `options`, with their batches. Appends those that hold planted bugs to `planted` of the caller.
function(dohle_replace_with_batches target name sources definitions options)
  get_target_property(arguments ${target} DOHLE_BATCH_ARGUMENTS)
  if(NOT DOHLE_BATCHES)
    set(arguments --size 1)
  endif()
  get_target_property(folder ${target} SOURCE_DIR)
  get_target_property(out ${target} BINARY_DIR)
  execute_process(COMMAND ${DOHLE_PLANNER_PYTHON} -S ${PROJECT_SOURCE_DIR}/tools/batches/plan.py --root ${PROJECT_SOURCE_DIR} --folder ${folder}
                          --out ${out}/batches/${name} ${arguments} ${sources} --planted ${DOHLE_PLANTED_SOURCES}
                  OUTPUT_VARIABLE lines OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" lines "${lines}")
  list(TRANSFORM lines REPLACE "^planted " "" OUTPUT_VARIABLE units)
  target_sources(${target} PRIVATE ${units})
  set_source_files_properties(${units} TARGET_DIRECTORY ${target} PROPERTIES COMPILE_DEFINITIONS "${definitions}" COMPILE_OPTIONS "${options}"
                              SKIP_UNITY_BUILD_INCLUSION ON)
  list(FILTER lines INCLUDE REGEX "^planted ")
  list(TRANSFORM lines REPLACE "^planted " "")
  set(planted ${planted} ${lines} PARENT_SCOPE)
endfunction()

# Sets `result` to the paths that the given files of the checkout have among the planted copies.
function(dohle_planted_copies_of result)
  set(copies)
  foreach(source IN LISTS ARGN)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    list(APPEND copies ${DOHLE_PLANTED_COPIES}/${source})
  endforeach()
  set(${result} ${copies} PARENT_SCOPE)
endfunction()

# The target dohle_planted_copies writes a copy of each source that has planted bugs, with the bugs applied.
function(dohle_add_planted_copies)
  # A source that was moved is no dependency, so that plant.py runs and names its bugs.
  file(GLOB existing CONFIGURE_DEPENDS ${DOHLE_PLANTED_SOURCES})
  # A leftover copy would hide its source.
  file(GLOB_RECURSE leftovers ${DOHLE_PLANTED_COPIES}/*)
  dohle_planted_copies_of(current ${existing})
  list(REMOVE_ITEM leftovers ${current})
  if(leftovers)
    file(REMOVE ${leftovers})
  endif()
  dohle_planted_copies_of(copies ${DOHLE_PLANTED_SOURCES})
  set(tool ${PROJECT_SOURCE_DIR}/tests/scenarios/planted/plant.py)
  add_custom_command(OUTPUT ${copies}
                     COMMAND ${Python3_EXECUTABLE} ${tool} --root ${PROJECT_SOURCE_DIR} --out ${DOHLE_PLANTED_COPIES} ${DOHLE_BUG_FILES}
                     DEPENDS ${tool} ${DOHLE_BUG_FILES} ${existing} COMMENT "Planting bugs" VERBATIM)
  add_custom_target(dohle_planted_copies DEPENDS ${copies})
endfunction()

# Compiles the translation units of `lib` that have planted bugs once more, from the copies, for dohle_sim_planted.
function(dohle_plant lib units)
  add_library(${lib}_planted OBJECT EXCLUDE_FROM_ALL)
  add_dependencies(${lib}_planted dohle_planted_copies)
  # A batch includes its sources by their paths in the checkout. The copies come first in each search path, so they hide their sources, headers included.
  target_compile_options(${lib}_planted PRIVATE -iquote${DOHLE_PLANTED_COPIES} -iquote${PROJECT_SOURCE_DIR})
  get_target_property(folder ${lib} SOURCE_DIR)
  dohle_planted_copies_of(copied_folders ${folder} ${folder}/include)
  target_include_directories(${lib}_planted PRIVATE ${copied_folders} $<TARGET_PROPERTY:${lib},INCLUDE_DIRECTORIES>)
  foreach(unit IN LISTS units)
    get_property(definitions SOURCE ${unit} TARGET_DIRECTORY ${lib} PROPERTY COMPILE_DEFINITIONS)
    if(unit IN_LIST DOHLE_PLANTED_SOURCES)
      dohle_planted_copies_of(unit ${unit})
    endif()
    target_sources(${lib}_planted PRIVATE ${unit})
    set_property(SOURCE ${unit} PROPERTY COMPILE_DEFINITIONS ${definitions})
  endforeach()
  target_link_libraries(${lib}_planted PRIVATE ${lib})
  get_target_property(kind ${lib} DOHLE_KIND)
  dohle_precompile(${lib}_planted ${kind})
  target_sources(dohle_planted PRIVATE $<TARGET_OBJECTS:${lib}_planted>)
endfunction()

function(dohle_make_batches_of target)
  get_target_property(listed ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  # A batch repeats the includes of its sources, so it is planned again when a header is moved or removed.
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${folder}/*.h)
  set(alone)
  set(kinds)
  set(planted)
  foreach(source IN LISTS listed)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
    cmake_path(IS_PREFIX CMAKE_BINARY_DIR ${source} is_generated)
    get_property(skipped SOURCE ${source} TARGET_DIRECTORY ${target} PROPERTY SKIP_UNITY_BUILD_INCLUSION)
    get_property(options SOURCE ${source} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS)
    get_property(definitions SOURCE ${source} TARGET_DIRECTORY ${target} PROPERTY COMPILE_DEFINITIONS)
    if(is_generated OR skipped)
      list(APPEND alone ${source})
      if(source IN_LIST DOHLE_PLANTED_SOURCES)
        list(APPEND planted ${source})
      endif()
    else()
      string(MD5 kind "${definitions} ${options}")
      string(SUBSTRING ${kind} 0 4 kind)
      list(APPEND kinds ${kind})
      list(APPEND sources_${kind} ${source})
      set(definitions_${kind} "${definitions}")
      set(options_${kind} "${options}")
    endif()
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${alone}")
  target_compile_options(${target} PRIVATE -iquote${PROJECT_SOURCE_DIR})
  list(REMOVE_DUPLICATES kinds)
  foreach(kind IN LISTS kinds)
    dohle_replace_with_batches(${target} ${target}/${kind} "${sources_${kind}}" "${definitions_${kind}}" "${options_${kind}}")
  endforeach()
  if(planted AND TARGET dohle_planted)
    dohle_plant(${target} "${planted}")
  endif()
endfunction()

# Called once, when all targets and the properties of their sources are known.
function(dohle_make_batches)
  file(GLOB planner ${PROJECT_SOURCE_DIR}/tools/batches/*.py)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${planner})
  if(TARGET dohle_planted)
    dohle_add_planted_copies()
  endif()
  get_property(targets GLOBAL PROPERTY DOHLE_BATCHED)
  foreach(target IN LISTS targets)
    dohle_make_batches_of(${target})
  endforeach()
endfunction()
