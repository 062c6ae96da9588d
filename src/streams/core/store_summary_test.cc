#include "core/store_summary.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class StoreUpgrade : public ::testing::Test {
 protected:
  using Define = std::function<void(StreamsBuilder&)>;

  static KGroupedStream<std::string, std::string> groups(StreamsBuilder& builder, const std::string& topic = "a") {
    return builder.stream<std::string, std::string>(topic).group_by_key();
  }
  static void count(StreamsBuilder& builder) { groups(builder).count({.name = "counts"}); }

  static TopologyPlan plan_of(const Define& define, Settings settings) {
    StreamsBuilder builder;
    define(builder);
    settings["application.id"] = "app";
    return **plan_topology(builder.build(settings), settings);
  }

  // Creates its changelogs, and commits.
  void run(const Define& define, const Settings& settings = {}) {
    const TopologyPlan plan = plan_of(define, settings);
    CommitMetadata metadata;
    for (const Subtopology& subtopology : plan.subtopologies) {
      for (const InternalTopic& topic : subtopology.changelog_topics)
        topics_.try_emplace(topic.name, dohle::Uuid{1, ++ids_});
      for (const StoreSummary& store : summarize_stores(plan, subtopology, topics_)) metadata.stores.push_back(store);
    }
    previous_ = CommitMetadata::decode(metadata.encode()).stores;
  }
  StoreChanges upgrade(const Define& define, const Settings& settings = {}) {
    return compare_stores(plan_of(define, settings), previous_, topics_);
  }

  TopicIds topics_;
  std::uint64_t ids_ = 0;
  std::vector<StoreSummary> previous_;
};

TEST_F(StoreUpgrade, KeepsANamedStoreWhateverIsAddedAroundIt) {
  run(count);
  const StoreChanges changes = upgrade([](StreamsBuilder& builder) {
    builder.stream<std::string, std::string>("b").to("out");
    groups(builder).count({.name = "more"});
    groups(builder).count({.name = "counts", .store_type = StoreType::kInMemory});
  });
  EXPECT_THAT(changes.errors, IsEmpty());
  EXPECT_THAT(changes.removed, IsEmpty());
  EXPECT_THAT(changes.added, ElementsAre("more"));
}

TEST_F(StoreUpgrade, ReportsARenumberedStoreUntilItHasItsOldNameOrIsDeleted) {
  const std::string name = "KSTREAM-AGGREGATE-STATE-STORE-0000000001";
  const auto with_source = [](const std::string& store) {
    return [store](StreamsBuilder& builder) {
      builder.stream<std::string, std::string>("b").to("out");
      groups(builder).count({.name = store});
    };
  };
  run([](StreamsBuilder& builder) { groups(builder).count(); });
  EXPECT_THAT(upgrade(with_source("")).errors, ElementsAre(HasSubstr("Store " + name + " cannot be kept")));
  EXPECT_THAT(upgrade(with_source(name)).errors, IsEmpty());
  topics_.clear();
  EXPECT_THAT(upgrade(with_source("")).errors, IsEmpty());
}

TEST_F(StoreUpgrade, ReportsGeneratedNamesThatHaveChangedPlaces) {
  const auto count_each = [](const std::vector<std::string>& topics) {
    return [topics](StreamsBuilder& builder) {
      for (const std::string& topic : topics) {
        builder.stream<std::string, std::string>(topic)
            .group_by([](const std::string& value) { return value; })
            .count();
      }
    };
  };
  run(count_each({"a", "b"}));
  EXPECT_THAT(upgrade(count_each({"b", "a"})).errors,
              ElementsAre(HasSubstr("other source"), HasSubstr("other source")));
  EXPECT_THAT(upgrade(count_each({"c", "b"})).errors, IsEmpty());
}

TEST_F(StoreUpgrade, ReportsRecordsOfAnotherFormatUntilTheChangelogIsRecreated) {
  const auto windows = [](std::int64_t size_ms, std::int64_t grace_ms) {
    return [=](StreamsBuilder& builder) {
      groups(builder)
          .windowed_by(TimeWindows::of_size_and_grace(Duration(size_ms), Duration(grace_ms)))
          .count({.name = "counts"});
    };
  };
  const auto sum = [](StreamsBuilder& builder) {
    groups(builder).aggregate([] { return 0.0; }, [](const std::string&, double all) { return all; },
                              {.name = "counts"});
  };
  run(count);
  EXPECT_THAT(upgrade(windows(10, 0)).errors, ElementsAre(HasSubstr("a key-value store and is now a window store")));
  EXPECT_THAT(upgrade(sum).errors, ElementsAre(HasSubstr("values were int64 and are now double")));
  topics_["app-counts-changelog"] = {2, 2};
  EXPECT_THAT(upgrade(sum).errors, IsEmpty());
  run(windows(10, 0));
  EXPECT_THAT(upgrade(windows(10, 5)).errors, IsEmpty());
  EXPECT_THAT(upgrade(windows(20, 0)).errors, ElementsAre(HasSubstr("10 ms long and are now 20 ms")));
}

TEST_F(StoreUpgrade, ARemovedStoreIsAWarningAndALostChangelogAnError) {
  run(count);
  const StoreChanges changes = upgrade([](StreamsBuilder& builder) { groups(builder, "b").count(); });
  EXPECT_THAT(changes.errors, IsEmpty());
  EXPECT_THAT(changes.removed, ElementsAre(AllOf(HasSubstr("Store counts"), HasSubstr("app-counts-changelog"))));
  const auto unlogged = [](StreamsBuilder& builder) { groups(builder).count({.name = "counts", .logging = false}); };
  EXPECT_THAT(upgrade(unlogged).errors, ElementsAre(HasSubstr("no longer has a changelog")));
}

TEST_F(StoreUpgrade, ATableCanMoveToItsSourceTopicButNotBack) {
  const auto table = [](StreamsBuilder& builder) { builder.table<std::string, std::string>("a", {.name = "rows"}); };
  const Settings optimized = {{"topology.optimization", "all"}};
  run(table);
  EXPECT_THAT(upgrade(table, optimized).errors, IsEmpty());
  run(table, optimized);
  EXPECT_THAT(upgrade(table).errors, ElementsAre(HasSubstr("The table of topic a cannot be kept")));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
