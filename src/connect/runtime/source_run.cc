#include "runtime/source_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/topic_name.h>
#include <client/producer_config.h>
#include <connect/json_text.h>
#include <connect/plugins.h>

#include "config/topic_creation.h"
#include "config/worker_settings.h"
#include "data/record_budget.h"
#include "java/java_stage.h"

namespace dohle::connect {
namespace {

constexpr runtime::Duration kFirstPause = std::chrono::milliseconds(500);
constexpr auto kLongestCatchUp = std::chrono::seconds(30);
// A task without transactions goes on after so long without the newest offsets: that repeats records, and loses none.
constexpr auto kShortCatchUp = std::chrono::seconds(5);
// Half of the default buffer.memory. A flush can be interrupted, but a send into a full buffer cannot.
constexpr std::size_t kMaxUnflushedBytes = std::size_t{16} << 20U;
constexpr std::size_t kRecordOverheadBytes = 64;
constexpr auto kOffsetInterval = std::chrono::milliseconds(250);
constexpr auto kAckPatience = std::chrono::seconds(2);

// Of each partition of the source, which mostly is one, the last record that has an offset.
std::vector<const SourceRecord*> last_of_each(const std::vector<SourceRecord>& records) {
  std::vector<const SourceRecord*> out;
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (records[i].offset.is_null()) continue;
    if (i + 1 == records.size() || !(records[i].partition == records[i + 1].partition)) out.push_back(&records[i]);
  }
  return out;
}

// Whether the error concerns a record or its partition, and not the producer.
bool is_rejection(const kafka::Error& error) {
  return error_of_record(error).code == Errc::kMalformed || error.code == kafka::ErrorCode::kInvalidTimestamp ||
         error.code == kafka::ErrorCode::kPolicyViolation;
}

// A call about a transaction, again for as long as brokers are away.
template <typename Call>
Result<> try_until_done(const Call& call, runtime::Cancellation& interruption) {
  for (;;) {
    Result<> done = wait_for(call(), interruption);
    if (done || done.error().code != Errc::kTimedOut || interruption.wait(kFirstPause)) return done;
  }
}

}  // namespace

Result<> SourceRun::open() {
  DOHLE_ASSIGN(pipeline_, run_.open_pipeline());
  DOHLE_ASSIGN(json_, make_converter("org.apache.kafka.connect.json.JsonConverter", {}));
  kafka::Settings settings = run_.settings_for("producer");
  // Brokers may be away for as long as they like.
  settings.try_emplace("delivery.timeout.ms", "2147483647");
  // Many records come at a time, and each batch is one write to a disk.
  settings.try_emplace("batch.size", "500000");
  settings.try_emplace("client.id", fmt::format("connector-producer-{}-{}", run_.id_.connector, run_.id_.task));
  // Without idempotence, a batch that is retried would follow those that were sent after it.
  if (const auto config = client::ProducerConfig::from({settings.begin(), settings.end()});
      config && !config->enable_idempotence) {
    settings["max.in.flight.requests.per.connection"] = "1";
    settings["enable.idempotence"] = "false";
  }
  is_exactly_once_ = has_exactly_once_sources(run_.services_.worker);
  if (is_exactly_once_) {
    settings["transactional.id"] = transactional_id(run_.services_.worker, run_.id_.connector, run_.id_.task);
  }
  run_.sensors_.watch(ClientRole::kProducer, settings["client.id"]);
  run_.sensors_.declare({Sensor::kPolled, Sensor::kWritten, Sensor::kPollTime});
  run_.sensors_.record(Sensor::kSourceActive, active_records_);
  DOHLE_ASSIGN(producer_, run_.services_.clients.open_producer(settings));
  run_.gate_.on_abandon([this] { producer_->close({}); });
  if (is_exactly_once_) {
    // Fence the task's predecessor, and then read the offsets that it has committed.
    DOHLE_TRY(try_until_done([&] { return producer_->init_transactions(); }, run_.interruption_));
    DOHLE_TRY(run_.services_.offsets_log->catch_up(kLongestCatchUp));
  } else {
    static_cast<void>(run_.services_.offsets_log->catch_up(kShortCatchUp));
  }
  DOHLE_ASSIGN(task_, run_.gate_.call([&] { return run_.plugin_->make_source(run_.context()); }));
  run_.gate_.on_cancel([this] { task_->cancel(); });
  if (task_->isolates_rejected_records()) rewinding_ = dynamic_cast<RewindingSource*>(task_.get());
  if (rewinding_ != nullptr && is_exactly_once_) rewinding_->note_transactions();
  if (run_.settings_.text("errors.tolerance") == "all") rewinding_ = nullptr;
  fates_->rewinds = rewinding_ != nullptr;
  return {};
}

