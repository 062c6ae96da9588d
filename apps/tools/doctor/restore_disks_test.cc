// Whole clusters in memory are copied node by node, restored and started, in generated orders.
#include "doctor/restore_disks.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <base/log.h>
#include <broker/node.h>
#include <client/admin.h>
#include <client/consumer.h>
#include <client/producer.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <metadata/storage_format.h>
#include <protocol/messages/create_topics_request.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::app {
namespace {

using runtime::Task;
using ::testing::IsEmpty;
using ::testing::IsSupersetOf;
using namespace std::chrono_literals;

using NodeOrder = std::vector<std::size_t>;
using DiskCopy = std::map<std::string, std::string>;  // content by path
using Values = std::set<std::string>;

constexpr std::size_t kBrokers = 3;
constexpr std::int32_t kPartitions = 4;  // 0 is on all brokers, and each of the others on one

// Brokers 0 to 2. Node 3 is the controller, or else all brokers are.
broker::config::ServerConfig restored_node_config(std::size_t id, bool is_combined) {
  const std::string clients = fmt::format("PLAINTEXT://node{}:9092", id);
  const std::string quorum = fmt::format("CONTROLLER://node{}:9093", id);
  const bool is_broker = id < kBrokers;
  return broker::config::ServerConfig::from(
             {{"node.id", std::to_string(id)},
              {"process.roles", is_combined ? "broker,controller"
                                : is_broker ? "broker"
                                            : "controller"},
              {"listeners", is_combined ? clients + "," + quorum
                            : is_broker ? clients
                                        : quorum},
              {"controller.listener.names", "CONTROLLER"},
              {"controller.quorum.voters", is_combined ? "0@node0:9093,1@node1:9093,2@node2:9093" : "3@node3:9093"},
              {"log.dirs", "/data"},
              {"log.dir.reserve.bytes", "0"},
              {"log.dir.journal.bytes", "1048576"},
              {"metadata.max.idle.interval.ms", "0"},
              {"min.insync.replicas", "2"},
              // So that its copy can be older than a partition's.
              {"transaction.state.log.replication.factor", "1"},
              {"transaction.state.log.min.isr", "1"},
              {"transaction.state.log.num.partitions", "1"}})
      .value();
}

class RestoredNode {
 public:
  RestoredNode(runtime::MemoryWorld& world, std::size_t id, bool is_combined)
      : config(restored_node_config(id, is_combined)),
        disk(world.clock()),
        shards_(world, {.machine = fmt::format("node{}", id), .files = &disk}) {
    std::ostringstream output;
    metadata::StorageTool tool{disk, world.random(), world.clock(), output, output};
    metadata::StorageSettings settings;
    settings.node_id = config.node_id();
    settings.log_dirs = config.log_dirs();
    settings.metadata_log_dir = config.metadata_log_dir();
    settings.is_controller = config.is_controller();
    settings.has_static_voters = true;
    metadata::FormatOptions options;
    options.cluster_id = "AAAAAAAAQACAAAAAAAAAAQ";
    EXPECT_EQ(tool.format(settings, options), 0) << output.str();
  }

  void begin_start() {
    const auto scope = shards_.enter(0);
    runtime::spawn(start());
  }
  void wait_until_started() {
    shards_.run_until([this] { return node_ != nullptr; }, 2min);
  }
  void stop() {
    shards_.run(0, [this] { return node_->stop(); });
    const auto scope = shards_.enter(0);
    node_.reset();
  }
  DiskCopy copy() {
    DiskCopy files;
    for (const std::string& path : disk.files_below("/data")) files[path] = disk.content(path).value();
    return files;
  }
  void replace_disk(const DiskCopy& files) {
    ASSERT_TRUE(disk.remove_all("/data"));
    for (const auto& [path, content] : files) {
      ASSERT_TRUE(disk.create_directories(path.substr(0, path.rfind('/'))));
      ASSERT_TRUE(runtime::write_file_atomically(disk, path, content));
    }
  }

