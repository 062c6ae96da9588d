# Small programs on the installed library:
#   cmake -S /usr/share/doc/dohle/examples -B /tmp/examples && cmake --build /tmp/examples && /tmp/examples/produce localhost:9092
cmake_minimum_required(VERSION 4.4)
project(dohle_examples LANGUAGES CXX)
find_package(dohle REQUIRED)

foreach(example produce consume custom commit transform admin connector schema structs workers)
  add_executable(${example} ${example}.cc)
  target_link_libraries(${example} PRIVATE dohle::dohle)
endforeach()