Result<> SourceRun::run() {
  Result<> result = open();
  run_.count_start(result);
  if (result) result = poll_until_stopped();
  if (result && !run_.is_abandoned()) {
    auto last = run_.gate_.call([&]() -> Result<std::vector<SourceRecord>> { return task_->drain(); });
    if (last && !last->empty()) result = store(std::move(*last));
  }
  if (result && !run_.is_abandoned()) result = settle(0);
  if (!run_.is_abandoned()) keep_offsets();
  close();
  return result;
}

void SourceRun::close() {
  if (producer_ && !run_.is_abandoned()) {
    const bool is_stopping = run_.interruption_.is_cancelled();
    // Another worker may go on as soon as this has ended.
    if (is_stopping && task_ && !is_exactly_once_)
      static_cast<void>(run_.services_.offsets_log->catch_up(kShortCatchUp));
    producer_->close(std::chrono::seconds(is_stopping ? 1 : 10));
  }
  run_.gate_.destroy([this] { task_.reset(); });
}

Result<> SourceRun::poll_until_stopped() {
  TaskRun::Retries retries;
  while (!run_.interruption_.is_cancelled()) {
    const runtime::MonotonicTime start = run_.services_.clock.now();
    auto records = run_.gate_.call([&] { return task_->poll(); });
    if (!records && !is_worth_another_try(records.error())) return fail(records.error());
    if (!records) {
      DOHLE_TRY(settle(0));
      report_health(records.error().message);
      if (!run_.wait_to_retry(retries)) return fail(records.error());
      continue;
    }
    retries = {};
    if (!records->empty()) run_.sensors_.record_time(Sensor::kPollTime, start);
    DOHLE_TRY(records->empty() ? settle(in_flight_.size()) : store(std::move(*records)));
    report_health("");
  }
  return {};
}

Result<> SourceRun::store(std::vector<SourceRecord> records) {
  run_.report([&](Progress& progress) {
    progress.health.begin_work(run_.services_.clock.now());
    progress.health.note_polled(records.size());
  });
  if (is_exactly_once_) DOHLE_TRY(to_result(producer_->begin_transaction()));
  Poll& poll = in_flight_.emplace_back(*fates_, records.size());
  for (const SourceRecord* last : last_of_each(records)) poll.offsets.emplace_back(last->partition, last->offset);
  std::size_t flushed_bytes = 0;
  for (sending_ = 0; sending_ < records.size(); ++sending_) {
    SourceRecord& record = records[sending_];
    if (record.topic.empty()) continue;
    if (record.forwarded > 0) {
      poll.records += record.forwarded;
      if (topics_.insert(record.topic).second) run_.services_.uses_topic(run_.id_, record.topic);
      continue;
    }
    if (stopped_partitions_ > 0 && skip_if_stopped(record)) continue;
    ++poll.records;
    Original& original = poll.sources[sending_].original;
    if (pipeline_.has_dead_letters) original = std::make_shared<const SourceRecord>(record);
    Stage stage;
    const auto sent = catching(Errc::kMalformed, [&] { return send(record, stage); });
    if (!sent && rewinding_ != nullptr && sent.error().code == Errc::kMalformed) {
      stop_partition(record, stage, sent.error());
      if (is_exactly_once_) break;
    } else if (!sent) {
      DOHLE_TRY(give_up({original, stage, sent.error(), false, record.topic}));
    }
    if (poll.bytes - flushed_bytes >= kMaxUnflushedBytes) {
      flushed_bytes = poll.bytes;
      DOHLE_TRY(wait_for(producer_->flush(), run_.interruption_));
    }
  }
  poll.acks.seal();
  for (const Sensor sensor : {Sensor::kBatchSize, Sensor::kPolled}) run_.sensors_.record(sensor, poll.records);
  if (poll.bytes > 0) run_.sensors_.record(Sensor::kSourceActive, active_records_ += poll.sources.size());
  const std::size_t max_polls = is_exactly_once_ ? 1 : task_->max_polls_in_flight();
  if (max_polls > 1) return settle(max_polls - 1);
  DOHLE_TRY(is_exactly_once_ ? end_transaction() : wait_for(producer_->flush(), run_.interruption_));
  return settle(0);
}

