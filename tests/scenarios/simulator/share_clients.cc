// Clients of one share group: its setup, its members, and the last member, which drains the topics and then reads the
// dead letter topic. Members use the client's own ShareConsumer, and note every lock and acknowledgement for C21.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/hash_map.h>
#include <client/share_admin.h>
#include <client/share_consumer.h>
#include <protocol/messages/create_topics_request.h>

#include "client_program.h"
#include "keyed.h"

namespace dohle::scenarios {
namespace {

using client::AcknowledgeType;
using runtime::Task;

constexpr const char* kShareGroup = "queue";
constexpr const char* kDeadLetterTopic = "dlq.queue";

class ShareSetup final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  Task<void> body(client::Cluster& cluster) override {
    client::Admin admin(cluster);
    const std::string isolation = arguments().choose(random(), "isolation", "committed|uncommitted");
    const std::int64_t limit = arguments().draw_int(random(), "limit", "3..5");
    const auto created = co_await admin.call(dead_letter_topic());
    static_cast<void>(co_await pause(1));  // until every broker knows the topic
    const auto configured = co_await admin.call(group_config({
        {"share.auto.offset.reset", "earliest"},
        {"share.isolation.level", "read_" + isolation},
        {"share.delivery.count.limit", std::to_string(limit)},
        {"share.record.lock.duration.ms", std::to_string(arguments().draw_int(random(), "lock", "1500..4000"))},
        {"errors.deadletterqueue.topic.name", kDeadLetterTopic},
        {"errors.deadletterqueue.copy.record.enable", arguments().choose(random(), "copy", "true|false")},
    }));
    if (!created || created->body.topics.at(0).error_code != 0 || !configured ||
        configured->body.responses.at(0).error_code != 0) {
      note("misconfigured", sim::Json().field("why", "the share group was not set up"));
    }
    note("share_group", sim::Json().field("isolation", isolation).field("limit", limit));
    static_cast<void>(co_await pause(1));
  }

  static protocol::CreateTopicsRequest dead_letter_topic() {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 3'000;
    auto& topic = request.topics.emplace_back();
    topic.name = kDeadLetterTopic;
    topic.num_partitions = 1;
    topic.replication_factor = -1;
    auto& config = topic.configs.emplace_back();
    config.name = "errors.deadletterqueue.group.enable";
    config.value = Text(std::string("true"));
    return request;
  }

  static protocol::IncrementalAlterConfigsRequest group_config(const client::Properties& settings) {
    constexpr std::int8_t kGroupResource = 32;
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kGroupResource;
    resource.resource_name = kShareGroup;
    for (const auto& [key, value] : settings) {
      auto& config = resource.configs.emplace_back();
      config.name = Text(key);
      config.value = Text(value);
    }
    return request;
  }
};

class ShareMember : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 protected:
  // An erratic member also releases and renews good records, and lets locks expire.
  Task<void> consume(client::Cluster& cluster, bool erratic) {
    client::ShareConsumerConfig config{.group_id = kShareGroup, .explicit_acknowledgement = true};
    config.allow_auto_create_topics = false;
    if (erratic) {
      config.max_poll_records = static_cast<std::int32_t>(arguments().draw_int(random(), "records", "1..20"));
      if (random().below(3) == 0) config.acquire_mode = client::ShareAcquireMode::kRecordLimit;
    }
    client::ShareConsumer consumer(cluster, config);
    consumer.set_acknowledgement_callback([this](const auto& partition, const auto& offsets, const auto& outcome) {
      note_answer("acknowledged", sim::Json()
                                      .raw("tp", partition_json(partition))
                                      .raw("offsets", fmt::format("[{}]", fmt::join(offsets, ",")))
                                      .field("out", outcome ? "ok" : protocol::name(outcome.error().code)));
    });
    consumer.subscribe(split(arguments().text("topics", "t"), ','));
    for (std::int64_t idle_polls = 0; erratic ? !finishing() : idle_polls < kIdlePolls;) {
      const auto records = co_await consumer.poll(kPollMs);
      if (!records) note("share_error", sim::Json().field("why", protocol::name(records.error().code)));
      if (records && !(*records)->empty()) {
        idle_polls = 0;
        co_await process(consumer, cluster, **records, erratic);
      } else if (records && consumer.metrics().at("assigned-partitions") > 0) {
        ++idle_polls;
      }
    }
    note("share_closes");
    co_await consumer.close();
  }

 private:
  static constexpr std::int64_t kPollMs = 500;
  static constexpr std::int64_t kIdlePolls = 20;  // longer than a lock and a session

  static std::string_view name_of(const client::ConsumerRecord& record) {
    const std::string_view value = record.value ? as_text(*record.value) : name_in(record.headers);
    return value.substr(0, value.find(':'));
  }
  static sim::Json place_of(const client::ConsumerRecord& record) {
    return sim::Json()
        .raw("tp", partition_json({std::string(record.topic), record.partition}))
        .field("o", record.offset);
  }

