# Kafka Streams applications on the installed library:
#   cmake -S /usr/share/doc/dohle/examples/streams -B /tmp/streams -DCMAKE_BUILD_TYPE=Release && cmake --build /tmp/streams
#   /tmp/streams/word_count localhost:9092
cmake_minimum_required(VERSION 4.4)
project(dohle_streams_examples LANGUAGES CXX)
find_package(dohle REQUIRED COMPONENTS streams)

foreach(example word_count trucks silent_sensors query_server word_count_test)
  add_executable(${example} ${example}.cc)
  target_link_libraries(${example} PRIVATE dohle::streams)
endforeach()
