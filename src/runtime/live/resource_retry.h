// Repeats system calls that failed for lack of descriptors or kernel memory; see <runtime/live/descriptor_reserve.h>.
#pragma once

#include <cerrno>

namespace dohle::runtime {

// Both return true if the call that failed with `error_number` should be repeated, and preserve errno.
// Closes a spare descriptor, if the error is a lack of descriptors and one is left.
[[nodiscard]] bool release_spare_descriptor(int error_number);
// The same; if that does not help, and the error is a lack of descriptors or memory, sleeps briefly.
[[nodiscard]] bool wait_for_resources(int error_number);

// `call` returns a negative number and sets errno on failure. Never use this for a sync, which must not be repeated.
template <typename Call>
auto retry_file_call(Call call) {
  auto result = call();
  while (result < 0 && wait_for_resources(errno)) result = call();
  return result;
}

// Does not block.
template <typename Call>
int retry_socket_call(Call call) {
  int result = call();
  while (result < 0 && release_spare_descriptor(errno)) result = call();
  return result;
}

}  // namespace dohle::runtime
