// Keeps the memory of all frame pools together within the limit of one.
#pragma once

#include <cstddef>

namespace dohle::runtime {

// From now on each thread keeps at most an equal part of FramePool::kKeptBytesOfASize. From any thread.
void share_frame_pool(std::size_t threads);
// Frees the frames that the calling thread keeps.
void free_pooled_frames();

}  // namespace dohle::runtime
