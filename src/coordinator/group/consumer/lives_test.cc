// Random lives of a consumer group: members join, fall silent, leave and come back, topics grow, writes fail, and the
// coordinator restarts. All along no partition has two owners and nobody commits what is not its own; in the end
// everything is read by somebody.
#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

#include "test_consumer.h"

namespace dohle::coordinator {
namespace {

class Lives : public testing::TestWithParam<std::uint64_t> {
 protected:
  Lives() : random(GetParam()) {
    tester.topics.set("orders", 5);
    tester.topics.set("bills", 3);
    for (int i = 0; i < 5; ++i) {
      consumers.push_back(std::make_unique<TestConsumer>(tester, "member-" + std::to_string(i)));
      if (i < 2) consumers.back()->instance = "static-" + std::to_string(i);
      if (i == 4) consumers.back()->pattern = ".*s";
      if (i == 3) consumers.back()->assignor = "range";
    }
  }

  [[nodiscard]] std::uint64_t roll(std::uint64_t sides) { return random.below(sides); }
  [[nodiscard]] ConsumerGroup* group() { return tester.machine->groups().find_as<ConsumerGroup>("group"); }

  void check() {
    if (group() == nullptr) return;
    std::map<std::pair<Uuid, std::int32_t>, std::string> owners;
    for (const auto& [id, member] : group()->members()) {
      for (const auto* partitions : {&member->assigned, &member->revoking}) {
        for (const auto& [topic, epochs] : *partitions) {
          for (const auto& [partition, epoch] : epochs) {
            const auto [at, alone] = owners.try_emplace({topic, partition}, id);
            EXPECT_TRUE(alone) << partition << " is " << at->second << "'s and " << id << "'s";
            EXPECT_TRUE(group()->is_owned(topic, partition));
          }
        }
      }
    }
  }

  void commit(TestConsumer& consumer) {
    const std::string topic = roll(2) == 0 ? "orders" : "bills";
    const auto partition = static_cast<std::int32_t>(roll(3));
    const std::int32_t epoch = consumer.epoch - static_cast<std::int32_t>(roll(3));
    const std::int64_t before = tester.committed(topic, partition);
    const ErrorCode error = consumer.commit(topic, partition, before + 1, epoch);
    if (error != ErrorCode::kNone) {
      EXPECT_EQ(tester.committed(topic, partition), before);
      return;
    }
    const MemberRef member = group() == nullptr ? nullptr : group()->find(consumer.id);
    if (member == nullptr) {
      EXPECT_TRUE(epoch < 0 && (group() == nullptr || group()->is_empty())) << "nobody of this group";
    } else if (epoch != member->epoch) {
      const Uuid id = tester.topics.find_topic(topic)->id;
      EXPECT_TRUE(holds(member->assigned, id, partition) || holds(member->revoking, id, partition));
    }
  }

  void step() {
    TestConsumer& consumer = *consumers[roll(consumers.size())];
    switch (roll(20)) {
      case 0:
        tester.restart();
        break;
      case 1:
        tester.fail_writes = ErrorCode::kNotCoordinator;
        (void)consumer.beat();
        consumer.epoch = 0;  // its answer never came
        tester.fail_writes.reset();
        break;
      case 2:
        (void)consumer.leave(consumer.instance && roll(2) == 0 ? kStaticLeavingEpoch : kLeavingEpoch);
        break;
      case 3:
        tester.advance(static_cast<std::int64_t>(roll(50'000)));
        break;
      case 4:
        tester.topics.set("orders", std::min(tester.topics.find_topic("orders")->partitions + 1, 12));
        break;
      case 5:
        consumer.subscribe(roll(2) == 0 ? std::vector<std::string>{"orders"}
                                        : std::vector<std::string>{"orders", "bills"});
        break;
      case 6:
        consumer.clings = roll(2) == 0;
        break;
      case 7:
      case 8:
      case 9:
        commit(consumer);
        break;
      default:
        (void)consumer.beat();
        tester.advance(static_cast<std::int64_t>(roll(2'000)));
        break;
    }
  }

  GroupTester tester;
  runtime::SeededRandom random;
  std::vector<std::unique_ptr<TestConsumer>> consumers;
};
INSTANTIATE_TEST_SUITE_P(Seeds, Lives, testing::Range<std::uint64_t>(1, 61));

TEST_P(Lives, OneOwnerEachAndAllAreRead) {
  for (int i = 0; i < 400 && !HasFailure(); ++i) {
    step();
    check();
  }
  std::vector<TestConsumer*> alive;
  for (auto& consumer : consumers) {
    consumer->clings = false;
    alive.push_back(consumer.get());
  }
  alive.front()->subscribe({"orders", "bills"});
  // Longer than any session, rebalance time-out and refresh of expressions.
  settle(tester, alive, 60);
  ASSERT_NE(group(), nullptr);
  EXPECT_EQ(group()->state_name(), "Stable");
  std::size_t owned = 0;
  for (const auto* consumer : alive) owned += consumer->count();
  EXPECT_EQ(owned, static_cast<std::size_t>(tester.topics.find_topic("orders")->partitions + 3));
  check();
}

}  // namespace
}  // namespace dohle::coordinator
