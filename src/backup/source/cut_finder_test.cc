#include "source/cut_finder.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::backup {
namespace {

// A cluster in which producers, coordinators and the backup take single steps in a random order. Each producer reads
// one partition, and commits its position to the last partition, which stands for __consumer_offsets.
class ModelCluster {
 public:
  // `pace`: the cluster's steps between two requests of the backup, at most.
  ModelCluster(std::uint64_t seed, std::uint64_t pace, std::size_t rounds) : random_(seed), pace_(pace) {
    for (Writer& writer : writers_) {
      writer.raises_epoch = random_.below(2) == 0;
      writer.is_hidden = pace > 3 && random_.below(10) == 0;
      writer.marker_delay = pace > 3 && random_.below(3) == 0 ? 30 : 1;
    }
    for (std::uint64_t steps = random_.below(300); steps > 0; --steps) step();
    for (std::size_t partition = 0; partition < kPartitions; ++partition, pause()) starts_.push_back(stable(partition));
    for (std::size_t writer = 0; writer < kWriters; ++writer, pause()) listed_[writer] = writers_[writer].position;
    for (std::uint64_t listings = 1 + random_.below(20); listings > 0; --listings) list_transactions();
    while (rounds_.ends.size() < rounds) {
      if (!rounds_.ends.empty()) list_transactions();
      const bool asks_all = rounds_.ends.size() < 2 || rounds_.ends.size() + 2 >= rounds || pace <= 3;
      std::vector<std::int64_t> ends(kPartitions, -1);
      for (std::size_t asked = 0, first = random_.below(kPartitions); asked < kPartitions; ++asked, pause()) {
        const std::size_t partition = (first + asked) % kPartitions;
        if (asks_all || random_.below(4) > 0) ends[partition] = std::ssize(logs_[partition]);
      }
      rounds_.ends.push_back(std::move(ends));
    }
  }

  [[nodiscard]] Cut find_cut() const {
    CutFinder finder(rounds_);
    for (std::size_t partition = 0; partition < kPartitions; ++partition) {
      for (std::int64_t offset = starts_[partition]; offset < rounds_.ends.back()[partition]; ++offset) {
        const Entry& entry = logs_[partition][static_cast<std::size_t>(offset)];
        const Transaction& transaction = transactions_[entry.transaction];
        const auto producer = static_cast<std::int64_t>(transaction.writer);
        if (entry.is_marker) {
          finder.add_marker(partition, producer, transaction.marker_epoch, offset, transaction.is_committed);
          continue;
        }
        finder.add_records(partition, producer, transaction.epoch, offset, offset);
        if (partition == kOffsets)
          finder.add_commit(partition, producer, {key_of(transaction.writer), {transaction.position}, offset});
      }
    }
    return finder.finish();
  }

  void check(const Cut& cut) const {
    std::map<std::size_t, std::int64_t> positions;
    std::set<std::size_t> interrupted;
    for (const Transaction& transaction : transactions_) {
      const auto restored = std::ranges::count_if(transaction.records, [&](Place at) { return is_restored(cut, at); });
      if (restored == 0) {
        if (transaction.is_committed) interrupted.insert(transaction.writer);
        continue;
      }
      ASSERT_TRUE(transaction.is_committed);
      ASSERT_EQ(restored, std::ssize(transaction.records)) << "a transaction is restored in part";
      ASSERT_FALSE(interrupted.contains(transaction.writer)) << "an earlier one of its producer is missing";
      positions[transaction.writer] = transaction.position;
    }
    for (std::size_t writer = 0; writer < kWriters; ++writer) {
      const auto replaced = cut.offsets.find(key_of(writer));
      const std::int64_t position = replaced == cut.offsets.end() ? listed_.at(writer) : replaced->second.value.offset;
      ASSERT_EQ(position, positions[writer]) << "the group disagrees with the output";
      const std::size_t input = key_of(writer).second;
      for (std::int64_t offset = 0; offset < position; ++offset) {
        const Entry& entry = logs_[input][static_cast<std::size_t>(offset)];
        if (entry.is_marker || !transactions_[entry.transaction].is_committed) continue;
        ASSERT_TRUE(is_restored(cut, {input, offset})) << "the input of a restored transaction is missing";
      }
    }
  }

 private:
  static constexpr std::size_t kPartitions = 5;
  static constexpr std::size_t kOffsets = kPartitions - 1;
  static constexpr std::size_t kWriters = 4;
  using Place = std::pair<std::size_t, std::int64_t>;

  struct Entry {
    std::size_t transaction = 0;
    bool is_marker = false;
  };
  struct Transaction {
    std::size_t writer = 0;
    std::int16_t epoch = 0;
    std::int16_t marker_epoch = 0;
    std::int64_t position = 0;
    std::vector<Place> records = {};
    std::set<std::size_t> unmarked = {};
    bool is_decided = false;
    bool is_committed = false;
  };
  struct Writer {
    bool raises_epoch = false;
    bool is_hidden = false;
    std::uint64_t marker_delay = 1;
    std::int16_t epoch = 0;
    std::int64_t position = 0;  // as OffsetFetch returns it
    std::optional<std::size_t> current;
  };

