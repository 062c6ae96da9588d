// JournaledSegments: which segments of a log its directory's journal may have entries of. No I/O.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>

#include <base/ids.h>
#include <storage/commit_journal.h>

namespace dohle::storage {

class JournaledSegments {
 public:
  // In the order of the commits. Generation 0 stands for a commit without the journal.
  void note(Offset segment, JournalGeneration generation) {
    if (generation == 0) return;
    Entry& entry = entries_[generation % entries_.size()];
    entry = {generation, entry.generation == generation ? std::min(entry.first_segment, segment) : segment};
  }

  // The journal has no entries of the segments below this offset, given the generation up to which it was cleared.
  [[nodiscard]] Offset first_held(JournalGeneration cleared) const {
    Offset first = kNone;
    for (const Entry& entry : entries_) {
      if (entry.generation > cleared) first = std::min(first, entry.first_segment);
    }
    return first;
  }
  static constexpr Offset kNone{std::numeric_limits<std::int64_t>::max()};

 private:
  struct Entry {
    JournalGeneration generation = 0;
    Offset first_segment{0};
  };
  // One for each file of the journal, which is cleared before a later generation uses it.
  std::array<Entry, 2> entries_;
};

}  // namespace dohle::storage
