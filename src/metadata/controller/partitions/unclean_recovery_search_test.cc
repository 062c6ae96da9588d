// A breadth-first search over every history of a partition with three replicas and min.insync.replicas=2, up to a
// bound on records and epochs. Wherever it has no leader, choose_recovery_leader() sees every set of running brokers.
#include <controller/partitions/unclean_recovery.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dohle::metadata {
namespace {

constexpr std::size_t kSearchReplicas = 3;
constexpr int kSearchRecords = 2;
constexpr int kSearchEpochs = 3;

// The epochs of the records as decimal digits: 13 is a record of epoch 1, followed by one of epoch 3.
using ModelLog = int;

int length_of(ModelLog log) { return log == 0 ? 0 : 1 + length_of(log / 10); }
ModelLog prefix_of(ModelLog log, int length) { return length_of(log) <= length ? log : prefix_of(log / 10, length); }
bool begins_with(ModelLog log, ModelLog prefix) { return prefix_of(log, length_of(prefix)) == prefix; }

// kComplete has left the ELR by a crash.
enum class Role : std::uint8_t { kLeader, kIsr, kElr, kComplete, kOther };

struct ModelReplica {
  Role role = Role::kIsr;
  ModelLog log = 0;
  bool was_last_leader = false;
  bool is_doubtful = false;

  [[nodiscard]] bool is_in_isr() const { return role <= Role::kIsr; }
  [[nodiscard]] int key() const {
    return (((log * 5) + std::to_underlying(role)) * 4) + (was_last_leader ? 1 : 0) + (is_doubtful ? 2 : 0);
  }
};

struct ModelState {
  std::array<ModelReplica, kSearchReplicas> replicas{ModelReplica{Role::kLeader}};
  ModelLog committed = 0;
  int epoch = 1;
  bool may_lose_disk = false;
  bool may_corrupt = false;

  [[nodiscard]] auto isr_size() const { return std::ranges::count_if(replicas, &ModelReplica::is_in_isr); }
  // The same for states that differ only in the order of the replicas.
  [[nodiscard]] std::int64_t key() const {
    std::array keys{replicas[0].key(), replicas[1].key(), replicas[2].key()};
    std::ranges::sort(keys);
    std::int64_t key = (((committed * 10) + epoch) * 4) + (may_lose_disk ? 1 : 0) + (may_corrupt ? 2 : 0);
    for (const int one : keys) key = (key * 10'000) + one;
    return key;
  }
  void elect(std::size_t index) {
    for (ModelReplica& replica : replicas) replica.was_last_leader = false;
    replicas[index].role = Role::kLeader;
    replicas[index].is_doubtful = false;
    ++epoch;
  }
  void forget_eligible() {
    for (ModelReplica& replica : replicas) replica.role = replica.is_in_isr() ? replica.role : Role::kOther;
  }
};

struct SearchOptions {
  bool flushes = true;
  bool loses_a_disk = false;
  bool reports_epochs = true;
  bool damages_ends = false;  // any number of torn writes, and corruption in one crash
  bool reports_doubt = true;
};

class ElectionSearch {
 public:
  explicit ElectionSearch(SearchOptions options) : options_(options) {
    add({.may_lose_disk = options.loses_a_disk, .may_corrupt = options.damages_ends}, "start");
    for (; current_ < states_.size(); ++current_) expand();
  }

  // The first history of each kind; empty if there is none.
  std::string false_clean_election;  // called lossless, and lost a committed record
  std::string avoidable_loss;        // another reported log had all committed records
  std::string needless_wait;  // all replicas reported and none was elected, or two intact witnesses and none cleanly
  int elections = 0;
  int diverged_elections = 0;  // in which neither of two reported logs began with the other

 private:
  struct Visit {
    ModelState state;
    std::size_t parent = 0;
    const char* action = "";
    std::size_t replica = 0;
  };

  void add(const ModelState& state, const char* action, std::size_t replica = 0) {
    if (seen_.insert(state.key()).second) states_.push_back({state, current_, action, replica});
  }

