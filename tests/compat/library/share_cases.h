// The cases for share groups. Included by cases.cc after its helpers, and after the same standard headers.
#pragma once

#include <map>
#include <string>
#include <vector>

// Creates a topic with the records 0 to count - 1, and a group of the same name that reads it from the beginning.
inline void prepare_queue(const std::string& name, int count) {
  value_of(admin().create_topic({.name = name, .partitions = 1}).get());
  const dohle::Resource group{dohle::ResourceType::kGroup, name};
  value_of(admin().alter_configs(group, {{"share.auto.offset.reset", "earliest"}}).get());
  fill(name, 0, count, {{"compression.type", "lz4"}, {"linger.ms", "1000"}});
}

inline dohle::ShareConsumer share_member(const std::string& name, dohle::Settings settings = {},
                                         dohle::ShareConsumerOptions options = {}) {
  settings.emplace("group.id", name);
  settings.emplace("fetch.max.wait.ms", "100");
  auto consumer = value_of(dohle::ShareConsumer::open(with(std::move(settings)), std::move(options)));
  value_of(consumer.subscribe({name}));
  return consumer;
}

inline dohle::Records next_records(dohle::ShareConsumer& consumer) {
  return value_of(consumer.poll(seconds(60)).get());
}

// "value:delivery count", separated by blanks.
inline std::string deliveries(const dohle::Records& records) {
  std::string out;
  for (const auto& record : records) {
    out += (out.empty() ? "" : " ") + record.value.str() + ":" + std::to_string(record.delivery_count);
  }
  return out;
}

inline void commit_all(dohle::ShareConsumer& consumer) {
  const auto outcomes = value_of(consumer.commit_sync().get());
  CHECK(!outcomes.empty());
  for (const auto& [partition, outcome] : outcomes) value_of(outcome);
}

inline std::int64_t share_lag(const std::string& name) {
  return value_of(value_of(admin().list_share_group_offsets(name).get()).at({name, 0})).lag;
}

inline void acknowledges_implicitly() {
  prepare_queue("implicit", 3);
  std::vector<std::int64_t> confirmed;
  const auto note = [&](const auto&, const auto& offsets, const auto& outcome) {
    if (outcome) confirmed.insert(confirmed.end(), offsets.begin(), offsets.end());
  };
  auto consumer = share_member("implicit", {}, {.on_acknowledgement = note});
  const auto first = next_records(consumer);
  CHECK(deliveries(first) == "0:1 1:1 2:1" && first[0].header("h").text() == "1");
  CHECK(consumer.acquisition_lock_timeout() == seconds(30));
  CHECK(consumer.acknowledge(first[0]).error().code == dohle::ErrorCode::kInvalidRequest);
  fill("implicit", 3, 4);
  CHECK(deliveries(next_records(consumer)) == "3:1");
  value_of(consumer.close().get());  // releases the last record
  CHECK(confirmed == std::vector<std::int64_t>{0, 1, 2});
  auto successor = share_member("implicit");
  CHECK(deliveries(next_records(successor)) == "3:2");
  successor.commit_async();
  CHECK(eventually([] { return share_lag("implicit") == 0; }));
}

// The poll has ended inside the consumer, but its records are still in the Future.
inline void accepts_only_received_records() {
  prepare_queue("unreceived", 3);
  auto consumer = share_member("unreceived");
  auto polled = consumer.poll(seconds(60));
  CHECK(eventually([&] { return polled.is_ready(); }));
  consumer.commit_async();
  const auto committed = consumer.commit_sync().get();
  CHECK(!committed && committed.error().code == dohle::ErrorCode::kInvalidRequest);
  const auto second = consumer.poll(seconds(0)).get();
  CHECK(!second && second.error().code == dohle::ErrorCode::kInvalidRequest);
  CHECK(deliveries(value_of(polled.get())) == "0:1 1:1 2:1");
  value_of(consumer.close().get());  // releases them

  auto successor = share_member("unreceived");
  polled = successor.poll(seconds(60));
  CHECK(deliveries(value_of(polled.get())) == "0:2 1:2 2:2");
  commit_all(successor);  // the Future still exists, but its result is taken
}

// The application drops the Future of a poll that has records, as after a get() that timed out.
template <typename Consumer>
void drop_poll(Consumer& consumer) {
  const auto polled = consumer.poll(seconds(60));
  CHECK(eventually([&] { return polled.is_ready(); }));
}

inline void returns_records_of_dropped_share_poll() {
  prepare_queue("dropped", 3);
  auto consumer = share_member("dropped");
  for (int i = 0; i < 2; ++i) {
    drop_poll(consumer);
    consumer.commit_async();
    CHECK(value_of(consumer.commit_sync().get()).empty());
  }
  CHECK(deliveries(next_records(consumer)) == "0:1 1:1 2:1");
  fill("dropped", 3, 4);
  drop_poll(consumer);
  value_of(consumer.close().get());
  auto successor = share_member("dropped");
  CHECK(deliveries(next_records(successor)) == "3:2");
}

