#include <console/topic_reader.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/edit_distance.h>
#include <client/admin.h>
#include <client/consumer.h>
#include <fmt/format.h>

#include "records/cursor.h"
#include "tables/record_printer.h"
#include "tables/record_table.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::IsolationLevel;
using protocol::ErrorCode;
using runtime::Task;

constexpr std::size_t kTailPageBytes = std::size_t{32} << 20U;
constexpr std::size_t kOutputBlockBytes = std::size_t{256} << 10U;
constexpr std::int64_t kReaderPollMs = 100;
constexpr std::int64_t kTopicCheckIntervalMs = 5'000;

Answer<Search> search_for(const ReadRequest& request) {
  auto filter = FieldFilter::parse(request.filter);
  if (!filter) return client::failure(ErrorCode::kInvalidRequest, "Invalid filter: " + filter.error().message);
  const auto key_format = parse_field_format(request.key_format);
  const auto value_format = parse_field_format(request.value_format);
  if (!key_format || !value_format)
    return client::failure(ErrorCode::kInvalidRequest, "The formats are auto, text, hex, integer and float.");
  return Search{.filter = std::move(*filter),
                .start_time_ms = request.since_ms,
                .end_time_ms = request.until_ms,
                .key_format = *key_format,
                .value_format = *value_format};
}

client::ConsumerConfig without_group(client::ConsumerConfig config) {
  config.group_id.reset();
  config.group_instance_id.reset();
  config.enable_auto_commit = false;
  config.allow_auto_create_topics = false;
  config.auto_offset_reset = client::OffsetReset::kNone;
  return config;
}

template <typename T>
Answer<T> as_answer(Result<T> result) {
  if (!result) return client::failure(ErrorCode::kInvalidRequest, result.error().message);
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*result);
  }
}

struct TailEntry {
  std::int64_t timestamp_ms = 0;
  std::int64_t offset = 0;
  std::int32_t partition = 0;
  std::size_t bytes = 0;

  friend auto operator<=>(const TailEntry&, const TailEntry&) = default;
};

// By time, except that the records of a partition keep their order.
void sort_tail(std::vector<TailEntry>& tail) {
  std::ranges::sort(tail, {}, [](const TailEntry& one) { return std::pair(one.partition, one.offset); });
  for (std::size_t at = 1; at < tail.size(); ++at) {
    if (tail[at].partition == tail[at - 1].partition)
      tail[at].timestamp_ms = std::max(tail[at].timestamp_ms, tail[at - 1].timestamp_ms);
  }
  std::ranges::sort(tail);
}

using UsedMasks = std::map<std::string, MaskedTopics>;  // by path

class TopicReader {
 public:
  // `table` is null for the other layouts.
  TopicReader(client::Cluster& cluster, RecordView& view, const ReadRequest& request, RecordTable* table,
              const UsedMasks& masks)
      : cluster_(cluster), view_(view), request_(request), table_(table), masks_(masks) {}

  Task<Answer<>> run() {
    const Answer<> outcome = co_await read();
    flush();
    cluster_.cut();  // a fetch may be waiting at the end of a partition
    co_await consumer_.close();
    if (!outcome || (!has_skipped_ && filter_error_.empty())) co_return outcome;
    co_return client::failure(ErrorCode::kUnknownServerError, "Matching records may be missing; see the warnings.");
  }

 private:
  using Offsets = std::map<std::int32_t, std::int64_t>;

  // Returns whether to go on.
  using Visitor = std::function<Answer<bool>(const client::ConsumerRecord&)>;