  broker::config::ServerConfig config;
  runtime::MemoryFileSystem disk;

 private:
  Task<void> start() {
    broker::NodeOptions options;
    options.fatal = [](const std::string& why) { ADD_FAILURE() << why; };
    auto node = co_await broker::Node::start(shards_, config, std::move(options));
    if (node) node_ = std::move(*node);
    if (!node) ADD_FAILURE() << node.error().message;
  }

  runtime::MemoryShards shards_;
  std::unique_ptr<broker::Node> node_;
};

// Each call uses new clients, which get new producer ids or epochs.
class RestoredCluster {
 public:
  RestoredCluster(bool is_combined, std::uint64_t seed)
      : world(seed), client_files_(world.clock()), client_(world, {.machine = "client", .files = &client_files_}) {
    log::configure(log::Level::kError, log::Format::kText);
    for (std::size_t id = 0; id < (is_combined ? kBrokers : kBrokers + 1); ++id) {
      nodes.push_back(std::make_unique<RestoredNode>(world, id, is_combined));
    }
    for (const auto& node : nodes) node->begin_start();
    wait_until_started();
    create_topic("t");
  }
  ~RestoredCluster() { log::configure(log::Level::kWarn, log::Format::kText); }

  void wait_until_started() {
    for (const auto& node : nodes) node->wait_until_started();
    world.advance(3s);  // for elections, and for the ISRs to fill
  }
  void stop() {
    for (const auto& node : nodes) node->stop();
  }
  void create_topic(const std::string& name) {
    with_client([&name](client::Cluster* cluster) { return create(cluster, name); });
  }
  // Writes a record to each partition with each kind of producer, and returns the acknowledged ones.
  Values write(const std::string& round) {
    Values acknowledged;
    for (const bool is_transactional : {false, true}) {
      with_client([&](client::Cluster* cluster) { return produce(cluster, round, is_transactional, &acknowledged); });
    }
    return acknowledged;
  }
  Values read(const std::string& isolation) {
    Values values;
    with_client([&](client::Cluster* cluster) { return consume(cluster, isolation, &values); });
    return values;
  }
  // The leader epoch of each partition, by topic.
  std::map<std::string, std::vector<std::int32_t>> leader_epochs() {
    std::map<std::string, std::vector<std::int32_t>> epochs;
    with_client([&epochs](client::Cluster* cluster) { return describe(cluster, &epochs); });
    return epochs;
  }

  runtime::MemoryWorld world;
  std::vector<std::unique_ptr<RestoredNode>> nodes;

 private:
  static client::Properties properties(client::Properties more = {}) {
    more["bootstrap.servers"] = "node0:9092,node1:9092,node2:9092";
    return more;
  }
  template <typename F>
  void with_client(F work) {
    std::optional<client::Cluster> cluster;
    client_.run(
        0, [&] { return work(&cluster.emplace(client_.at(0), client::ClientConfig::from(properties()).value())); });
    client_.run(0, [&cluster] { return cluster->close(); });
    const auto scope = client_.enter(0);
    cluster.reset();
  }

  static Task<void> create(client::Cluster* cluster, std::string name) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = -1;
    topic.assignments.push_back({0, {0, 1, 2}, {}});
    for (std::int32_t index = 1; index < kPartitions && name == "t"; ++index) {
      topic.assignments.push_back({index, {0, 1, 2}, {}});
    }
    // A segment for each batch.
    topic.configs.push_back({.name = "segment.ms", .value = Text("1")});
    client::Admin admin(*cluster);
    const auto response = co_await admin.call(request);
    EXPECT_TRUE(response && (*response)->topics.at(0).error_code == 0);
    std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> single;
    for (std::int32_t index = 1; index < kPartitions && name == "t"; ++index) single[{name, index}] = {{index - 1}};
    if (!single.empty()) EXPECT_TRUE(co_await admin.alter_reassignments(single));
  }