inline void commits_only_received_records() {
  const dohle::TopicPartition partition{"own-dropped", 0};
  const auto committed = [&] {
    return value_of(admin().list_group_offsets(partition.topic).get()).at(partition).offset;
  };
  fill(partition.topic, 0, 10);
  auto consumer = consumer_with({{"group.id", partition.topic}, {"max.poll.records", "2"}});
  value_of(consumer.subscribe({partition.topic}));
  CHECK(read(consumer, 2) == numbers(0, 2));
  drop_poll(consumer);
  value_of(consumer.commit().get());
  CHECK(committed() == 2 && value_of(consumer.position(partition).get()) == 2);
  CHECK(read(consumer, 2) == numbers(2, 4));

  auto polled = consumer.poll(seconds(60));
  CHECK(eventually([&] { return polled.is_ready(); }));
  value_of(consumer.commit().get());
  CHECK(committed() == 4 && value_of(polled.get()).size() == 2);

  drop_poll(consumer);
  consumer.seek(partition, 1);
  CHECK(read(consumer, 2) == numbers(1, 3));
  drop_poll(consumer);
  value_of(consumer.close().get());  // commits automatically
  CHECK(committed() == 3);
}

inline void acknowledges_explicitly() {
  using dohle::AcknowledgeType;
  prepare_queue("explicit", 4);
  auto consumer = share_member("explicit", {{"share.acknowledgement.mode", "explicit"}});
  auto records = next_records(consumer);
  CHECK(records.size() == 4);
  value_of(consumer.acknowledge(records[0]));
  CHECK(consumer.poll(seconds(1)).get().error().code == dohle::ErrorCode::kInvalidRequest);
  commit_all(consumer);
  CHECK(consumer.acknowledge(records[0]).error().code == dohle::ErrorCode::kInvalidRecordState);
  value_of(consumer.acknowledge(records[1], AcknowledgeType::kRelease));
  value_of(consumer.acknowledge(records[2], AcknowledgeType::kRenew));
  value_of(consumer.acknowledge(records[3], AcknowledgeType::kReject));
  records = next_records(consumer);
  CHECK(deliveries(records) == "2:1" && records[0].header("h").text() == "1");
  value_of(consumer.acknowledge(records[0]));
  records = next_records(consumer);
  CHECK(deliveries(records) == "1:2");
  value_of(consumer.acknowledge(records[0]));
  value_of(consumer.close().get());
  CHECK(eventually([] { return share_lag("explicit") == 0; }));
}

inline void limits_records_and_skips_markers() {
  prepare_queue("limited", 5);
  auto producer = producer_with({{"transactional.id", "limited"}});
  value_of(producer.init_transactions().get());
  for (const char* value : {"a", "b"}) {
    value_of(producer.begin_transaction());
    value_of(producer.send({.topic = "limited", .value = value}).get());
    value_of(producer.commit_transaction().get());
  }
  auto consumer = share_member("limited", {{"share.acquire.mode", "record_limit"}, {"max.poll.records", "2"}});
  std::string values;
  while (values.size() < 7) {
    const auto records = next_records(consumer);
    CHECK(!records.empty() && records.size() <= 2);
    for (const auto& record : records) values += record.value.text();
  }
  CHECK(values == "01234ab");
  CHECK(eventually(
      [&] { return value_of(consumer.poll(milliseconds(100)).get()).empty() && share_lag("limited") == 0; }));
}

inline void manages_share_groups() {
  const std::string name = "managed-queue";
  prepare_queue(name, 3);
  auto consumer = share_member(name);
  CHECK(deliveries(next_records(consumer)) == "0:1 1:1 2:1");
  commit_all(consumer);
  const auto described = value_of(admin().describe_share_group(name).get());
  CHECK(described.state == "Stable" && described.members.size() == 1 && described.members[0].assignment.size() == 1);
  const std::map<dohle::TopicPartition, std::int64_t> start{{{name, 0}, 1}};
  CHECK(admin().alter_share_group_offsets(name, start).get().error().code == dohle::ErrorCode::kNonEmptyGroup);
  CHECK(admin().delete_share_group(name).get().error().code == dohle::ErrorCode::kNonEmptyGroup);
  value_of(consumer.unsubscribe().get());
  CHECK(consumer.subscription().empty() && !consumer.poll(seconds(1)).get());
  value_of(value_of(admin().alter_share_group_offsets(name, start).get()).at({name, 0}));
  CHECK(share_lag(name) == 2);
  value_of(consumer.subscribe({name}));
  CHECK(deliveries(next_records(consumer)) == "1:1 2:1");
  value_of(consumer.close().get());
  value_of(value_of(admin().delete_share_group_offsets(name, {name}).get()).at(name));
  CHECK(value_of(admin().list_share_group_offsets(name).get()).empty());
  value_of(admin().delete_share_group(name).get());
  CHECK(admin().describe_share_group(name).get().error().code == dohle::ErrorCode::kGroupIdNotFound);
  CHECK(!dohle::ShareConsumer::open(with({})));
  CHECK(!dohle::ShareConsumer::open(with({{"group.id", name}, {"auto.offset.reset", "earliest"}})));
}