  Task<Answer<>> read() {
    DOHLE_CO_TRY(co_await find_ranges());
    const auto is_empty = [](const auto& entry) { return entry.second.empty(); };
    if (!request_.follows && std::ranges::all_of(ranges_, is_empty)) request_.warn("There are no records to read.");
    Cursor future = ranges_;
    for (auto& [partition, range] : future) range = {std::max(range.from, range.to), OffsetRange::kNoEnd};
    if (request_.tail) DOHLE_CO_TRY(co_await find_tail(static_cast<std::size_t>(*request_.tail)));
    DOHLE_CO_TRY(co_await survey());
    const Visitor print = [this](const client::ConsumerRecord& record) -> Answer<bool> {
      if (table_ == nullptr) printer_.append(record, output_);
      if (table_ != nullptr) DOHLE_TRY(as_answer(table_->append(record, output_)));
      --remaining_;
      if (output_.size() >= kOutputBlockBytes) flush();
      return remaining_ > 0;
    };
    if (remaining_ > 0) DOHLE_CO_TRY(co_await visit_selection(print));
    is_following_ = request_.follows;
    if (remaining_ > 0 && is_following_) DOHLE_CO_TRY(co_await visit_ranges(future, print));
    co_return table_ == nullptr ? Answer<>() : as_answer(table_->finish(output_));
  }

  // Before the first output, finds the columns of a table, and a record for each mask: a misspelt one hides nothing.
  Task<Answer<>> survey() {
    const auto is_unused = [this](const auto& mask) { return !find_or(mask.second, request_.topic); };
    const bool needs_columns = table_ != nullptr && table_->needs_survey();
    if ((!needs_columns && masks_.empty()) || remaining_ == 0) co_return Answer<>{};
    Cursor seen;
    std::int64_t count = 0;
    const Visitor visit = [&](const client::ConsumerRecord& record) -> Answer<bool> {
      if (needs_columns) DOHLE_TRY(as_answer(table_->survey(record)));
      if (std::ranges::any_of(masks_, is_unused)) static_cast<void>(view_.describe(record));
      if (remaining_ < INT64_MAX)
        seen.try_emplace(record.partition, OffsetRange{.from = record.offset}).first->second.to = record.offset + 1;
      return ++count < remaining_ && (needs_columns || std::ranges::any_of(masks_, is_unused));
    };
    DOHLE_CO_TRY(co_await visit_selection(visit));
    if (count == remaining_) ranges_ = std::move(seen);  // another pass may get the partitions in another order
    const auto unused = std::ranges::find_if(masks_, is_unused);
    if (count == 0 || unused == masks_.end()) co_return Answer<>{};
    co_return client::failure(
        ErrorCode::kInvalidRequest,
        fmt::format("--mask {} hides nothing: no selected record has this field.", unused->first));
  }

  [[nodiscard]] TopicPartition id_of(std::int32_t partition) const { return {request_.topic, partition}; }

  [[nodiscard]] static std::unexpected<client::KafkaError> unreadable(std::int32_t partition,
                                                                      const client::KafkaError& error) {
    return client::failure(error.code, fmt::format("Cannot read partition {}: {}", partition, error.message));
  }

  Task<Answer<Offsets>> offsets_at(std::int64_t timestamp,
                                   IsolationLevel isolation = IsolationLevel::kReadUncommitted) {
    std::map<TopicPartition, std::int64_t> wanted;
    for (const auto& [partition, range] : ranges_) wanted[id_of(partition)] = timestamp;
    Offsets out;
    for (const auto answers = co_await admin_.list_offsets(std::move(wanted), isolation);
         const auto& [id, listed] : answers) {
      if (!listed) co_return unreadable(id.partition, listed.error());
      out[id.partition] = listed->offset;
    }
    co_return out;
  }

  // A follower may start before the producer that creates the topic.
  Task<Answer<std::int32_t>> wait_for_topic() {
    for (bool is_first = true;; is_first = false) {
      auto count = co_await look_up_topic(cluster_, request_.topic);
      if (count || !request_.follows || count.error().code != ErrorCode::kUnknownTopicOrPartition) co_return count;
      if (is_first) request_.warn(count.error().message + " Waiting for it.");
      co_await runtime::sleep_for(std::chrono::seconds(1));
    }
  }