  static Task<void> produce(client::Cluster* cluster, std::string round, bool is_transactional, Values* acknowledged) {
    client::Properties settings{
        {"max.block.ms", "5000"}, {"request.timeout.ms", "2000"}, {"delivery.timeout.ms", "5000"}};
    if (is_transactional) settings["transactional.id"] = "tx";
    client::Producer producer(*cluster, client::ProducerConfig::from(properties(settings)).value());
    bool is_ok = !is_transactional || ((co_await producer.init_transactions()) && producer.begin_transaction());
    Values sent;
    for (std::int32_t index = 0; index < kPartitions && is_ok; ++index) {
      const std::string value = fmt::format("{}/{}/{}", index, round, is_transactional ? "tx" : "idempotent");
      is_ok =
          (co_await producer.send_and_wait({.topic = "t", .partition = index, .value = as_bytes(value)})).has_value();
      if (is_ok) sent.insert(value);
    }
    if (is_transactional && !(is_ok && (co_await producer.commit_transaction()))) sent.clear();
    acknowledged->merge(sent);
    co_await producer.close(1000);
    co_await runtime::sleep_for(100ms);  // for the markers
  }

  static Task<void> consume(client::Cluster* cluster, std::string isolation, Values* values) {
    const auto settings = properties({{"isolation.level", isolation}, {"auto.offset.reset", "earliest"}});
    client::Consumer consumer(*cluster, client::ConsumerConfig::from(settings).value());
    consumer.assign({{"t", 0}, {"t", 1}, {"t", 2}, {"t", 3}});
    for (bool has_more = true; has_more;) {
      const auto records = (co_await consumer.poll(2000)).value();
      for (const auto& record : records) EXPECT_TRUE(values->emplace(as_text(record.value.value_or(Bytes()))).second);
      has_more = !records.empty();
    }
    co_await consumer.close();
  }

  static Task<void> describe(client::Cluster* cluster, std::map<std::string, std::vector<std::int32_t>>* epochs) {
    client::Admin admin(*cluster);
    const auto response = (co_await admin.describe_topics(std::nullopt)).value();
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions)
        (*epochs)[topic.name.value_or(Text()).str()].push_back(partition.leader_epoch);
    }
  }

  runtime::MemoryFileSystem client_files_;
  runtime::MemoryShards client_;
};

struct Backups {
  std::map<std::size_t, DiskCopy> disks;
  Values records;                     // acknowledged, and in some copy
  std::string topic;                  // the newest in a controller's copy
  std::int32_t max_leader_epoch = 0;  // of the whole run, which goes on after the copies
};

Backups run_and_copy(RestoredCluster& cluster, const NodeOrder& order) {
  Backups backups;
  Values written;
  for (const std::size_t id : order) {
    RestoredNode& node = *cluster.nodes[id];
    const Values round = cluster.write(fmt::format("before-copy-{}", id));
    EXPECT_EQ(round.size(), 2U * kPartitions);
    written.insert(round.begin(), round.end());
    if (node.config.is_controller()) cluster.create_topic(backups.topic = fmt::format("before-copy-{}", id));
    cluster.world.advance(100ms);
    node.stop();
    backups.disks[id] = node.copy();
    for (const std::string& value : written) {
      const auto partition = static_cast<std::size_t>(value[0] - '0');
      if (node.config.is_broker() && (partition == 0 || partition == id + 1)) backups.records.insert(value);
    }
    node.begin_start();
    cluster.wait_until_started();
  }
  cluster.write("lost");
  backups.max_leader_epoch = std::ranges::max(cluster.leader_epochs().at("t"));
  cluster.stop();
  return backups;
}