  static GroupPartition key_of(std::size_t writer) { return {std::to_string(writer), writer % kOffsets}; }

  [[nodiscard]] std::int64_t stable(std::size_t partition) const {
    const auto open = std::ranges::find_if(logs_[partition], [&](const Entry& entry) {
      return transactions_[entry.transaction].unmarked.contains(partition);
    });
    return open - logs_[partition].begin();
  }

  void write(std::size_t index, std::size_t partition) {
    transactions_[index].records.emplace_back(partition, std::ssize(logs_[partition]));
    transactions_[index].unmarked.insert(partition);
    logs_[partition].push_back({index, false});
  }

  void step() {
    const std::size_t id = random_.below(kWriters);
    Writer& writer = writers_[id];
    if (!writer.current) {
      writer.current = transactions_.size();
      const auto marker_epoch = static_cast<std::int16_t>(writer.epoch + (writer.raises_epoch ? 1 : 0));
      transactions_.push_back({id, std::exchange(writer.epoch, marker_epoch), marker_epoch, stable(key_of(id).second)});
      return;
    }
    Transaction& transaction = transactions_[*writer.current];
    if (!transaction.is_decided && transaction.unmarked.contains(kOffsets)) {
      transaction.is_decided = true;
      transaction.is_committed = random_.below(5) > 0;
    } else if (!transaction.is_decided) {
      write(*writer.current, random_.below(kPartitions));
    } else if (transaction.unmarked.empty()) {
      writer.current.reset();
    } else if (random_.below(writer.marker_delay) == 0) {
      const auto skipped = static_cast<std::ptrdiff_t>(random_.below(transaction.unmarked.size()));
      const std::size_t partition =
          transaction.unmarked.extract(std::next(transaction.unmarked.begin(), skipped)).value();
      logs_[partition].push_back({*writer.current, true});
      if (partition == kOffsets && transaction.is_committed) writer.position = transaction.position;
    }
  }

  void pause() {
    for (std::uint64_t steps = random_.below(pace_ + 1); steps > 0; --steps) step();
  }

  void list_transactions() {
    for (std::size_t id = 0; id < kWriters; ++id, pause()) {
      const Writer& writer = writers_[id];
      const bool is_idle = !writer.is_hidden && !(writer.current && transactions_[*writer.current].is_committed);
      if (is_idle) rounds_.idle[static_cast<std::int64_t>(id)] |= std::uint64_t{1} << rounds_.ends.size();
    }
  }

  [[nodiscard]] bool is_restored(const Cut& cut, Place at) const {
    const Transaction& transaction = transactions_[logs_[at.first][static_cast<std::size_t>(at.second)].transaction];
    if (at.second < starts_[at.first]) return transaction.is_committed;
    return at.second < rounds_.ends.back()[at.first] &&
           std::ranges::none_of(
               cut.hidden,
               [&](const HiddenRun& run) {
                 return run.partition == at.first && run.producer == static_cast<std::int64_t>(transaction.writer) &&
                        run.first <= at.second && at.second < run.marker;
               });
  }

  runtime::SeededRandom random_;
  std::uint64_t pace_;
  std::vector<std::vector<Entry>> logs_{kPartitions};
  std::vector<Writer> writers_{kWriters};
  std::vector<Transaction> transactions_;
  std::vector<std::int64_t> starts_;
  std::map<std::size_t, std::int64_t> listed_;
  Rounds rounds_;
};

TEST(CutFinder, EveryResolvedCutIsConsistent) {
  int resolved = 0;
  for (std::uint64_t seed = 1; seed <= 4'000; ++seed) {
    const ModelCluster cluster(seed, 1 + (seed % 7 * (seed % 5)), kMinRounds + (seed % 11));
    const Cut cut = cluster.find_cut();
    if (!cut.unresolved.empty()) continue;
    ++resolved;
    ASSERT_NO_FATAL_FAILURE(cluster.check(cut)) << "seed " << seed;
  }
  EXPECT_GT(resolved, 1'000);
  EXPECT_LT(resolved, 4'000);
}

TEST(CutFinder, ResolvesProducersThatNeverPause) {
  int resolved = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const ModelCluster cluster(seed, 2, kMaxRounds);
    const Cut cut = cluster.find_cut();
    resolved += cut.unresolved.empty() ? 1 : 0;
    if (cut.unresolved.empty()) ASSERT_NO_FATAL_FAILURE(cluster.check(cut)) << "seed " << seed;
  }
  EXPECT_GE(resolved, 190);
}

TEST(CutFinder, TakesPlainCommitsOnlyFromBeforeTheFirstRound) {
  CutFinder finder({.ends = {{1, 9}, {2, 9}, {2, 9}, {2, 9}}, .idle = {}});
  finder.add_commit(0, std::nullopt, {{"g", 1}, {5}, 0});
  finder.add_commit(0, std::nullopt, {{"g", 1}, {7}, 1});
  EXPECT_EQ(finder.finish().offsets.at({"g", 1}).value.offset, 5);
}

}  // namespace
}  // namespace dohle::backup