  void expand() {
    const ModelState state = states_[current_].state;
    const auto* leader = std::ranges::find(state.replicas, Role::kLeader, &ModelReplica::role);
    for (std::size_t index = 0; index < kSearchReplicas; ++index) {
      if (leader != state.replicas.end()) replicate(state, *leader, index);
      fail(state, index);
      const Role electable = state.isr_size() > 0 ? Role::kIsr : Role::kElr;
      if (leader != state.replicas.end() || state.replicas[index].role != electable) continue;
      if (!begins_with(state.replicas[index].log, state.committed)) note(false_clean_election, "the model is wrong");
      ModelState next = state;
      next.elect(index);
      if (next.epoch <= kSearchEpochs) add(next, "elect", index);
    }
    // Each broker is down, or has lost its high watermark, or has the highest one that it can have.
    for (int variant = 1; state.isr_size() == 0 && variant < 27; ++variant) {
      recover(state, {variant % 3, variant / 3 % 3, variant / 9});
    }
  }

  void replicate(const ModelState& state, const ModelReplica& leader, std::size_t index) {
    ModelState next = state;
    ModelReplica& replica = next.replicas[index];
    if (replica.role == Role::kLeader) {
      if (length_of(leader.log) < kSearchRecords) replica.log = (leader.log * 10) + state.epoch;
      add(next, "write", index);
      ModelLog replicated = leader.log;
      for (const ModelReplica& member : state.replicas) {
        while (member.is_in_isr() && !begins_with(member.log, replicated)) replicated /= 10;
      }
      next = state;
      next.committed = std::max(state.committed, replicated);
      if (state.isr_size() >= 2) add(next, "commit", index);
    } else if (replica.log != leader.log) {
      const bool has_diverged = !begins_with(leader.log, replica.log);
      replica.log = has_diverged ? replica.log / 10 : prefix_of(leader.log, length_of(replica.log) + 1);
      add(next, "fetch", index);
    } else {
      replica.role = Role::kIsr;
      replica.is_doubtful = false;
      next.forget_eligible();
      add(next, "join", index);
    }
  }

  void fail(const ModelState& state, std::size_t index) {
    ModelState next = state;
    ModelReplica& replica = next.replicas[index];
    if (replica.is_in_isr()) {
      replica.was_last_leader = replica.role == Role::kLeader;
      replica.role = state.isr_size() > 2 ? Role::kOther : Role::kElr;
      add(next, "fence", index);
      return;
    }
    replica.role = std::max(replica.role, Role::kComplete);
    add(next, "crash", index);
    if (options_.damages_ends) damage_end(next, index);
    replica.log /= 10;
    if (!options_.flushes) add(next, "lose-last-record", index);
    replica = {Role::kOther};
    if (std::exchange(next.may_lose_disk, false)) add(next, "lose-disk", index);
  }

  void damage_end(ModelState next, std::size_t index) {
    ModelReplica& replica = next.replicas[index];
    replica.is_doubtful = true;
    add(next, "tear-write", index);
    if (!std::exchange(next.may_corrupt, false)) return;
    while (replica.log != 0) {
      replica.log /= 10;
      add(next, "corrupt", index);
    }
  }

  [[nodiscard]] ReplicaLog report(ModelLog log, ModelLog committed) const {
    ReplicaLog out{.end_offset = length_of(log), .flushes = options_.flushes};
    while (!begins_with(log, committed)) committed /= 10;
    out.high_watermark = length_of(committed);
    if (log != 0) out.last_epoch = log % 10;
    for (; log != 0 && options_.reports_epochs; log /= 10) {
      if (log % 10 != log / 10 % 10) out.epoch_starts[length_of(log) - 1] = log % 10;
    }
    return out;
  }

