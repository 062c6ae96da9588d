// CutFinder: decides which of the most recent transactions belong to a restore point. No I/O.
// docs/decisions/023-backup.md has the reasoning.
//
// The window of a partition is its log from an earlier last stable offset to its end in the last round. Partitions are
// numbered from 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <client/admin.h>

namespace dohle::backup {

inline constexpr std::size_t kMinRounds = 4;
inline constexpr std::size_t kMaxRounds = 64;

// Before each round the coordinators list their transactions. Each step begins after the previous one has ended.
struct Rounds {
  // The high watermarks by round and partition. Rounds other than the first two and the last two may have -1 for a
  // partition that was not asked.
  std::vector<std::vector<std::int64_t>> ends;
  // By producer id. Bit r is set if the listing before round r showed the producer, and not in PrepareCommit.
  std::map<std::int64_t, std::uint64_t> idle;
};

using GroupPartition = std::pair<std::string, std::size_t>;

struct OffsetCommit {
  GroupPartition key;
  client::CommittedOffset value;  // an offset of -1 deletes it
  std::int64_t position = 0;      // in __consumer_offsets
};

// Records of one producer that a restore must skip.
struct HiddenRun {
  std::size_t partition = 0;
  std::int64_t producer = 0;
  std::int64_t first = 0;
  std::int64_t marker = 0;  // INT64_MAX if the window has none
};

struct Cut {
  std::vector<HiddenRun> hidden;
  // These replace the offsets that were listed before the first round.
  std::map<GroupPartition, OffsetCommit> offsets;
  // Producers whose transactions could not be separated. With any, the cut may be inconsistent.
  std::set<std::int64_t> unresolved;
  // Where producers commit without a new epoch, so that more rounds would help.
  std::set<std::size_t> ambiguous_partitions;
};

class CutFinder {
 public:
  explicit CutFinder(Rounds rounds) : rounds_(std::move(rounds)) {}

  // The transactional batches of each window, in order.
  void add_records(std::size_t partition, std::int64_t producer, std::int16_t epoch, std::int64_t first,
                   std::int64_t last);
  void add_marker(std::size_t partition, std::int64_t producer, std::int16_t epoch, std::int64_t offset,
                  bool is_commit);
  // A record of __consumer_offsets, after add_records() for its batch. `producer` is that of a transactional batch.
  void add_commit(std::size_t partition, std::optional<std::int64_t> producer, OffsetCommit commit);

  [[nodiscard]] Cut finish();

 private:
  // What one transaction has written to one partition.
  struct Part {
    std::size_t partition = 0;
    std::int64_t producer = 0;
    std::int16_t epoch = 0;
    std::int64_t first = 0;
    std::int64_t last = 0;
    std::int64_t marker = INT64_MAX;
    std::size_t round = kMaxRounds;  // the first that is known to have seen the marker
    bool has_own_epoch = false;      // the marker has raised the epoch (KIP-890)
    bool is_included = false;
    std::vector<OffsetCommit> commits = {};

    [[nodiscard]] bool is_committed() const { return marker != INT64_MAX; }
  };
  struct Producer {
    std::uint64_t busy = 0;  // bit r: a commit marker may have appeared between rounds r - 1 and r
    bool needs_boundary = false;
    // Its transactions are included up to this epoch, and those that had ended before this round.
    std::int16_t epoch = -1;
    std::size_t boundary = 0;
  };

  void apply(const OffsetCommit& commit);
  void move_boundary(std::int64_t producer, std::size_t after_round);
  [[nodiscard]] bool is_covered(const Part& part) const;
  [[nodiscard]] bool is_required(const Part& part) const;
  void include(Part& part);

  Rounds rounds_;
  std::map<std::pair<std::size_t, std::int64_t>, Part> open_;  // by partition and producer
  std::vector<Part> parts_;  // not aborted, and without a marker before the first round
  std::map<std::int64_t, Producer> producers_;
  std::map<std::size_t, std::int64_t> consumed_;  // by included transactions, for each partition
  std::map<std::size_t, std::int64_t> written_;
  Cut cut_;
};

}  // namespace dohle::backup
