#include "runtime/sink_run.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <fmt/format.h>
#include <serde/schema_tag.h>

#include "api/source_identity.h"
#include "config/worker_settings.h"
#include "data/record_budget.h"
#include "java/java_stage.h"
#include "runtime/first_of_partitions.h"

namespace dohle::connect {
namespace {

constexpr auto kPoll = std::chrono::milliseconds(300);
constexpr runtime::Duration kBetweenCommits = std::chrono::seconds(1);
constexpr runtime::Duration kLagInterval = std::chrono::milliseconds(250);
constexpr runtime::Duration kEndOffsetsInterval = std::chrono::seconds(2);
constexpr std::size_t kMaxExpandedPutBytes = std::size_t{128} << 20U;  // see RecordBudget
// The keys and values of one put(), unless a single record is larger. Converted records take several times as much.
constexpr std::size_t kMaxPutBytes = std::size_t{8} << 20U;

std::optional<std::string_view> view_of(const kafka::Bytes& bytes) {
  return bytes.is_null() ? std::nullopt : std::optional(bytes.text());
}

void measure_sink_commit(Sensors& sensors, runtime::MonotonicTime start, bool has_succeeded) {
  sensors.record_commit(start, has_succeeded);
  sensors.record(Sensor::kSinkCommits, has_succeeded);
}

}  // namespace

Result<> SinkRun::open() {
  DOHLE_ASSIGN(pipeline_, run_.open_pipeline());
  if (pipeline_.has_dead_letters) {
    kafka::Settings producer = run_.settings_for("producer");
    producer.try_emplace("client.id", fmt::format("connector-dlq-producer-{}-{}", run_.id_.connector, run_.id_.task));
    DOHLE_ASSIGN(letters_, run_.services_.clients.open_producer(producer));
  }
  kafka::Settings settings = run_.settings_for("consumer");
  settings["group.id"] = sink_group_id(settings, run_.id_.connector);
  const bool stops = stops_at_gap(settings);
  settings.try_emplace("auto.offset.reset", "earliest");
  settings.try_emplace("isolation.level", "read_committed");
  settings.try_emplace("max.poll.records", "3000");  // one batch for a database
  settings.try_emplace("client.id", fmt::format("connector-consumer-{}-{}", run_.id_.connector, run_.id_.task));
  settings["enable.auto.commit"] = "false";
  run_.sensors_.watch(ClientRole::kConsumer, settings["client.id"]);
  run_.sensors_.declare({Sensor::kRead, Sensor::kSent, Sensor::kPutTime, Sensor::kSinkCommits, Sensor::kCommitTime});
  DOHLE_ASSIGN(consumer_, run_.services_.clients.open_consumer(settings));
  merge_ = TimestampMerge(parse_number<std::size_t>(settings["max.poll.records"]).value_or(SIZE_MAX));
  positions_.emplace(run_.services_, run_.id_.connector, *consumer_, run_.interruption_, stops);
  // Leaving the group hands the partitions to the task's successor at once.
  run_.gate_.on_abandon([this] { close_clients(std::chrono::seconds(1)); });
  DOHLE_TRY(subscribe());
  TaskContext context = run_.context();
  context.partition_count = [this](const std::string& topic) -> Result<std::size_t> {
    DOHLE_ASSIGN(const TopicIdentity found, consumer_->identify(topic, run_.interruption_));
    return found.partitions;
  };
  DOHLE_ASSIGN(task_, run_.gate_.call([&] { return run_.plugin_->make_sink(context); }));
  resuming_ = dynamic_cast<ResumingSink*>(task_.get());
  run_.gate_.on_cancel([this] { task_->cancel(); });
  return {};
}

Result<> SinkRun::subscribe() {
  kafka::RebalanceListener listener;
  // What was delivered is committed before others go on with it.
  listener.lost = [this](const auto& partitions) {
    for (const kafka::TopicPartition& partition : partitions) {
      offsets_.forget(partition);
      revoked_.push_back(partition);
    }
  };
  listener.revoked = [this, forget = listener.lost](const auto& partitions) {
    kafka::Offsets delivered = uncommitted_offsets();
    forget(partitions);
    return delivered;
  };
  const std::string& expression = run_.settings_.text("topics.regex");
  kafka::Result<> done;
  if (expression.empty()) {
    done = consumer_->subscribe(run_.settings_.list("topics"), std::move(listener));
  } else {
    DOHLE_ASSIGN(const JavaRegex regex, JavaRegex::compile(expression));
    const auto matches = [regex, excluded = worker_topics(run_.services_.worker)](std::string_view topic) {
      return regex.matches_name(topic) && std::ranges::count(excluded, topic) == 0;
    };
    done = consumer_->subscribe(matches, std::move(listener));
  }
  if (!done) return fail(Errc::kInvalidConfig, done.error().message);
  return {};
}

Result<> SinkRun::run() {
  Result<> result = open();
  run_.count_start(result);
  if (result) result = poll_until_stopped();
  if (!run_.is_abandoned()) close_clients(std::chrono::seconds(5));
  run_.gate_.destroy([this] { task_.reset(); });
  return result;
}

void SinkRun::close_clients(std::chrono::milliseconds timeout) {
  if (letters_) letters_->close({});
  if (!consumer_) return;
  if (auto offsets = uncommitted_offsets(); !offsets.empty()) {
    static_cast<void>(consumer_->commit(std::move(offsets)).get(timeout));
  }
  consumer_->close(timeout);
}

Result<> SinkRun::poll_until_stopped() {
  TaskRun::Retries retries;
  while (!run_.interruption_.is_cancelled()) {
    skip_empty_offsets();
    Result<> delivered = poll_and_deliver();
    if (!delivered && !is_worth_another_try(delivered.error())) return delivered;
    if (run_.services_.clock.now() - last_commit_ >= kBetweenCommits) commit();
    if (delivered) {
      retries = {};
    } else if (!run_.wait_to_retry(retries)) {
      return delivered;
    }
  }
  return {};
}

Result<> SinkRun::poll_and_deliver() {
  const bool is_merged = task_->needs_timestamp_order();
  if (is_merged) {
    std::set<kafka::TopicPartition> paused = merge_.waiting();
    // Deliver the due records before reading more. The poll only keeps the task in its group.
    if (merge_.has_due()) paused.insert(lag_.partitions.begin(), lag_.partitions.end());
    consumer_->pause_only(paused);
  }
  auto records = consumer_->poll(merge_.has_due() ? std::chrono::milliseconds(0) : kPoll);
  const bool is_idle = !records || (records->empty() && !merge_.has_due());
  DOHLE_TRY(close_revoked_partitions());
  if (is_merged && records) {
    if (records->empty() && merge_.has_due()) {
      records = merge_.next_batch();
    } else if (!records->empty() || merge_.held() > 0) {
      records = merge_.merge(*records, consumer_->unread());
    }
  }
  measure_lag();
  // This measurement says nothing about the records that end the wait, and their put() may block for ever.
  if (is_idle) next_measurement_ = {};
  if (!records) {
    const Error why = error_of(records.error());
    if (is_worth_another_try(why)) report_health({}, why.message);
    return fail(why);
  }
  RecordSpan left(records->begin(), records->end());
  run_.sensors_.record(Sensor::kRead, left.size());
  if (!left.empty() && trouble_.empty()) report_health(left, {});
  run_.report([&](Progress& progress) { progress.health.begin_work(run_.services_.clock.now()); });
  Result<> result = positions_->verify(lag_, left);
  if (const PartitionOffsets starts = positions_->take_starts(); !starts.empty()) {
    accept_positions(starts);
    commit();
  }
  if (result) result = check_gap();
  if (result) result = resume_partitions(left);
  if (result) result = flush_buffers();
  while (result && !left.empty() && !run_.interruption_.is_cancelled()) {
    result = deliver(left);
    if (result) result = flush_buffers();
  }
  if (result && resuming_ != nullptr) {
    const RecordSpan delivered(records->begin(), records->end());
    for (const SinkPartition& partition : positions_->expiring(delivered, task_->first_buffered_offsets())) {
      resuming_->make_due(partition);
    }
  }
  if (!result && !is_worth_another_try(result.error())) {
    for (const auto& record : left) run_.failed_offsets_[{std::string(record.topic), record.partition}] = record.offset;
    return result;
  }
  if (result) run_.report([&](Progress& progress) { progress.health.end_work(run_.services_.clock.now(), false); });
  report_health(left, result ? "" : result.error().message);
  if (!result) {
    go_back(left);
    next_measurement_ = {};
  }
  return result;
}

void SinkRun::accept_positions(const PartitionOffsets& positions) {
  for (const auto& [partition, offset] : positions) offsets_.accept(partition, offset);
  if (!positions.empty()) offsets_.update(task_->first_buffered_offsets());
}

// Once retention has deleted such offsets, they would look like lost records unless they are committed.
void SinkRun::skip_empty_offsets() {
  if (run_.services_.clock.now() < next_skip_ || merge_.held() > 0) return;
  accept_positions(positions_->skip_empty_offsets());
  next_skip_ = run_.services_.clock.now() + kEndOffsetsInterval;
}

Result<> SinkRun::check_gap() {
  const std::string& gap = positions_->fatal_gap();
  if (gap.empty()) return {};
  // The task may have the only copy of its buffered records.
  for (const auto& [partition, offset] : task_->first_buffered_offsets()) {
    if (resuming_ != nullptr) resuming_->make_due(partition);
  }
  DOHLE_TRY(flush_buffers());
  return fail(gap_error(gap));
}

void SinkRun::measure_lag() {
  const runtime::MonotonicTime now = run_.services_.clock.now();
  if (now < next_measurement_) return;
  next_measurement_ = now + kLagInterval;
  const bool confirm = now >= next_confirmation_ || !confirmed_at_;
  if (confirm) next_confirmation_ = now + kEndOffsetsInterval;
  lag_ = consumer_->lag(confirm);
  run_.sensors_.record(Sensor::kPartitions, lag_.partitions.size());
  if (lag_.is_confirmed) confirmed_at_ = now;
}

void SinkRun::report_health(RecordSpan held, std::string trouble) {
  trouble_ = trouble;
  SourceHealth health{.trouble = std::move(trouble),
                      .warning = lag_.warning,
                      .unknown_because = lag_.unknown_because,
                      .measured_at = confirmed_at_,
                      .measure_interval = kEndOffsetsInterval};
  if (const std::string gap = positions_->gap(); !gap.empty()) health.incomplete_because = source_changed(gap).message;
  if (!confirmed_at_ && health.unknown_because.empty()) health.unknown_because = "The brokers have not reported the end offsets yet";
  if (lag_.records) health.lag = *lag_.records + merge_.held() + std::ssize(held);
  if (!held.empty() || health.lag > 0) {
    health.backlog = Backlog::kSome;
    const std::int64_t timestamp_ms = held.empty() ? last_timestamp_ms_ : held.front().timestamp_ms;
    if (timestamp_ms >= 0) health.lag_ms = std::max<std::int64_t>(run_.services_.clock.wall_ms() - timestamp_ms, 0);
  }
  const BufferedOffsets buffered = task_->first_buffered_offsets();
  run_.report([&](Progress& progress) { progress.buffered = offsets_.count(buffered); });
  run_.sensors_.record(Sensor::kSinkActive, offsets_.count(buffered) + std::ssize(held));
  const bool is_caught_up = health.lag == 0 && buffered.empty();
  run_.report_health(std::move(health), !is_caught_up && may_fail_again(buffered));
}

bool SinkRun::may_fail_again(const BufferedOffsets& buffered) const {
  if (!buffered.empty() && !has_written_) return true;
  if (run_.failed_offsets_.empty()) return false;
  return std::ranges::any_of(lag_.partitions, [this](const kafka::TopicPartition& partition) {
    return run_.failed_offsets_.contains({partition.topic, partition.partition});
  });
}

Result<> SinkRun::close_revoked_partitions() {
  for (const kafka::TopicPartition& partition : std::exchange(revoked_, {})) {
    positions_->forget(partition);
    merge_.forget(partition);
    next_measurement_ = {};
    DOHLE_TRY(run_.gate_.call([&] {
      task_->close({partition.topic, partition.partition});
      return Result<>();
    }));
  }
  return {};
}

Result<> SinkRun::resume_partitions(RecordSpan records) {
  if (resuming_ == nullptr) return {};
  std::vector<kafka::TopicPartition> partitions;
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (!starts_partition(records, i)) continue;
    kafka::TopicPartition partition{std::string(records[i].topic), records[i].partition};
    if (!offsets_.has_metadata(partition)) partitions.push_back(std::move(partition));
  }
  if (partitions.empty()) return {};
  auto committed = consumer_->committed(partitions, run_.interruption_);
  if (!committed) return fail(Errc::kTimedOut, "committed offsets cannot be read: " + committed.error().message);
  for (const kafka::TopicPartition& partition : partitions) {
    const std::string& metadata = (*committed)[partition].metadata;
    offsets_.set_metadata(partition, metadata);
    resuming_->resume({partition.topic, partition.partition}, metadata, positions_->topic_id(partition));
  }
  return {};
}