bool SourceRun::skip_if_stopped(const SourceRecord& record) {
  const std::pair partition(record.topic, record.topic_partition);
  const auto stops = [&partition](const Poll& poll) { return std::ranges::count(poll.stopped, partition) > 0; };
  if (stops(in_flight_.back())) return true;
  if (std::ranges::none_of(in_flight_, stops)) return false;
  // The task may have started the partition again meanwhile, and then rewinds only to this record.
  ++in_flight_.back().records;
  stop_partition(record, {.name = "KAFKA_PRODUCE"}, {Errc::kMalformed, "an earlier record was rejected"});
  return true;
}

void SourceRun::stop_partition(const SourceRecord& record, const Stage& stage, const Error& why) {
  Poll& poll = in_flight_.back();
  poll.stopped.emplace_back(record.topic, record.topic_partition);
  ++stopped_partitions_;
  std::string cause = trouble_with("the record", stage, fmt::format("{} (topic {})", why.message, record.topic));
  const auto hold = fates_->monitor.enter();
  poll.rejections.push_back({sending_, run_.resolved_.concealed(std::move(cause))});
}

void SourceRun::rewind() {
  Poll& poll = in_flight_.front();
  std::ranges::sort(poll.rejections, {}, &RewindingSource::Rejection::record);
  for (const Value& partition : rewinding_->rewind(poll.rejections)) {
    for (Poll& one : in_flight_)
      std::erase_if(one.offsets, [&](const auto& offset) { return offset.first == partition; });
  }
  stopped_partitions_ -= poll.stopped.size();
  poll.records -= is_exactly_once_ ? poll.records : poll.rejections.size();
}

Result<> SourceRun::settle(std::size_t max_polls) {
  constexpr int kWaitsAfterInterruption = 2;
  for (int waits = 0; !in_flight_.empty();) {
    std::size_t bytes = 0;
    for (const Poll& poll : in_flight_) bytes += poll.bytes;
    const bool must_wait = in_flight_.size() > max_polls || bytes >= kMaxUnflushedBytes;
    if (in_flight_.front().acks.wait(must_wait ? kAckPatience : runtime::Duration())) {
      DOHLE_TRY(finish_oldest_poll());
    } else if (!must_wait) {
      break;
    } else if (run_.interruption_.is_cancelled() && ++waits == kWaitsAfterInterruption) {
      return fail(Errc::kCancelled, "the task is stopping");
    } else {
      report_health("The brokers have not acknowledged the records that were sent to them");
    }
  }
  if (run_.services_.clock.now() >= offsets_due_ || max_polls == 0) keep_offsets();
  return {};
}