  Task<Answer<>> find_ranges() {
    DOHLE_CO_ASSIGN(partition_count_, co_await wait_for_topic());
    for (const std::int32_t partition : request_.partitions) {
      if (partition >= 0 && partition < partition_count_) continue;
      co_return client::failure(
          ErrorCode::kInvalidRequest,
          fmt::format("There is no partition {}; the topic has 0 to {}.", partition, partition_count_ - 1));
    }
    for (std::int32_t partition = 0; partition < partition_count_; ++partition) {
      if (request_.partitions.empty() || request_.partitions.contains(partition)) ranges_[partition];
    }
    // In this order, a record that arrives meanwhile is neither skipped nor reported as uncommitted.
    DOHLE_CO_ASSIGN(const Offsets log_ends, co_await offsets_at(client::kLatestTimestamp));
    DOHLE_CO_ASSIGN(const Offsets ends,
                    co_await offsets_at(client::kLatestTimestamp, request_.consumer.isolation_level));
    DOHLE_CO_ASSIGN(const Offsets starts, co_await offsets_at(request_.since_ms.value_or(client::kEarliestTimestamp)));
    std::int64_t held_back = 0;
    for (auto& [partition, range] : ranges_) {
      range = {.from = starts.at(partition) < 0 ? ends.at(partition) : starts.at(partition), .to = ends.at(partition)};
      held_back += std::max<std::int64_t>(log_ends.at(partition) - range.to, 0);
      if (!request_.offset) continue;
      if (*request_.offset < range.from || *request_.offset > log_ends.at(partition)) {
        co_return client::failure(ErrorCode::kOffsetOutOfRange,
                                  fmt::format("Partition {} has no offset {}; it starts at {} and ends before {}.",
                                              partition, *request_.offset, range.from, log_ends.at(partition)));
      }
      range.from = *request_.offset;
    }
    if (held_back > 0 && !request_.follows)
      request_.warn(fmt::format("Open transactions hold back {} offsets; --uncommitted shows them.", held_back));
    co_return Answer<>{};
  }

  // Reads growing windows from the ends of the partitions, and keeps only the positions of the newest matches.
  Task<Answer<>> find_tail(std::size_t count) {
    const Visitor keep = [this, count](const client::ConsumerRecord& record) -> Answer<bool> {
      std::size_t bytes = sizeof(record) + record.key.value_or(Bytes()).size() + record.value.value_or(Bytes()).size();
      for (const records::Header& header : record.headers)
        bytes += sizeof(header) + header.key.size() + header.value.value_or(Bytes()).size();
      tail_.push_back({record.timestamp_ms, record.offset, record.partition, bytes});
      std::ranges::push_heap(tail_, std::greater());
      if (tail_.size() <= count) return true;
      std::ranges::pop_heap(tail_, std::greater());
      tail_.pop_back();
      return true;
    };
    Cursor left = count == 0 ? Cursor() : ranges_;
    const std::size_t share = std::min<std::size_t>(count / std::max<std::size_t>(left.size(), 1), INT32_MAX);
    for (auto width = static_cast<std::int64_t>(share + (share / 4) + 4); !left.empty();
         width = 2 * std::min(width, INT64_MAX / 2)) {
      Cursor windows = left;
      for (auto& [partition, window] : windows)
        left[partition].to = window.from = std::max(window.from, window.to - width);
      DOHLE_CO_TRY(co_await visit_ranges(std::move(windows), keep));
      if (tail_.size() == count) {
        // Only a later timestamp can still enter the tail, however many late records precede the windows.
        const std::int64_t oldest_ms = std::clamp<std::int64_t>(tail_.front().timestamp_ms, -1, INT64_MAX - 1);
        DOHLE_CO_ASSIGN(const Offsets newer, co_await offsets_at(oldest_ms + 1));
        for (auto& [partition, range] : left)
          range.from = newer.at(partition) < 0 ? range.to : std::max(range.from, newer.at(partition));
      }
      std::erase_if(left, [](const auto& entry) { return entry.second.empty(); });
    }
    sort_tail(tail_);
    co_return Answer<>{};
  }

