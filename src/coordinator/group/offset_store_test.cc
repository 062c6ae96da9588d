#include "group/offset_store.h"

#include <gtest/gtest.h>

namespace dohle::coordinator {

namespace {

TEST(OffsetStore, UndoesADeletionOfPendingOffsetsAndTheMarkerAfterIt) {
  OffsetStore store;
  UndoLog undo;
  store.put_pending(ProducerId(1), "g", "t", 0, {.offset = 7}, undo);
  const auto written = undo.mark();
  store.remove("g", "t", 0, undo);
  store.end_transaction(ProducerId(1), true, undo);
  store.put_pending(ProducerId(2), "g", "t", 1, {}, undo);  // takes the memory of the first producer if it was freed
  undo.revert_to(written);

  store.end_transaction(ProducerId(1), true, undo);
  ASSERT_NE(store.find("g", "t", 0), nullptr);
  EXPECT_EQ(store.find("g", "t", 0)->offset, 7);
}

}  // namespace

}  // namespace dohle::coordinator