void restore_and_start(RestoredCluster& cluster, const Backups& backups, const NodeOrder& order, bool with_step) {
  for (const auto& [id, files] : backups.disks) {
    RestoredNode& node = *cluster.nodes[id];
    node.replace_disk(files);
    cluster.world.advance(2s);
    if (with_step) {
      const Diagnosis copy = check_copy(node.disk, node.config).value();
      EXPECT_TRUE(copy.is_sound() && copy.can_be_taken_over()) << diagnosis_text(copy);
      EXPECT_TRUE(declare_restore(node.disk, node.config, copy, cluster.world.clock().wall_ms()));
    } else if (!node.config.is_controller()) {
      EXPECT_TRUE(node.disk.remove_all("/data/__cluster_metadata-0"));  // as the broker would demand
    }
  }
  for (const std::size_t id : order) {
    cluster.nodes[id]->begin_start();
    cluster.world.advance(11s);  // longer than a session, so that this node could take over alone
  }
  cluster.wait_until_started();
}

void check_restore(const NodeOrder& copy_order, const std::vector<NodeOrder>& start_orders, bool with_step) {
  RestoredCluster cluster(copy_order.size() == kBrokers, copy_order[0] * 4 + copy_order[1]);
  const Backups backups = run_and_copy(cluster, copy_order);
  std::int32_t max_leader_epoch = backups.max_leader_epoch;
  for (const NodeOrder& start_order : start_orders) {
    SCOPED_TRACE(fmt::format("copied in the order {}, started in the order {}", copy_order, start_order));
    restore_and_start(cluster, backups, start_order, with_step);
    Values acknowledged;
    for (int round = 0; round < 3; ++round) acknowledged.merge(cluster.write(fmt::format("after-{}", round)));
    if (with_step) {
      EXPECT_EQ(acknowledged.size(), 6U * kPartitions);
      acknowledged.insert(backups.records.begin(), backups.records.end());
      EXPECT_EQ(cluster.read("read_committed"), acknowledged);
      const auto epochs = cluster.leader_epochs();
      EXPECT_TRUE(epochs.contains(backups.topic));
      EXPECT_GT(std::ranges::min(epochs.at("t")), max_leader_epoch);
      max_leader_epoch = std::ranges::max(epochs.at("t"));
    } else {
      EXPECT_GE(acknowledged.size(), 3U * kPartitions);  // transactions may be rejected
      EXPECT_THAT(cluster.read("read_uncommitted"), IsSupersetOf(acknowledged));
    }
    cluster.stop();
    for (const auto& node : cluster.nodes)
      EXPECT_FALSE(node->disk.exists("/data/__cluster_metadata-0/quorum-restored"));
  }
}

// Every order of copying, each with `starts` orders of starting. Every order of starting occurs too.
void check_orders(std::size_t nodes, std::size_t starts, bool with_step) {
  std::vector<NodeOrder> orders;
  NodeOrder order(nodes);
  std::iota(order.begin(), order.end(), 0);
  do orders.push_back(order);
  while (std::ranges::next_permutation(order).found);
  for (std::size_t i = 0; i < orders.size() && !::testing::Test::HasFailure(); ++i) {
    std::vector<NodeOrder> start_orders(starts);
    for (std::size_t k = 0; k < starts; ++k) start_orders[k] = orders[(5 * i + k) % orders.size()];
    check_restore(orders[i], start_orders, with_step);
  }
}

TEST(RestoreDisks, CombinedNodesKeepAllThatWasCopied) { check_orders(3, 6, true); }
TEST(RestoreDisks, DedicatedControllerKeepsAllThatWasCopied) { check_orders(4, 1, true); }
TEST(RestoreDisks, WithoutTheStepNewRecordsAreStoredOrRejected) { check_orders(4, 1, false); }
// All 576 pairs of orders. A long case of tests/cluster/runbooks runs it.
TEST(RestoreDisks, DISABLED_AllPairsOfOrders) {
  for (const bool with_step : {true, false}) check_orders(4, 24, with_step);
}