  void recover(const ModelState& state, const std::array<int, kSearchReplicas>& variants) {
    RecoveryState seen{.waited = kRecoveryShortWait};
    std::vector<ModelLog> logs;
    int witnesses = 0;
    for (std::size_t index = 0; index < kSearchReplicas; ++index) {
      const ModelReplica& replica = state.replicas[index];
      const bool is_online = variants[index] > 0;
      if (is_online && replica.role == Role::kElr) return;  // it is elected without a comparison
      ReplicaState& one = seen.replicas.emplace_back();
      one.broker = static_cast<std::int32_t>(index);
      one.eligible = replica.role == Role::kElr;
      one.was_complete = replica.role != Role::kOther || replica.was_last_leader;
      one.online = one.directory_has_data = is_online;
      if (!is_online) continue;
      one.log = report(replica.log, variants[index] == 2 ? state.committed : 0);
      one.log->is_doubtful = replica.is_doubtful && options_.reports_doubt;
      if (variants[index] == 2 && one.log->high_watermark == 0) return;  // the same as variant 1
      logs.push_back(replica.log);
      witnesses += options_.flushes && one.was_complete && begins_with(replica.log, state.committed) ? 1 : 0;
    }
    const auto choice = choose_recovery_leader(seen);
    const bool is_delayed = !choice && logs.size() == kSearchReplicas;
    const bool is_unproven = witnesses >= 2 && (!choice || !choice->lossless);
    if (is_delayed || is_unproven) note(needless_wait, describe_replica_logs(seen));
    if (choice) judge(state, seen, *choice, logs);
  }

  void judge(const ModelState& state, const RecoveryState& seen, const RecoveryChoice& choice,
             const std::vector<ModelLog>& logs) {
    const auto index = static_cast<std::size_t>(choice.leader);
    const ModelLog elected = state.replicas[index].log;
    ++elections;
    const auto diverges = [elected](ModelLog log) { return !begins_with(log, elected) && !begins_with(elected, log); };
    diverged_elections += std::ranges::any_of(logs, diverges) ? 1 : 0;
    const auto has_all = [&state](ModelLog log) { return begins_with(log, state.committed); };
    if (!has_all(elected)) {
      const std::string outcome = fmt::format("elected {}: {}", index, describe_replica_logs(seen));
      if (choice.lossless) note(false_clean_election, outcome);
      if (std::ranges::any_of(logs, has_all)) note(avoidable_loss, outcome);
      return;
    }
    ModelState next = state;
    next.elect(index);
    if (!choice.lossless) next.forget_eligible();
    if (next.epoch <= kSearchEpochs) add(next, "recover", index);
  }

  void note(std::string& finding, const std::string& outcome) const {
    if (!finding.empty()) return;
    finding = outcome;
    for (std::size_t at = current_; at != 0; at = states_[at].parent) {
      finding = fmt::format("{} {}, {}", states_[at].action, states_[at].replica, finding);
    }
  }

  SearchOptions options_;
  std::vector<Visit> states_;
  std::set<std::int64_t> seen_;
  std::size_t current_ = 0;
};

void expect_sound_elections(const SearchOptions& options) {
  const ElectionSearch search(options);
  EXPECT_EQ(search.false_clean_election, "");
  EXPECT_EQ(search.avoidable_loss, "");
  EXPECT_EQ(search.needless_wait, "");
  EXPECT_GT(search.elections, 1000);
  EXPECT_GT(search.diverged_elections, 100);
}

TEST(ElectionSearchTest, WithFlushingNoElectionLosesARecord) { expect_sound_elections({}); }

TEST(ElectionSearchTest, WithFlushingOneLostDiskLosesNoRecord) { expect_sound_elections({.loses_a_disk = true}); }

TEST(ElectionSearchTest, WithoutFlushingALogWithAllCommittedRecordsWins) { expect_sound_elections({.flushes = false}); }

TEST(ElectionSearchTest, ACorruptEndNeverWinsACleanElection) { expect_sound_elections({.damages_ends = true}); }

// The reason for ReplicaLog::is_doubtful.
TEST(ElectionSearchTest, AnUnreportedCorruptEndWinsACleanElection) {
  EXPECT_NE(ElectionSearch({.damages_ends = true, .reports_doubt = false}).false_clean_election, "");
}

// The reason for ReplicaLog::epoch_starts, and a check that the search can find a loss.
TEST(ElectionSearchTest, TheLastEpochAloneCannotShowThatALogContinuesAnother) {
  const ElectionSearch search({.flushes = false, .reports_epochs = false});
  EXPECT_EQ(search.false_clean_election, "");
  EXPECT_NE(search.avoidable_loss, "");
}

}  // namespace
}  // namespace dohle::metadata
