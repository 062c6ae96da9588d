// Creates a topic, writes to it, deletes some of its records, reads the rest back, deletes it, and starts again under
// the same name. Each incarnation appears in the history as a topic of its own, `NAME#N`, which is read back as the
// final reader does it. Requests name the topic by id where they can, so a late one cannot reach the next incarnation.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <client/admin.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/fetch_request.h>
#include <records/reader.h>

#include "client_program.h"
#include "single_write.h"

namespace dohle::scenarios {
namespace {

using protocol::ErrorCode;
using runtime::Task;

class Recreator final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  Task<void> body(client::Cluster& cluster) override {
    while (!finishing()) {
      co_await create(cluster);
      const auto lifetime_us = static_cast<std::int64_t>(arguments().draw(random(), "life", "1..6") * 1e6);
      const std::int64_t until_us = history().now_us() + lifetime_us;
      const bool trims = random().below(3) != 0;
      const double interval = arguments().draw(random(), "interval", "0.1..0.4");
      while (history().now_us() < until_us && co_await pause(interval)) {
        co_await write(cluster);
        if (trims && end_ > start_ && random().below(4) == 0) co_await delete_records(cluster);
      }
      co_await read_back(cluster);
      if (!finishing()) co_await remove(cluster);
    }
  }

  static Task<void> back_off() { co_await runtime::sleep_for(std::chrono::milliseconds(200)); }
  [[nodiscard]] std::string topic() const { return arguments().text("topic", "recreated"); }
  [[nodiscard]] sim::Json fields() const {
    return sim::Json().raw("tp", partition_json({fmt::format("{}#{}", topic(), deleted_.size()), 0}));
  }

  // Sets id_ and leader_ from fresh metadata, unless that shows another incarnation.
  Task<void> locate(client::Cluster& cluster) {
    cluster.forget_topic(topic());
    static_cast<void>(co_await cluster.refresh_metadata(std::vector<std::string>{topic()}));
    const auto* found = cluster.metadata().topic(topic());
    leader_ = client::kNoNode;
    if (found == nullptr || found->partitions.empty() || deleted_.contains(found->id)) co_return;
    if (!id_) id_ = found->id;
    if (found->id == *id_) leader_ = found->partitions.front().leader;
  }

  Task<void> create(client::Cluster& cluster) {
    id_.reset();
    start_ = end_ = 0;
    while (!id_) {
      protocol::CreateTopicsRequest request;
      auto& row = request.topics.emplace_back();
      row.name = topic();
      row.num_partitions = 1;
      row.replication_factor = -1;
      request.timeout_ms = 3'000;
      static_cast<void>(co_await cluster.send_any(std::move(request)));
      co_await back_off();
      co_await locate(cluster);
    }
    // DeleteRecords names its topic, so one whose outcome is unknown may still arrive.
    if (pending_deletion_ > 0) note_deletion(pending_deletion_);
  }

  Task<void> write(client::Cluster& cluster) {
    if (leader_ == client::kNoNode) co_await locate(cluster);
    if (leader_ == client::kNoNode) co_return;
    const std::string value = fmt::format("{}-{}", name(), ++written_);
    note("send", fields().field("v", value).field("acks", -1));
    const auto offset = co_await write_once(cluster, leader_, id_.value_or(Uuid{}), 0, value + ":");
    if (!offset) co_return co_await locate(cluster);
    note_answer("ack", fields().field("v", value).field("acks", -1).field("o", *offset));
    end_ = std::max(end_, *offset + 1);
  }

  void note_deletion(std::int64_t before) {
    note("trim", fields().field("o", before).field("end", before));
    start_ = std::max(start_, before);
  }

  Task<void> delete_records(client::Cluster& cluster) {
    if (leader_ == client::kNoNode) co_return;
    const auto before =
        start_ + 1 + static_cast<std::int64_t>(random().below(static_cast<std::uint64_t>(end_ - start_)));
    note_deletion(before);
    protocol::DeleteRecordsRequest request;
    auto& row = request.topics.emplace_back();
    row.name = topic();
    row.partitions.emplace_back().offset = before;
    request.timeout_ms = 1'000;
    if (!co_await cluster.send(leader_, std::move(request))) pending_deletion_ = std::max(pending_deletion_, before);
  }

  // Reads from the highest offset that it asked to delete up to the last acknowledged record.
  Task<void> read_back(client::Cluster& cluster) {
    history().add("final", "final", fields().field("start", start_).field("end", end_));
    for (std::int64_t position = start_; position < end_;) {
      if (leader_ == client::kNoNode) co_await locate(cluster);
      const std::int64_t next = leader_ == client::kNoNode ? position : co_await fetch(cluster, position);
      if (std::exchange(position, next) != next) continue;
      leader_ = client::kNoNode;
      co_await back_off();
    }
    history().add("final", "final_read", fields());
  }

  // Returns the next offset to read.
  Task<std::int64_t> fetch(client::Cluster& cluster, std::int64_t position) {
    protocol::FetchRequest request;
    auto& row = request.topics.emplace_back();
    row.topic_id = id_.value_or(Uuid{});
    auto& wanted = row.partitions.emplace_back();
    wanted.fetch_offset = position;
    wanted.partition_max_bytes = 1 << 20;
    const auto response = co_await cluster.send(leader_, std::move(request), {.min_version = 13});
    if (!response || response->body.responses.empty()) co_return position;
    const auto& data = response->body.responses.at(0).partitions.at(0);
    if (protocol::error_code_from(data.error_code) == ErrorCode::kOffsetOutOfRange) {
      const TopicPartition partition{topic(), 0};
      client::Admin admin(cluster);
      const auto starts = co_await admin.list_offsets({{partition, client::kEarliestTimestamp}});
      const auto& start = starts.at(partition);
      co_return start ? std::max(position, start->offset) : position;
    }
    co_return data.records ? note_batches(data.records->bytes(), position) : position;
  }

  std::int64_t note_batches(Bytes batches, std::int64_t position) {
    std::string list;
    records::BatchCursor cursor(batches);
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
      static_cast<void>(records::for_each(**batch, [&](const records::RecordView& record) -> Result<> {
        const std::string_view value = as_text(record.value.value_or(Bytes{}));
        list += fmt::format("{}[{},{},0]", list.empty() ? "" : ",", record.offset.value(),
                            sim::json_text(value.substr(0, value.find(':'))));
        return {};
      }));
      position = (*batch)->next_offset().value();
    }
    if (!list.empty()) history().add("final", "poll", fields().raw("r", "[" + list + "]"));
    return position;
  }

  Task<void> remove(client::Cluster& cluster) {
    const Uuid id = id_.value_or(Uuid{});
    for (;; co_await back_off()) {
      protocol::DeleteTopicsRequest request;
      request.topics.emplace_back().topic_id = id;
      request.timeout_ms = 3'000;
      const auto response = co_await cluster.send_any(std::move(request));
      if (!response) continue;
      const auto error = protocol::error_code_from(response->body.responses.at(0).error_code);
      if (error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicId) break;
    }
    deleted_.insert(id);
  }

  std::optional<Uuid> id_;
  std::int32_t leader_ = client::kNoNode;
  std::set<Uuid> deleted_;
  std::int64_t start_ = 0;  // records below it may be deleted
  std::int64_t end_ = 0;    // after the last acknowledged record
  std::int64_t pending_deletion_ = 0;
  std::uint64_t written_ = 0;
};

}  // namespace

std::unique_ptr<ClientProgram> make_recreator(ClientSurroundings surroundings) {
  return std::make_unique<Recreator>(std::move(surroundings));
}

}  // namespace dohle::scenarios