// The first buffered offsets are committed before each write. After a crash, the task therefore starts again at the
// first record of the write that was in progress, and can replace what that wrote.
Result<> SinkRun::flush_buffers() {
  BufferedOffsets buffered = task_->first_buffered_offsets();
  while (!buffered.empty() && !run_.interruption_.is_cancelled()) {
    if (task_->awaits_ownership_check()) offsets_.forget_confirmations();
    for (const auto& [partition, offset] : buffered) {
      if (resuming_ == nullptr) break;
      offsets_.set_metadata({partition.first, partition.second}, resuming_->commit_metadata(partition));
    }
    if (const kafka::Offsets offsets = offsets_.unconfirmed(buffered); !offsets.empty()) {
      // Retriable whatever the cause: the next poll completes a rebalance.
      const runtime::MonotonicTime start = run_.services_.clock.now();
      const Result<> committed = wait_for(consumer_->commit(offsets), run_.interruption_);
      measure_sink_commit(run_.sensors_, start, committed.has_value());
      if (!committed) return fail(Errc::kTimedOut, "offsets cannot be committed: " + committed.error().message);
      offsets_.confirm(offsets);
    }
    Result<> flushed = run_.gate_.call([&] { return task_->flush_due(); });
    const BufferedOffsets before = std::exchange(buffered, task_->first_buffered_offsets());
    offsets_.update(buffered);
    if (flushed && buffered == before && task_->awaits_ownership_check()) continue;
    if (buffered != before) run_.has_advanced_ = true;
    if (!flushed || buffered == before) return flushed;
    has_written_ = true;
  }
  return {};
}