  // Reads the records of `page` again, and visits them in its order.
  Task<Answer<bool>> visit_page(std::span<const TailEntry> page, const Visitor& visit) {
    using Slot = std::pair<std::int64_t, std::size_t>;  // an offset, and its index in the page
    std::vector<std::vector<Slot>> slots(static_cast<std::size_t>(partition_count_));
    for (std::size_t at = 0; at < page.size(); ++at)
      slots[static_cast<std::size_t>(page[at].partition)].emplace_back(page[at].offset, at);
    Cursor ranges;
    for (std::int32_t partition = 0; partition < partition_count_; ++partition) {
      const std::vector<Slot>& own = slots[static_cast<std::size_t>(partition)];
      if (!own.empty()) ranges[partition] = {own.front().first, own.back().first + 1};
    }
    client::ConsumerRecords kept;
    std::vector<std::size_t> positions(page.size(), SIZE_MAX);  // in `kept`
    const Visitor keep = [&](const client::ConsumerRecord& record) -> Answer<bool> {
      const std::vector<Slot>& own = slots[static_cast<std::size_t>(record.partition)];
      const auto found = std::ranges::lower_bound(own, record.offset, {}, &Slot::first);
      if (found == own.end() || found->first != record.offset) return true;
      positions[found->second] = kept.size();
      kept.add(record);
      return true;
    };
    DOHLE_CO_TRY(co_await visit_ranges(std::move(ranges), keep));
    for (const std::size_t position : positions) {
      DOHLE_CO_ASSIGN(const bool goes_on, position == SIZE_MAX ? true : visit(kept[position]));
      if (!goes_on) co_return false;
    }
    co_return true;
  }

  // The matches that existed at the start.
  Task<Answer<>> visit_selection(const Visitor& visit) {
    if (!request_.tail) co_return co_await visit_ranges(ranges_, visit);
    for (std::span<const TailEntry> rest = tail_; !rest.empty();) {
      std::size_t count = 0;
      for (std::size_t bytes = 0; count < rest.size() && bytes < kTailPageBytes; ++count) bytes += rest[count].bytes;
      DOHLE_CO_ASSIGN(const bool goes_on, co_await visit_page(rest.first(count), visit));
      rest = rest.subspan(goes_on ? count : rest.size());
    }
    flush();
    co_return Answer<>{};
  }

  [[nodiscard]] std::int64_t unread_offsets() const {
    std::int64_t count = 0;
    for (const auto& [partition, range] : unread_) count += std::max<std::int64_t>(range.to - range.from, 0);
    return count;
  }

  Task<Answer<>> visit_ranges(Cursor ranges, const Visitor& visit) {
    unread_ = std::move(ranges);
    std::erase_if(unread_, [](const auto& entry) { return entry.second.empty(); });
    assign();
    for (const auto& [partition, range] : unread_) consumer_.seek(id_of(partition), range.from);
    const std::int64_t offsets = is_following_ ? 0 : unread_offsets();
    std::int64_t progress_ms = cluster_.now().ms();
    std::int64_t checked_ms = progress_ms;
    while (remaining_ > 0 && !unread_.empty()) {
      const auto records = co_await consumer_.poll(kReaderPollMs);
      if (!consumer_.take_recreated().empty())
        co_return client::failure(ErrorCode::kUnknownTopicId, "The topic was deleted and created again.");
      DOHLE_CO_ASSIGN(const bool goes_on,
                      co_await (records ? visit_records(*records, visit) : skip_deleted(records.error())));
      flush();
      if (!goes_on) break;
      // Positions also pass markers and aborted records.
      const bool has_records = records && !records->empty();
      if (has_records || take_positions()) progress_ms = cluster_.now().ms();
      if (std::erase_if(unread_, [](const auto& entry) { return entry.second.empty(); }) > 0) assign();
      if (!is_following_ && !unread_.empty() && has_timed_out(progress_ms))
        co_return unreadable(unread_.begin()->first, client::failure(ErrorCode::kRequestTimedOut).error());
      if (!is_following_ && request_.show_progress) request_.show_progress(offsets - unread_offsets(), offsets);
      if (cluster_.now().ms() - checked_ms < kTopicCheckIntervalMs) continue;
      DOHLE_CO_TRY(co_await check_topic());
      checked_ms = cluster_.now().ms();
    }
    co_return Answer<>{};
  }

