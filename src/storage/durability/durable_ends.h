// DurableEnds: up to where a log survives a power loss, in its own files or in its directory's journal, and what the
// next commit has to add to that. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <storage/commit_journal.h>

namespace dohle::storage {

class DurableEnds {
 public:
  // A segment, and a position in its file.
  using Place = std::pair<Offset, std::uint64_t>;

  // Exclusive, as all ends.
  [[nodiscard]] Offset flushed() const { return flushed_; }
  // Of that, what is in the log's own files. The journal was cleared up to the generation `cleared`.
  [[nodiscard]] Offset synced(JournalGeneration cleared);

  // As a start finds it.
  void set_flushed(Offset end) { flushed_ = end; }
  // All that is flushed is in the log's own files, the active one with `active_bytes`.
  void note_all_synced(std::uint64_t active_bytes);

  // The log has a new active segment.
  void note_rolled() { active_bytes_ = 0; }
  // What lay at `place` and behind it is gone, or may be; the journal must hear of it in front of the first byte that
  // is written since. Nothing of the active segment counts as durable before the next commit, which syncs its file.
  void note_cut(Place place);
  // The log was cut to `end`, which is at `place` in the segment that is active now.
  void cut_to(Offset end, Place place, JournalGeneration cleared);
  // Everything was cut; the log goes on at `start` in a new segment.
  void start_anew_at(Offset start);

  // A stretch of a segment that the journal has to tell of; an empty one says that the log was cut there.
  struct Stretch {
    Offset segment;
    std::uint64_t from = 0;
    std::uint64_t to = 0;
  };
  // For a commit that is made now, with the active segment ending at `active_end`. Nothing: earlier commits have it all.
  [[nodiscard]] std::optional<Stretch> take_stretch(Place active_end);
  // The bytes at the end of the active segment that no commit has taken.
  [[nodiscard]] std::uint64_t untaken_bytes(std::uint64_t active_size) const { return active_size - active_bytes_; }

  // What a commit holds: all before `end`, which was at `active_end`.
  struct Extent {
    Offset end;
    Place active_end;
  };
  // It is done, in the log's own files (0) or in the journal's generation `in`. In the order of the commits.
  void note_durable(const Extent& extent, JournalGeneration in, JournalGeneration cleared);

 private:
  Offset flushed_{0};
  Offset synced_{0};
  struct Journaled {
    JournalGeneration generation;
    Offset end;
  };
  std::vector<Journaled> journaled_;  // beyond synced_, ascending
  std::uint64_t active_bytes_ = 0;    // of the active segment, taken by commits
  std::optional<Place> cut_at_;       // since the last commit
};

}  // namespace dohle::storage
