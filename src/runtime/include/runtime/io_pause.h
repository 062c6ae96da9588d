// For work that runs on an IoThread.
#pragma once

#include <runtime/clock.h>

namespace dohle::runtime {

// Blocks the calling IoThread, so that more work queues up behind it. Returns at once on any other thread, and so in
// memory, where an IoThread runs in the thread of the test.
void pause_io_thread(Duration duration);

}  // namespace dohle::runtime
