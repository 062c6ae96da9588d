// What people set: of a worker, and as the offset of a source.
#include "config/worker_settings.h"

#include <connect/plugins.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugins/validation.h"
#include "rest/rest_face.h"

namespace dohle::connect {
namespace {

TEST(WorkerSettings, NamesThoseWithoutEffect) {
  EXPECT_THAT(worker_settings_without_effect({{"bootstrap.servers", "a:1"},
                                              {"group.id", "g"},
                                              {"offset.storage.file.filename", "f"},
                                              {"key.converter.schemas.enable", "true"},
                                              {"consumer.max.poll.records", "1"},
                                              {"config.providers.env.class", "x"},
                                              {"offset.flush.interval.ms", "1"},
                                              {"rest.port", "8083"}}),
              testing::ElementsAre("offset.flush.interval.ms", "rest.port"));
}

TEST(HeaderConverterSettings, HaveNoEffectWithoutTheClassBesideThem) {
  const Plugin& plugin = *find_plugin("MirrorSourceConnector");
  PropertyMap settings{{"header.converter.schemas.enable", "false"}};
  EXPECT_THAT(worker_settings_without_effect(settings), testing::ElementsAre("header.converter.schemas.enable"));
  EXPECT_THAT(without_effect(plugin, settings), testing::ElementsAre("header.converter.schemas.enable"));
  settings["header.converter"] = "JsonConverter";
  EXPECT_THAT(worker_settings_without_effect(settings), testing::IsEmpty());
  EXPECT_THAT(without_effect(plugin, settings), testing::IsEmpty());
}

TEST(WorkerSettings, HaveThoseOfTheirTopics) {
  EXPECT_EQ(settings_of_topic({{"offset.storage.topic", "a"},
                               {"offset.storage.partitions", "5"},
                               {"offset.storage.min.insync.replicas", "2"},
                               {"status.storage.min.insync.replicas", "1"}},
                              "offset"),
            (PropertyMap{{"min.insync.replicas", "2"}}));
}

TEST(SourceOffsets, AreWhatTheConnectorWrites) {
  const std::string file = "org.apache.kafka.connect.file.FileStreamSourceConnector";
  const Value partition = object({{"filename", "a"}});
  EXPECT_TRUE(check_source_offsets(file, {{partition, object({{"position", 0}})}, {partition, Value()}}));
  EXPECT_TRUE(check_source_offsets("another", {{partition, object({{"x", "y"}})}}));
  for (const Value& offset : {object({{"position", "4"}}), object({{"position", -1}}), object({{"place", 4}})}) {
    EXPECT_FALSE(check_source_offsets(file, {{partition, offset}}));
  }
  EXPECT_FALSE(check_source_offsets(file, {{object({{"file", "a"}}), object({{"position", 0}})}}));
}

}  // namespace
}  // namespace dohle::connect