Result<> SinkRun::deliver(RecordSpan& left) {
  std::vector<SinkRecord> converted;
  std::vector<std::size_t> places;
  converted.reserve(left.size());
  std::size_t count = 0;
  for (std::size_t bytes = 0, expanded = 0; count < left.size() && expanded <= kMaxExpandedPutBytes; ++count) {
    const std::size_t size = left[count].key.text().size() + left[count].value.text().size();
    bytes += size;
    if (count > 0 && bytes > kMaxPutBytes) break;
    Stage stage;
    const RecordBudget budget(size);
    auto record = catching(Errc::kMalformed, [&] { return convert(left[count], stage); });
    if (record) expanded += budget.used();
    if (!record) {
      if (is_worth_another_try(record.error()) || record.error().code == Errc::kCancelled) return fail(record.error());
      DOHLE_TRY(give_up(left[count], stage, record.error()));
      continue;
    }
    if (!*record) continue;
    places.push_back(count);
    converted.push_back(std::move(**record));
  }
  const runtime::MonotonicTime start = run_.services_.clock.now();
  Result<> put = converted.empty() ? Result<>() : run_.gate_.call([&] { return task_->put(converted); });
  run_.sensors_.record_time(Sensor::kPutTime, start);
  for (const Sensor sensor : {Sensor::kBatchSize, Sensor::kSent}) run_.sensors_.record(sensor, converted.size());
  if (put) note_delivered(left, count);
  // Only a record can be passed over, not a missing table.
  if (put || put.error().code != Errc::kMalformed || run_.settings_.text("errors.tolerance") != "all") return put;
  return put_one_by_one(left, places, std::move(converted));
}