Result<> SourceRun::finish_oldest_poll() {
  const std::size_t before = passed_over_;
  DOHLE_TRY(give_up_refused());
  if (passed_over_ > before || (passed_over_ > 0 && pipeline_.has_dead_letters && task_->max_polls_in_flight() > 1)) {
    DOHLE_TRY(wait_for(producer_->flush(), run_.interruption_));
  }
  DOHLE_TRY(fates_->result());
  Poll& poll = in_flight_.front();
  if (!poll.rejections.empty()) rewind();
  bool has_new_offset = false;
  for (auto& offset : poll.offsets) {
    const std::string partition = to_json(offset.first);
    if (!(std::exchange(run_.source_offsets_[partition], offset.second) == offset.second)) has_new_offset = true;
    if (!is_exactly_once_) unkept_offsets_[partition] = std::move(offset);
  }
  if (poll.bytes > 0) run_.sensors_.record(Sensor::kSourceActive, active_records_ -= poll.sources.size());
  run_.sensors_.record(Sensor::kWritten, poll.records - std::min(poll.records, passed_over_));
  run_.report_done(poll.records - std::min(poll.records, std::exchange(passed_over_, 0)));
  // Without offsets, a source that knows of a backlog reads it again after a restart. Others cannot.
  const auto has_backlog = [](const SourceHealth& health) {
    return health.backlog == Backlog::kSome || health.lag > 0;
  };
  const bool is_checkpoint = has_new_offset || (poll.offsets.empty() && !has_backlog(task_->health()));
  if (is_checkpoint) run_.has_advanced_ = true;
  run_.report([&](Progress& progress) {
    const runtime::MonotonicTime now = run_.services_.clock.now();
    progress.health.end_work(now, in_flight_.size() > 1);
    if (poll.records > 0 || has_new_offset) progress.health.note_records(now);
    progress.health.note_stored(poll.sources.size(), has_new_offset);
    if (is_checkpoint) progress.health.note_checkpoint(now);
  });
  task_->stored(poll.acks.offsets());
  in_flight_.pop_front();
  return {};
}

void SourceRun::keep_offsets() {
  for (const auto& [text, offset] : std::exchange(unkept_offsets_, {})) {
    run_.services_.store_offset(run_.id_.connector, offset.first, offset.second);
  }
  offsets_due_ = run_.services_.clock.now() + kOffsetInterval;
}

void SourceRun::report_health(const std::string& trouble) {
  SourceHealth health = task_->health();
  if (!trouble.empty()) {
    health.trouble = trouble;
    if (health.backlog == Backlog::kNone) health.backlog = Backlog::kUnknown;
  }
  // A record in flight may be the one that the brokers rejected before.
  if (!in_flight_.empty() && health.backlog == Backlog::kNone) health.backlog = Backlog::kSome;
  run_.report_health(std::move(health));
  run_.report([&](Progress& progress) {
    if (trouble.empty()) ++progress.polls;
    if (in_flight_.empty()) progress.health.end_work(run_.services_.clock.now(), false);
  });
}

Result<> SourceRun::Fates::result() {
  const auto hold = monitor.enter();
  return first_error ? fail(*first_error) : Result<>();
}

void SourceRun::Poll::acknowledge(std::size_t index, const kafka::Result<kafka::RecordMetadata>& stored) {
  if (!stored) {
    const auto& [topic, original] = sources[index];
    const Error why = error_of_record(stored.error());
    const bool is_too_large = stored.error().code == kafka::ErrorCode::kMessageTooLarge;
    const auto hold = fates.monitor.enter();
    if (fates.rewinds && is_rejection(stored.error())) {
      const std::string_view advice =
          is_too_large ? " (for dohle mirror, --to-config can set max.request.size and compression.type)" : "";
      rejections.push_back({index, fmt::format("{} (topic {}){}", why.message, *topic, advice)});
    } else if (why.code == Errc::kMalformed) {
      fates.refused.push_back({original, {.name = "KAFKA_PRODUCE"}, why, is_too_large, *topic});
    } else if (!fates.first_error) {
      fates.first_error = why;
    }
  }
  acks.done(index, stored ? stored->offset : -1);
}

Result<> SourceRun::give_up(const Refused& refused) {
  if (refused.why.code != Errc::kMalformed) return fail(refused.why);
  if (run_.settings_.text("errors.tolerance") != "all") {
    // Each restart would send the other records of the poll again.
    const bool has_sent_others = in_flight_.size() > 1 || in_flight_.back().records > 1;
    if (has_sent_others && !is_exactly_once_ && !task_->isolates_rejected_records()) run_.may_restart_ = false;
    const std::string why = fmt::format("{} (topic {})", refused.why.message, refused.topic);
    return fail(refused.why.code, trouble_with("a record of the source", refused.stage, why));
  }
  ++passed_over_;
  run_.pass_over("a record of the source", refused.why);
  if (refused.record) send_letter(refused);
  return {};
}

