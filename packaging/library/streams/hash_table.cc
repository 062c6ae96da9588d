// Replaces the compiled part of Abseil's hash table in libdohle_streams.a. Debian's object file has a thread-local
// variable that is not position-independent, so no shared library could contain it. Other releases keep their own.
#include <cstddef>

#include <absl/container/internal/raw_hash_set.h>

#if ABSL_LTS_RELEASE_VERSION == 20220623
namespace absl {
ABSL_NAMESPACE_BEGIN
namespace container_internal {

using enum ctrl_t;
alignas(16) const ctrl_t kEmptyGroup[16] = {kSentinel, kEmpty, kEmpty, kEmpty, kEmpty, kEmpty, kEmpty, kEmpty,
                                            kEmpty,    kEmpty, kEmpty, kEmpty, kEmpty, kEmpty, kEmpty, kEmpty};

// Debug builds use it to vary the order of iteration.
bool ShouldInsertBackwards(std::size_t /*hash*/, const ctrl_t* /*ctrl*/) { return false; }

// The control bytes of the slots are followed by the sentinel, and by copies of the first ones.
void ConvertDeletedToEmptyAndFullToDeleted(ctrl_t* ctrl, std::size_t capacity) {
  for (std::size_t i = 0; i < capacity + 1 + NumClonedBytes(); ++i) {
    if (i != capacity) ctrl[i] = IsFull(ctrl[i]) ? kDeleted : kEmpty;
  }
}

template FindInfo find_first_non_full(const ctrl_t*, std::size_t, std::size_t);

}  // namespace container_internal
ABSL_NAMESPACE_END
}  // namespace absl
#endif