Result<> SinkRun::put_one_by_one(RecordSpan& left, const std::vector<std::size_t>& places,
                                 std::vector<SinkRecord> converted) {
  const RecordSpan batch = left;
  std::size_t delivered = 0;
  for (std::size_t i = 0; i < converted.size() && !run_.interruption_.is_cancelled(); ++i) {
    Result<> put = run_.gate_.call([&] { return task_->put({std::move(converted[i])}); });
    if (!put && put.error().code != Errc::kMalformed) return put;
    if (!put) DOHLE_TRY(give_up(batch[places[i]], {.name = "TASK_PUT"}, put.error()));
    note_delivered(left, places[i] + 1 - delivered);
    delivered = places[i] + 1;
  }
  return {};
}

Result<Record> SinkRun::read(const kafka::ConsumerRecord& record, Stage& stage) {
  Record out{.topic = std::string(record.topic), .partition = record.partition, .offset = record.offset};
  if (record.timestamp_ms >= 0) out.timestamp_ms = record.timestamp_ms;
  const auto read_part = [&](std::string_view name, NamedConverter& named, const kafka::Bytes& bytes,
                             serde::RecordPart part, SchemaAndValue& data) -> Result<> {
    stage = {.name = name, .class_name = named.class_name};
    if (auto* java = dynamic_cast<JavaStage*>(named.converter.get())) java->set_headers(record.headers);
    const std::string_view schema_header = record.header(serde::header_name(part)).text();
    DOHLE_ASSIGN(data, named.converter->read_field(view_of(bytes), record.topic, schema_header));
    return RecordBudget::charge_expansion(data.schema.get(), data.value);
  };
  DOHLE_TRY(read_part("KEY_CONVERTER", pipeline_.key, record.key, serde::RecordPart::kKey, out.key));
  DOHLE_TRY(read_part("VALUE_CONVERTER", pipeline_.value, record.value, serde::RecordPart::kValue, out.value));
  stage = {.name = "HEADER_CONVERTER", .class_name = pipeline_.header.class_name};
  for (const kafka::Header& header : record.headers) {
    DOHLE_ASSIGN(SchemaAndValue value, pipeline_.header.converter->to_connect(view_of(header.value)));
    DOHLE_TRY(RecordBudget::charge_expansion(value.schema.get(), value.value));
    out.headers.push_back({std::string(header.key), std::move(value)});
  }
  return out;
}

