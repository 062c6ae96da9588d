// Fragments on their way from one shard to another.
#pragma once

#include <variant>
#include <vector>

#include <base/buffer.h>
#include <runtime/fragment.h>

namespace dohle::runtime {

using TransitFragment = std::variant<ForeignSlice, FileRange>;

// On the shard that has them.
[[nodiscard]] std::vector<TransitFragment> share_fragments(Fragments fragments);
// On the shard that gets them.
[[nodiscard]] Fragments take_fragments(std::vector<TransitFragment> fragments);

}  // namespace dohle::runtime