Result<> SourceRun::give_up_refused() {
  std::vector<Refused> refused;
  {
    const auto hold = fates_->monitor.enter();
    refused = std::exchange(fates_->refused, {});
  }
  for (const Refused& one : refused) DOHLE_TRY(give_up(one));
  return {};
}

// As JSON: it has no other form yet. In the transaction of the other records, where there is one.
void SourceRun::send_letter(const Refused& refused) {
  const SourceRecord& record = *refused.record;
  kafka::OutgoingRecord out{.topic = record.topic, .timestamp_ms = record.timestamp_ms};
  if (!refused.is_too_large) {
    out.key = json_->from_connect(record.key).value_or(std::nullopt);
    out.value = json_->from_connect(record.value).value_or(std::nullopt);
    for (const Header& header : record.headers) {
      out.headers.emplace_back(header.name,
                               pipeline_.header.converter->from_connect(header.value).value_or(std::nullopt));
    }
  }
  const Error why{refused.why.code, run_.resolved_.concealed(refused.why.message)};
  const auto letter = dead_letter(run_.id_, run_.settings_, std::move(out),
                                  {to_json(record.partition), to_json(record.offset)}, refused.stage, why);
  run_.sensors_.record(Sensor::kLetters, 1);
  const auto note = [fates = fates_, &sensors = run_.sensors_](const auto& result) {
    if (result) return;
    sensors.record(Sensor::kFailedLetters, 1);
    const auto hold = fates->monitor.enter();
    if (!fates->first_error) fates->first_error = error_of(result.error());
  };
  note(producer_->send(view_of(letter), note));
}

Result<> SourceRun::end_transaction() {
  if (rewinding_ == nullptr) return commit();
  Poll& poll = in_flight_.back();
  DOHLE_TRY(wait_for(producer_->flush(), run_.interruption_));
  while (!poll.acks.wait(kAckPatience)) {
    if (run_.interruption_.is_cancelled()) return fail(Errc::kCancelled, "the task is stopping");
  }
  if (poll.rejections.empty()) return commit();
  DOHLE_TRY(try_until_done([&] { return producer_->abort_transaction(); }, run_.interruption_));
  // The other records may have failed because of the rejected one.
  const auto hold = fates_->monitor.enter();
  fates_->first_error.reset();
  return {};
}

Result<> SourceRun::commit() {
  DOHLE_TRY(give_up_refused());
  DOHLE_TRY(fates_->result());
  const std::string topic = Config({}, run_.services_.worker).text("offset.storage.topic");
  for (const auto& [partition, last] : in_flight_.back().offsets) {
    const StateRecord offset = run_.services_.offsets->record(run_.id_.connector, partition, last);
    const auto sent = producer_->send(
        {.topic = topic, .key = offset.key, .value = offset.value ? kafka::Bytes(*offset.value) : kafka::Bytes()},
        [](const auto&) {});  // one that is lost makes the commit fail
    if (!sent) return fail(error_of(sent.error()));
  }
  const runtime::MonotonicTime start = run_.services_.clock.now();
  Result<> committed = try_until_done([&] { return producer_->commit_transaction(); }, run_.interruption_);
  run_.sensors_.record_commit(start, committed.has_value());
  return committed;
}

Result<> SourceRun::send(SourceRecord& record, Stage& stage) {
  if (record.error) {
    stage.name = "TASK_POLL";
    return fail(*record.error);
  }
  if (pipeline_.transforms.empty()) {
    return convert_and_send(
        {record.topic, record.topic_partition, record.timestamp_ms, record.key, record.value, record.headers}, stage);
  }
  const RecordBudget budget(0);
  Record changed{.topic = record.topic,
                 .partition = record.topic_partition,
                 .timestamp_ms = record.timestamp_ms,
                 .key = std::move(record.key),
                 .value = std::move(record.value),
                 .headers = std::move(record.headers)};
  stage.name = "TRANSFORMATION";
  DOHLE_ASSIGN(const std::optional<Record> out, pipeline_.transforms.apply(std::move(changed), stage.class_name));
  if (!out) return {};
  return convert_and_send({out->topic, out->partition, out->timestamp_ms, out->key, out->value, out->headers}, stage);
}