Result<std::optional<SinkRecord>> SinkRun::convert(const kafka::ConsumerRecord& record, Stage& stage) {
  DOHLE_ASSIGN(std::optional<Record> out, read(record, stage));
  if (!pipeline_.transforms.empty()) {
    stage = {.name = "TRANSFORMATION"};
    DOHLE_ASSIGN(out, pipeline_.transforms.apply(std::move(*out), stage.class_name));
  }
  if (!out) return std::nullopt;
  return SinkRecord{.topic = std::move(out->topic),
                    .partition = out->partition.value_or(record.partition),
                    .offset = record.offset,
                    .timestamp_ms = out->timestamp_ms.value_or(-1),
                    .key = std::move(out->key),
                    .value = std::move(out->value),
                    .headers = std::move(out->headers),
                    .original_topic = record.topic,
                    .original_partition = record.partition};
}

Result<> SinkRun::give_up(const kafka::ConsumerRecord& record, const Stage& stage, const Error& why) {
  const std::string what = fmt::format("the record at {}-{}, offset {}", record.topic, record.partition, record.offset);
  // A denied schema lookup says nothing about the record.
  if (run_.settings_.text("errors.tolerance") != "all" || why.code == Errc::kPermissionDenied) {
    return fail(why.code, trouble_with(what, stage, why.message));
  }
  // The others of its poll may have to wait for the other side, and then it comes with them once more.
  if (!given_up_.emplace(std::string(record.topic), record.partition, record.offset).second) return {};
  run_.pass_over(what, why);
  if (!pipeline_.has_dead_letters) return {};
  const auto text_of = [](const kafka::Bytes& bytes) { return std::optional<std::string>(view_of(bytes)); };
  kafka::OutgoingRecord as_it_was{
      .topic = std::string(record.topic), .key = text_of(record.key), .value = text_of(record.value)};
  if (record.timestamp_ms >= 0) as_it_was.timestamp_ms = record.timestamp_ms;
  for (const auto& header : record.headers) as_it_was.headers.emplace_back(header.key, text_of(header.value));
  const kafka::OutgoingRecord letter = dead_letter(
      run_.id_, run_.settings_, std::move(as_it_was), {std::to_string(record.partition), std::to_string(record.offset)},
      stage, {why.code, run_.resolved_.concealed(why.message)});
  Result<> stored = send_dead_letter(letter);
  run_.sensors_.record(Sensor::kLetters, 1);
  run_.sensors_.record(Sensor::kFailedLetters, !stored);
  if (!stored) given_up_.erase({std::string(record.topic), record.partition, record.offset});
  return stored;
}

