#include <controller/partitions/partition_change_log.h>

#include <algorithm>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <controller/partitions/partition_change.h>

namespace dohle::metadata {
namespace {

struct EventKind {
  std::string_view plural;
  log::Level level;
};
// In the order of PartitionEvent.
constexpr std::array kEventKinds{EventKind{"ISR shrinks", log::Level::kInfo},
                                 EventKind{"ISR expansions", log::Level::kInfo},
                                 EventKind{"leader elections", log::Level::kInfo},
                                 EventKind{"unclean leader elections", log::Level::kWarn},
                                 EventKind{"partitions that lost their leader", log::Level::kWarn},
                                 EventKind{"log comparisons", log::Level::kInfo},
                                 EventKind{"partitions that wait for a complete replica", log::Level::kWarn}};

// Partitions with one replica follow their broker: a single node would list all of them at every start and stop.
struct SingleReplicaChanges {
  std::size_t count = 0;
  std::string first;

  void add(const std::string& name) {
    if (count++ == 0) first = name;
  }
  [[nodiscard]] std::string names() const {
    if (count == 1) return fmt::format("{}, which has one replica", first);
    return fmt::format("{} and {} more partition(s) with one replica", first, count - 1);
  }
};

}  // namespace

void PartitionChangeLog::on_change(const MetadataImage& before, const MetadataImage& after,
                                   const MetadataChanges& changes, runtime::MonotonicTime now) {
  SingleReplicaChanges elected;
  SingleReplicaChanges offline;
  for (const auto& [id, indexes] : changes.topics) {
    const TopicImage* old_topic = before.topics().find(id);
    const TopicImage* topic = after.topics().find(id);
    if (old_topic == nullptr || topic == nullptr) continue;
    for (const std::int32_t index : indexes) {
      const PartitionRegistration* old = old_topic->find(index);
      const PartitionRegistration* partition = topic->find(index);
      if (old == nullptr || partition == nullptr) continue;
      if (old->leader == partition->leader && std::ranges::is_permutation(old->isr, partition->isr)) continue;
      const std::string name = fmt::format("{}-{}", topic->name, index);
      if (old->replicas.size() > 1 || partition->replicas.size() > 1) {
        add_change(name, *old, *partition, now);
      } else if (old->leader != partition->leader) {
        (partition->has_leader() ? elected : offline).add(name);
      }
    }
  }
  if (elected.count > 0) sink_(log::Level::kInfo, fmt::format("Elected a leader for {}.", elected.names()));
  if (offline.count > 0) sink_(log::Level::kInfo, fmt::format("No leader for {}.", offline.names()));
}

void PartitionChangeLog::add_change(const std::string& name, const PartitionRegistration& before,
                                    const PartitionRegistration& after, runtime::MonotonicTime now) {
  const std::string isr = fmt::format("from [{}] to [{}]", fmt::join(before.isr, ","), fmt::join(after.isr, ","));
  if (before.leader == after.leader) {
    const bool shrinks = !std::ranges::all_of(before.isr, [&after](std::int32_t id) { return after.is_in_sync(id); });
    add(shrinks ? PartitionEvent::kIsrShrink : PartitionEvent::kIsrExpansion,
        fmt::format("{} ISR of {} {}.", shrinks ? "Shrinking" : "Expanding", name, isr), now);
  } else if (!after.has_leader()) {
    add(PartitionEvent::kOffline,
        fmt::format("No leader for {} after broker {}; ISR {}, ELR [{}].", name, before.leader, isr,
                    fmt::join(after.elr, ",")),
        now);
  } else if (is_unclean_election(before, after)) {
    add(PartitionEvent::kUncleanElection,
        fmt::format("Unclean leader election for {}: broker {} leads in epoch {} although it was in neither the ISR "
                    "[{}] nor the ELR [{}]. Acknowledged records may be lost.",
                    name, after.leader, after.leader_epoch, fmt::join(before.isr, ","), fmt::join(before.elr, ",")),
        now);
  } else {
    const std::string previous = before.has_leader() ? fmt::format(", replacing broker {}", before.leader) : "";
    add(PartitionEvent::kElection,
        fmt::format("Elected broker {} as leader of {} in epoch {}{}; ISR {}.", after.leader, name, after.leader_epoch,
                    previous, isr),
        now);
  }
}

void PartitionChangeLog::add(PartitionEvent event, const std::string& line, runtime::MonotonicTime now) {
  poll(now);
  const auto index = static_cast<std::size_t>(event);
  if (++counts_[index] <= kMaxLinesPerInterval) sink_(kEventKinds[index].level, line);
}

void PartitionChangeLog::poll(runtime::MonotonicTime now) {
  if (now < interval_end_) return;
  flush();
  interval_end_ = now + kInterval;
}

void PartitionChangeLog::flush() {
  static_assert(kEventKinds.size() == kEventCount);
  for (std::size_t i = 0; i < kEventCount; ++i) {
    const std::size_t count = std::exchange(counts_[i], 0);
    if (count <= kMaxLinesPerInterval) continue;
    sink_(kEventKinds[i].level, fmt::format("There were {} {}; only the first {} are logged.", count,
                                            kEventKinds[i].plural, kMaxLinesPerInterval));
  }
}

}  // namespace dohle::metadata