  void assign() {
    consumer_.assign(to_vector(unread_, [this](const auto& entry) { return id_of(entry.first); }));
  }

  // Returns whether a position has moved.
  bool take_positions() {
    bool has_moved = false;
    for (const auto& [id, position] : consumer_.positions())
      has_moved |= std::exchange(unread_.at(id.partition).from, position.offset) != position.offset;
    return has_moved;
  }

  // Fails if the topic or the cluster is gone, and follows new partitions.
  Task<Answer<>> check_topic() {
    DOHLE_CO_ASSIGN(const std::int32_t count, co_await look_up_topic(cluster_, request_.topic));
    for (; is_following_ && request_.partitions.empty() && partition_count_ < count; ++partition_count_) {
      unread_[partition_count_] = {.to = OffsetRange::kNoEnd};
      assign();
      consumer_.seek(id_of(partition_count_), 0);
    }
    co_return Answer<>{};
  }

  // Fails with `error` unless its cause is that retention has overtaken the reader.
  Task<Answer<bool>> skip_deleted(client::KafkaError error) {
    if (error.code != ErrorCode::kOffsetOutOfRange) co_return std::unexpected(error);
    for (const auto& [partition, range] : unread_) ranges_.try_emplace(partition);  // offsets_at() asks for those
    DOHLE_CO_ASSIGN(const Offsets starts, co_await offsets_at(client::kEarliestTimestamp));
    Answer<bool> outcome = std::unexpected(error);
    for (auto& [partition, range] : unread_) {
      const std::int64_t start = starts.at(partition);
      if (start <= range.from) continue;
      request_.warn(fmt::format("Offsets {} to {} of partition {} were deleted before they were read.", range.from,
                                start - 1, partition));
      range.from = start;
      consumer_.seek(id_of(partition), start);
      has_skipped_ = true;
      outcome = true;
    }
    co_return outcome;
  }

  Task<Answer<bool>> visit_records(const client::ConsumerRecords& records, const Visitor& visit) {
    const bool is_search = view_.is_search();
    for (const client::ConsumerRecord& record : records) {
      OffsetRange& range = unread_.at(record.partition);
      range.from = record.offset + 1;
      if (record.offset >= range.to) continue;
      if (view_.needs_schemas(record)) {
        co_await view_.load_schemas(record);
        DOHLE_CO_TRY(check_registry());
      }
      if (is_search && !view_.matches(record, &filter_error_)) continue;
      DOHLE_CO_ASSIGN(const bool goes_on, visit(record));
      if (!goes_on) co_return false;
    }
    co_return true;
  }

  [[nodiscard]] Answer<> check_registry() const {
    const std::string& error = view_.schemas().registry_error();
    if (error.empty()) return {};
    return client::failure(ErrorCode::kUnknownServerError,
                           fmt::format("Cannot get a schema: {}. --raw reads without the registry.", error));
  }

  [[nodiscard]] bool has_timed_out(std::int64_t since_ms) const {
    return cluster_.now().ms() - since_ms > cluster_.config().default_api_timeout_ms;
  }

  void flush() {
    if (request_.warns_of_decoding && !printer_.first_error().empty() && !std::exchange(has_warned_of_decoding_, true))
      request_.warn(printer_.first_error() + " Further such records are not reported.");
    if (!filter_error_.empty() && !std::exchange(has_warned_of_filter_, true))
      request_.warn("The filter skips records that cannot be decoded. " + filter_error_);
    if (!output_.empty() && !request_.write(output_)) remaining_ = 0;
    output_.clear();
  }