Result<kafka::Bytes> SourceRun::convert(Converter& converter, const SchemaAndValue& data, std::string_view topic,
                                        std::string& storage) {
  if (const std::string* bytes = converter.serialized(data)) return kafka::Bytes(*bytes);
  auto out = converter.from_connect(data, topic);
  // A converter may need a Schema Registry, which may be away.
  for (TaskRun::Retries retries; !out && is_worth_another_try(out.error()) && !run_.interruption_.is_cancelled();) {
    run_.report([&](Progress& progress) { progress.trouble = out.error().message; });
    if (!run_.wait_to_retry(retries)) break;
    out = converter.from_connect(data, topic);
  }
  if (!out) return fail(out.error());
  if (!*out) return kafka::Bytes();
  storage = std::move(**out);
  return kafka::Bytes(storage);
}

Result<> SourceRun::convert_and_send(const RecordView& record, Stage& stage) {
  if (last_topic_ == nullptr || *last_topic_ != record.topic) {
    const auto [topic, is_new] = topics_.insert(record.topic);
    last_topic_ = &*topic;
    if (is_new) {
      DOHLE_TRY(prepare(record.topic));
      run_.services_.uses_topic(run_.id_, record.topic);
    }
  }
  kafka::ProducerRecord out{.topic = record.topic, .partition = record.partition, .timestamp_ms = record.timestamp_ms};
  std::string key;
  std::string value;
  std::vector<std::string> header_values(record.headers.size());
  stage = {.name = "HEADER_CONVERTER", .class_name = pipeline_.header.class_name};
  std::size_t bytes = kRecordOverheadBytes;
  out.headers.reserve(record.headers.size());
  for (std::size_t i = 0; i < record.headers.size(); ++i) {
    const Header& header = record.headers[i];
    DOHLE_ASSIGN(const kafka::Bytes converted,
                 convert(*pipeline_.header.converter, header.value, {}, header_values[i]));
    out.headers.push_back({header.name, converted});
    bytes += header.name.size() + converted.size();
  }
  const auto convert_part = [&](Converter& converter, const SchemaAndValue& data, std::string& storage) {
    auto* java = dynamic_cast<JavaStage*>(&converter);
    if (java != nullptr) java->set_headers(out.headers);
    auto converted = convert(converter, data, record.topic, storage);
    if (java != nullptr) out.headers = java->headers();
    return converted;
  };
  stage = {.name = "KEY_CONVERTER", .class_name = pipeline_.key.class_name};
  DOHLE_ASSIGN(out.key, convert_part(*pipeline_.key.converter, record.key, key));
  stage = {.name = "VALUE_CONVERTER", .class_name = pipeline_.value.class_name};
  DOHLE_ASSIGN(out.value, convert_part(*pipeline_.value.converter, record.value, value));
  bytes += out.key.size() + out.value.size();
  Poll& poll = in_flight_.back();
  poll.sources[sending_].topic = last_topic_;
  poll.bytes += bytes;
  poll.acks.expect();
  const auto sent = producer_->send(out, [&poll, index = sending_](const kafka::Result<kafka::RecordMetadata>& stored) {
    poll.acknowledge(index, stored);
  });
  if (!sent && rewinding_ != nullptr && is_rejection(sent.error())) {
    poll.acks.done(sending_, -1);
    stage = {.name = "KAFKA_PRODUCE"};
    return fail(Errc::kMalformed, sent.error().message);
  }
  if (!sent) poll.acknowledge(sending_, sent.error());
  return {};
}

Result<> SourceRun::prepare(const std::string& topic) {
  if (const auto valid = validate_topic_name(topic); !valid) return fail(Errc::kMalformed, valid.error().message);
  auto settings = topic_settings(run_.resolved_.values(), topic);
  if (!settings || Config({}, run_.services_.worker).is("topic.creation.enable", "false")) return {};
  const auto created =
      run_.services_.clients.create_topic(run_.settings_for("admin"), std::move(*settings), run_.interruption_);
  if (created) return {};
  return fail(Errc::kInvalidConfig, fmt::format("topic {} cannot be created: {}", topic, created.error().message));
}

}  // namespace dohle::connect