  // Poison records are the same for every member.
  AcknowledgeType verdict(const client::ConsumerRecord& record, bool erratic) {
    const std::uint64_t kind = fixed_hash(name_of(record)) % 16;
    if (kind < 2) return kind == 0 ? AcknowledgeType::kRelease : AcknowledgeType::kReject;
    const std::uint64_t whim = erratic ? random().below(16) : 2;
    if (whim < 2) return whim == 0 ? AcknowledgeType::kRelease : AcknowledgeType::kRenew;
    return AcknowledgeType::kAccept;
  }

  void note_lock(const client::ConsumerRecord& record, const client::AcquisitionLock& lock,
                 runtime::MonotonicTime now) {
    const auto in_history = [&](runtime::MonotonicTime time) {
      // Rounded as the history's own times are, so that one instant always has one value.
      constexpr std::chrono::microseconds kUnit(1);
      return history().now_us() - (now.since_start / kUnit) + (time.since_start / kUnit);
    };
    note("acquired", place_of(record)
                         .field("v", name_of(record))
                         .field("count", record.delivery_count)
                         .field("node", lock.node)
                         .field("requested", in_history(lock.requested_at))
                         .field("received", in_history(lock.received_at))
                         .field("lock", std::int64_t{lock.timeout_ms} * 1000));
  }

  Task<void> process(client::ShareConsumer& consumer, client::Cluster& cluster, const client::ConsumerRecords& records,
                     bool erratic) {
    static constexpr std::array<std::string_view, 5> kNames{"gap", "accept", "release", "reject", "renew"};
    for (const auto& record : records) note_lock(record, consumer.lock_of(record).value(), cluster.now());
    if (erratic) {
      const bool stalls = random().below(30) == 0;
      static_cast<void>(
          co_await pause(arguments().draw(random(), stalls ? "stall" : "work", stalls ? "1..5" : "0..0.4")));
    }
    for (const auto& record : records) {
      const AcknowledgeType type = verdict(record, erratic);
      note("acknowledges", place_of(record).field("type", kNames.at(static_cast<std::size_t>(type))));
      DOHLE_CHECK(consumer.acknowledge(record.topic, record.partition, record.offset, type).has_value());
    }
    const std::uint64_t how = random().below(3);  // or with the next poll
    if (how == 0) consumer.commit_async();
    if (how == 1) static_cast<void>(co_await consumer.commit_sync(5'000));
  }

  Task<void> body(client::Cluster& cluster) override { co_await consume(cluster, true); }
};

class ShareDrainer final : public ShareMember {
 public:
  using ShareMember::ShareMember;

 private:
  Task<void> body(client::Cluster& cluster) override {
    co_await consume(cluster, false);
    co_await note_lag(cluster);
    co_await note_dead_letters(cluster);
    note("drained", sim::Json().field("topics", arguments().text("topics", "t")));
  }

  Task<void> note_lag(client::Cluster& cluster) {
    client::Admin admin(cluster);
    const auto offsets = co_await client::list_share_group_offsets(admin, kShareGroup);
    if (!offsets) co_return;
    for (const auto& [partition, offset] : *offsets) {
      if (offset) note("share_lag", sim::Json().raw("tp", partition_json(partition)).field("lag", offset->lag));
    }
  }

  Task<void> note_dead_letters(client::Cluster& cluster) {
    const TopicPartition partition{kDeadLetterTopic, 0};
    client::ConsumerConfig config;
    config.enable_auto_commit = false;
    client::Consumer consumer(cluster, config);
    consumer.assign({partition});
    consumer.seek(partition, 0);
    while (consumer.lag(partition).value_or(1) > 0) {
      const auto records = co_await consumer.poll(500);
      if (!records) break;
      for (const auto& record : *records) note("dead_letter", dead_letter_fields(record));
    }
    co_await consumer.close();
  }

  static sim::Json dead_letter_fields(const client::ConsumerRecord& record) {
    const auto header = [&record](std::string_view suffix) {
      const auto found =
          std::ranges::find(record.headers, fmt::format("__dlq.errors.{}", suffix), &records::Header::key);
      return found == record.headers.end() || !found->value ? std::string_view("-1") : as_text(*found->value);
    };
    return sim::Json()
        .raw("tp", fmt::format("[{},{}]", sim::json_text(header("topic")), header("partition")))
        .raw("o", header("offset"))
        .raw("count", header("delivery.count"));
  }
};

}  // namespace

std::unique_ptr<ClientProgram> make_share_setup(ClientSurroundings surroundings) {
  return std::make_unique<ShareSetup>(std::move(surroundings));
}
std::unique_ptr<ClientProgram> make_share_member(ClientSurroundings surroundings) {
  return std::make_unique<ShareMember>(std::move(surroundings));
}
std::unique_ptr<ClientProgram> make_share_drainer(ClientSurroundings surroundings) {
  return std::make_unique<ShareDrainer>(std::move(surroundings));
}

}  // namespace dohle::scenarios