  client::Cluster& cluster_;
  client::Admin admin_{cluster_};
  RecordView& view_;
  const ReadRequest& request_;
  RecordTable* table_;
  const UsedMasks& masks_;
  client::Consumer consumer_{cluster_, without_group(request_.consumer)};
  RecordPrinter printer_{view_, request_.layout};
  std::int64_t remaining_ = request_.max_records;
  std::int32_t partition_count_ = 0;
  Cursor ranges_;  // what the request selects of the records that existed at the start
  Cursor unread_;  // of the current pass
  std::vector<TailEntry> tail_;
  std::string output_;
  bool is_following_ = false;
  std::string filter_error_;
  bool has_skipped_ = false;
  bool has_warned_of_decoding_ = false;
  bool has_warned_of_filter_ = false;
};

std::string missing_topic_text(const client::ClusterMetadata& metadata, const std::string& topic) {
  std::vector<std::string_view> others;
  for (const auto& entry : metadata.topics) {
    if (entry.first != topic) others.emplace_back(entry.first);
  }
  const auto closest = closest_name(topic, others, std::min(topic.size() / 3, 3UL));
  return fmt::format("The topic '{}' does not exist{}", topic,
                     closest ? fmt::format("; did you mean '{}'?", *closest) : ".");
}

}  // namespace

Task<Answer<std::int32_t>> look_up_topic(client::Cluster& cluster, std::string topic) {
  client::Admin admin(cluster);
  // Brokers do not count a failure of this request as that of an application.
  DOHLE_CO_ASSIGN(const auto described, co_await admin.describe_topics(std::vector{topic}));
  const Answer<> found = described->topics.empty() ? Answer<>() : client::outcome_of(described->topics.front());
  if (!found && found.error().code == ErrorCode::kUnknownTopicOrPartition) {
    DOHLE_CO_TRY(co_await admin.refresh_metadata());
  } else if (!found && !found.error().is_retriable()) {
    co_return client::failure(found.error().code, fmt::format("Topic '{}': {}", topic, found.error().message));
  } else {
    DOHLE_CO_TRY(co_await admin.refresh_metadata(std::vector{topic}));
  }
  const client::TopicInfo* info = cluster.metadata().topic(topic);
  if (info != nullptr && !info->partitions.empty()) co_return static_cast<std::int32_t>(info->partitions.size());
  co_return client::failure(ErrorCode::kUnknownTopicOrPartition, missing_topic_text(cluster.metadata(), topic));
}

Task<Answer<>> read_topic(client::Cluster& cluster, registry::RegistryClient* registry, const ReadRequest& request) {
  DOHLE_CO_ASSIGN(Search search, search_for(request));
  std::map<std::string, bool> found_paths;
  search.found_paths = &found_paths;
  UsedMasks used_masks;
  Masking masking{.applies_to_search = false};
  for (const std::string& list : request.masks) {
    DOHLE_CO_ASSIGN(auto paths, as_answer(parse_path_list(list, PathUse::kMask)));
    for (auto& [text, path] : paths) masking.fields.push_back({std::move(path), &used_masks[text]});
  }
  RecordView view(std::move(search), std::move(masking), SchemaSource(registry, request.topic));
  std::optional<RecordTable> table;
  if (request.layout == LineLayout::kCsv || request.layout == LineLayout::kParquet) {
    DOHLE_CO_ASSIGN(const auto columns, as_answer(parse_path_list(request.columns, PathUse::kRead)));
    table.emplace(view, columns, request.layout == LineLayout::kCsv ? TableFormat::kCsv : TableFormat::kParquet);
  }
  TopicReader reader(cluster, view, request, table ? &*table : nullptr, used_masks);
  DOHLE_CO_TRY(co_await reader.run());
  for (const auto& [name, is_found] : found_paths) {
    if (!is_found)
      request.warn(fmt::format("The records have no field '{}'; use the names that this command prints.", name));
  }
  co_return Answer<>{};
}

}  // namespace dohle::console