Result<> SinkRun::send_dead_letter(const kafka::OutgoingRecord& letter) {
  const auto failure = std::make_shared<std::optional<Error>>();
  const auto sent = letters_->send(view_of(letter), [failure](const kafka::Result<kafka::RecordMetadata>& stored) {
    if (!stored) *failure = error_of(stored.error());
  });
  if (!sent) return fail(error_of(sent.error()));
  DOHLE_TRY(wait_for(letters_->flush(), run_.interruption_));
  return *failure ? fail(**failure) : Result<>();
}

void SinkRun::go_back(RecordSpan records) {
  kafka::Offsets first;
  for (const auto& record : records) {
    first.try_emplace({std::string(record.topic), record.partition}, kafka::CommittedOffset{.offset = record.offset});
  }
  for (const auto& [partition, place] : first) {
    merge_.forget(partition);
    consumer_->seek(partition, place.offset);
  }
}

void SinkRun::note_delivered(RecordSpan& left, std::size_t count) {
  std::size_t skipped = 0;
  for (const auto& record : left.first(count)) {
    if (!given_up_.empty()) skipped += given_up_.erase({std::string(record.topic), record.partition, record.offset});
    last_timestamp_ms_ = record.timestamp_ms;
  }
  for (const kafka::ConsumerRecord* last : first_of_partitions(left.first(count) | std::views::reverse)) {
    const auto& record = *last;
    const kafka::TopicPartition partition{std::string(record.topic), record.partition};
    offsets_.accept(partition, record.offset + 1);
    offsets_.set_leader_epoch(partition, record.leader_epoch);
    positions_->advance(partition, record.offset + 1);
    const auto failed = run_.failed_offsets_.find({partition.topic, partition.partition});
    if (failed != run_.failed_offsets_.end() && record.offset >= failed->second) run_.failed_offsets_.erase(failed);
    run_.services_.uses_topic(run_.id_, partition.topic);
  }
  const BufferedOffsets buffered = task_->first_buffered_offsets();
  offsets_.update(buffered);
  if (buffered.empty()) run_.has_advanced_ = true;
  run_.report_done(count - skipped);
  run_.report([&](Progress& progress) {
    const runtime::MonotonicTime now = run_.services_.clock.now();
    progress.health.end_work(now, true);
    progress.health.note_records(now);
    progress.health.note_checkpoint(now);
  });
  left = left.subspan(count);
}

kafka::Offsets SinkRun::uncommitted_offsets() {
  using enum BackgroundCommit::State;
  if (pending_commit_ != nullptr && pending_commit_->state != kPending) {
    if (pending_commit_->state == kSucceeded) offsets_.mark_committed(pending_commit_->offsets);
    pending_commit_.reset();
  }
  return offsets_.committable();
}

void SinkRun::commit() {
  using enum BackgroundCommit::State;
  last_commit_ = run_.services_.clock.now();
  kafka::Offsets offsets = uncommitted_offsets();
  if (offsets.empty() || pending_commit_ != nullptr) return;
  pending_commit_ = std::make_shared<BackgroundCommit>(offsets);
  auto committed = consumer_->commit(std::move(offsets));
  committed.then([&sensors = run_.sensors_, start = last_commit_, pending = pending_commit_](const auto& result) {
    measure_sink_commit(sensors, start, result.has_value());
    pending->state = result ? kSucceeded : kFailed;
  });
}

}  // namespace dohle::connect