TEST(RestoreDisks, IsCancelledIfAnUnpreparedControllerIsElected) {
  RestoredCluster cluster(true, 1);
  Backups backups = run_and_copy(cluster, {0, 1, 2});
  cluster.nodes[2]->replace_disk(backups.disks.extract(2).mapped());
  restore_and_start(cluster, backups, {0, 1, 2}, true);
  // The others elect a controller that was prepared.
  cluster.nodes[2]->stop();
  cluster.world.advance(20s);
  EXPECT_TRUE(cluster.write("after").contains("0/after/idempotent"));
  for (const auto& node : cluster.nodes) EXPECT_FALSE(node->disk.exists("/data/__cluster_metadata-0/quorum-restored"));
  cluster.nodes[0]->stop();
  cluster.nodes[1]->stop();
}

// The logs' leader epochs are then millions ahead of the metadata.
TEST(RestoreDisks, RecordsSurviveAnUndeclaredReturnToMetadataFromBeforeARestore) {
  RestoredCluster cluster(false, 1);
  Backups backups = run_and_copy(cluster, {0, 1, 2, 3});
  restore_and_start(cluster, backups, {3, 0, 1, 2}, true);
  Values acknowledged = cluster.write("between");
  cluster.stop();
  for (std::size_t id = 0; id < kBrokers; ++id) backups.disks[id] = cluster.nodes[id]->copy();
  restore_and_start(cluster, backups, {3, 0, 1, 2}, false);
  acknowledged.merge(cluster.write("after"));
  EXPECT_TRUE(acknowledged.contains("0/between/tx") && acknowledged.contains("0/after/idempotent"));
  EXPECT_THAT(cluster.read("read_uncommitted"), IsSupersetOf(acknowledged));
  cluster.stop();
}

TEST(RestoreDisks, EveryLostSegmentOrLogIsReportedWithoutChangingTheCopy) {
  RestoredCluster cluster(true, 1);
  for (const char* round : {"a", "b", "c"}) cluster.write(round);
  cluster.world.advance(70s);  // for the checkpoints and the lists of segments
  RestoredNode& node = *cluster.nodes[0];
  const DiskCopy running = node.copy();
  cluster.stop();
  const auto check = [&node](const DiskCopy& files) {
    node.replace_disk(files);
    Diagnosis found = check_copy(node.disk, node.config).value();
    EXPECT_TRUE(node.copy() == files);
    return found;
  };
  for (const DiskCopy& whole : {node.copy(), running}) {
    SCOPED_TRACE(whole == running ? "a copy of the running node" : "a copy after a clean stop");
    EXPECT_THAT(check(whole).damages, IsEmpty());
    int segments = 0;
    for (const auto& [path, content] : whole) {
      if (!path.starts_with("/data/t-") || !path.ends_with(".log") || content.empty()) continue;
      ++segments;
      // The file, the segment with its indexes, or the partition's directory.
      for (const std::size_t length : {path.size(), path.rfind('.'), path.rfind('/')}) {
        DiskCopy files = whole;
        std::erase_if(files, [&](const auto& file) { return file.first.starts_with(path.substr(0, length)); });
        EXPECT_FALSE(check(files).is_sound()) << "without " << path.substr(0, length);
      }
      for (const std::size_t size : {0UZ, 30UZ}) {
        DiskCopy files = whole;
        files[path].resize(size);
        EXPECT_FALSE(check(files).is_sound()) << size << " bytes of " << path;
      }
    }
    EXPECT_GE(segments, 6);
  }
}

TEST(RestoreDisks, RejectsARunningNodeAnotherNodesCopyAndAClockThatIsBehind) {
  RestoredCluster cluster(true, 1);
  RestoredNode& node = *cluster.nodes[0];
  EXPECT_EQ(check_copy(node.disk, node.config).error().code, Errc::kLocked);
  cluster.stop();
  EXPECT_EQ(check_copy(node.disk, cluster.nodes[1]->config).error().code, Errc::kInvalidConfig);
  const Diagnosis copy = check_copy(node.disk, node.config).value();
  const DiskCopy before = node.copy();
  EXPECT_FALSE(declare_restore(node.disk, node.config, copy, cluster.world.clock().wall_ms() - 3'600'000));
  EXPECT_TRUE(node.copy() == before);
}

}  // namespace
}  // namespace dohle::app
