#include "task/commit_metadata.h"

#include <algorithm>
#include <ranges>
#include <stdexcept>
#include <tuple>

#include <base/base64.h>

#include "core/operator_times.h"
#include "core/wire.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int8_t kExtensionFormat = 1;
constexpr std::int8_t kSummaryFormat = 2;
constexpr std::size_t kMaxDecodedBytes = CommitMetadata::kMaxBytes / 4 * 3;
constexpr std::size_t kJavaBytes = 1 + 8 + 4;  // without named times

// The fields of a StoreSummary in their stored order: those of the first format, and those that kSummaryFormat adds.
auto basic_fields(auto& store) {
  return std::tie(store.id, store.sources, store.layout, store.key_type, store.value_type, store.window_size_ms);
}
auto added_fields(auto& store) {
  return std::tie(store.name, store.lineage.origin, store.lineage.upstream, store.lineage.downstream, store.window_kind,
                  store.window_step_ms, store.emits_on_close);
}

std::string encode_summary(const TopologySummary& summary) {
  std::string bytes;
  if (summary.topology == 0 && summary.stores.empty()) return bytes;
  append_number(bytes, static_cast<std::int16_t>(summary.stores.size()));
  const auto append = [&](auto... numbers) { (append_number(bytes, numbers), ...); };
  for (const StoreSummary& store : summary.stores) std::apply(append, basic_fields(store));
  if (summary.topology == 0) return bytes;
  append(kSummaryFormat, summary.topology, summary.epoch);
  for (const StoreSummary& store : summary.stores) std::apply(append, added_fields(store));
  return bytes;
}

void decode_summary(FieldReader& fields, TopologySummary& out) {
  if (fields.rest().empty()) return;
  const auto read = [&]<typename... Ts>(Ts&... numbers) { ((numbers = fields.number<Ts>()), ...); };
  for (auto count = fields.number<std::int16_t>(); count > 0; --count) {
    std::apply(read, basic_fields(out.stores.emplace_back()));
  }
  if (fields.rest().empty() || fields.number<std::int8_t>() != kSummaryFormat) return;
  out.topology = fields.number<std::uint32_t>();
  if (out.topology == 0) return;
  out.epoch = fields.number<std::uint32_t>();
  for (StoreSummary& store : out.stores) std::apply(read, added_fields(store));
}

std::string encode_extension(const CommitMetadata& metadata) {
  const std::string summary = encode_summary(metadata.summary);
  std::string bytes;
  if (metadata.topic_id.is_zero() && metadata.held_time_ms == kEndOfTimeMs && metadata.operator_times_ms.empty() &&
      summary.empty()) {
    return bytes;
  }
  append_number(bytes, kExtensionFormat);
  append_number(bytes, metadata.topic_id.high);
  append_number(bytes, metadata.topic_id.low);
  append_number(bytes, metadata.held_time_ms);
  const std::size_t count = std::min(metadata.operator_times_ms.size(), CommitMetadata::max_operator_times());
  append_number(bytes, static_cast<std::int16_t>(count));
  for (const auto& [key, time_ms] : metadata.operator_times_ms | std::views::take(count)) {
    append_number(bytes, key);
    append_number(bytes, time_ms);
  }
  // All or none, since a missing store would look like a new one.
  if (kJavaBytes + bytes.size() + summary.size() <= kMaxDecodedBytes) bytes += summary;
  return bytes;
}

void decode_extension(FieldReader& fields, CommitMetadata& out) {
  if (fields.rest().empty() || fields.number<std::int8_t>() != kExtensionFormat) return;
  out.topic_id.high = fields.number<std::uint64_t>();
  out.topic_id.low = fields.number<std::uint64_t>();
  out.held_time_ms = fields.number<std::int64_t>();
  for (auto count = fields.number<std::int16_t>(); count > 0; --count) {
    const auto key = fields.number<std::uint32_t>();
    out.operator_times_ms[key] = std::max<std::int64_t>(-1, fields.number<std::int64_t>());
  }
  decode_summary(fields, out.summary);
}

}  // namespace

std::int64_t CommitMetadata::operator_time_ms(std::string_view name, std::int64_t default_ms) const {
  return find_or(operator_times_ms, OperatorTimes::key_of(name), default_ms);
}

// Without a watermark, the changelog may by now have an outlier that this commit does not cover.
std::int64_t CommitMetadata::retention_time_ms() const {
  return std::min(partition_time_ms, operator_time_ms(kRetentionTime, kEndOfTimeMs));
}

std::optional<std::int64_t> retention_time_of(const Offsets& committed) {
  std::optional<std::int64_t> time_ms;
  for (const auto& [partition, offset] : committed) {
    if (offset.metadata.empty()) continue;
    time_ms = std::max(time_ms.value_or(-1), CommitMetadata::decode(offset.metadata).retention_time_ms());
  }
  return time_ms;
}

std::size_t CommitMetadata::max_operator_times() {
  constexpr std::size_t kFixedBytes = kJavaBytes + (1 + 16 + 8 + 2);
  return (kMaxDecodedBytes - kFixedBytes) / (sizeof(std::uint32_t) + sizeof(std::int64_t));
}

std::string CommitMetadata::encode() const {
  std::string bytes(1, '\2');
  append_number(bytes, partition_time_ms);
  const std::string extension = encode_extension(*this);
  if (processor_times_ms.empty() && extension.empty()) return base64_encode(as_bytes(bytes));
  std::string named;
  append_number(named, static_cast<std::int32_t>(processor_times_ms.size()));
  for (const auto& [name, time_ms] : processor_times_ms) {
    append_sized(named, name);
    append_number(named, time_ms);
  }
  if (bytes.size() + named.size() + extension.size() > kMaxDecodedBytes) named.assign(sizeof(std::int32_t), '\0');
  return base64_encode(as_bytes(bytes.append(named).append(extension)));
}

CommitMetadata CommitMetadata::decode(std::string_view text) {
  const auto bytes = base64_decode(text);
  if (!bytes || bytes->empty()) return {};
  try {
    FieldReader fields(as_text(*bytes));
    const auto version = fields.number<std::int8_t>();
    if (version != 1 && version != 2) return {};
    CommitMetadata metadata{std::max<std::int64_t>(-1, fields.number<std::int64_t>())};
    if (version == 1 || fields.rest().empty()) return metadata;
    for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
      const std::string name = fields.sized().str();
      metadata.processor_times_ms[name] = fields.number<std::int64_t>();
    }
    decode_extension(fields, metadata);
    return metadata;
  } catch (const std::runtime_error&) {
    return {};
  }
}

}  // namespace dohle::v1::streams::detail
