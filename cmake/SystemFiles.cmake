# A package manager installs files with the dates that they have in the package, so an upgraded header or compiler can be older than the objects
# that were built with its predecessor. Ninja would rebuild nothing, and Clang would reject the precompiled header.
#
# Each build therefore first compares the system's files with the last build's, and touches a stamp if one has changed. All objects depend on the
# stamp. Its content never changes, so ccache still serves the objects that do not use the changed file.
find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter)
set(DOHLE_SYSTEM_STAMP ${CMAKE_BINARY_DIR}/system_files.stamp)
set(check_system_files ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/../tools/dev/system_files.py ${DOHLE_SYSTEM_STAMP}
                       ${CMAKE_CXX_COMPILER} ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
execute_process(COMMAND ${check_system_files} COMMAND_ERROR_IS_FATAL ANY)
add_custom_target(dohle_system_files COMMAND ${check_system_files} BYPRODUCTS ${DOHLE_SYSTEM_STAMP}
                  COMMENT "Checking the system's headers and compiler" VERBATIM)
add_compile_options("$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fdepfile-entry=${DOHLE_BUILD_PREFIX}system_files.stamp>")
