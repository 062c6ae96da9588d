#include "task/commit_metadata.h"

#include <algorithm>
#include <ranges>
#include <stdexcept>

#include <base/base64.h>

#include "core/wire.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int8_t kExtensionFormat = 1;
constexpr std::int8_t kSummaryFormat = 2;
constexpr std::size_t kMaxDecodedBytes = CommitMetadata::kMaxBytes / 4 * 3;
constexpr std::size_t kJavaBytes = 1 + 8 + 4;  // without named times

std::string encode_summary(const TopologySummary& summary) {
  std::string bytes;
  if (summary.topology == 0 && summary.stores.empty()) return bytes;
  append_number(bytes, static_cast<std::int16_t>(summary.stores.size()));
  for (const StoreSummary& store : summary.stores) {
    append_number(bytes, store.id);
    append_number(bytes, store.sources);
    for (const std::uint8_t number : {store.layout, store.key_type, store.value_type}) append_number(bytes, number);
    append_number(bytes, store.window_size_ms);
  }
  if (summary.topology == 0) return bytes;
  append_number(bytes, kSummaryFormat);
  append_number(bytes, summary.topology);
  append_number(bytes, summary.epoch);
  for (const StoreSummary& store : summary.stores) {
    const Lineage& lineage = store.lineage;
    for (const auto hash : {store.name, lineage.origin, lineage.upstream, lineage.downstream})
      append_number(bytes, hash);
    append_number(bytes, store.window_kind);
    append_number(bytes, store.window_step_ms);
    append_number(bytes, store.emits_on_close);
  }
  return bytes;
}

void decode_summary(FieldReader& fields, TopologySummary& out) {
  if (fields.rest().empty()) return;
  for (auto count = fields.number<std::int16_t>(); count > 0; --count) {
    out.stores.push_back({fields.number<std::uint32_t>(), fields.number<std::uint64_t>(), fields.number<std::uint8_t>(),
                          fields.number<std::uint8_t>(), fields.number<std::uint8_t>(), fields.number<std::int64_t>()});
  }
  if (fields.rest().empty() || fields.number<std::int8_t>() != kSummaryFormat) return;
  out.topology = fields.number<std::uint32_t>();
  if (out.topology == 0) return;
  out.epoch = fields.number<std::uint32_t>();
  for (StoreSummary& store : out.stores) {
    store.name = fields.number<std::uint32_t>();
    store.lineage = {fields.number<std::uint32_t>(), fields.number<std::uint32_t>(), fields.number<std::uint32_t>()};
    store.window_kind = fields.number<std::uint8_t>();
    store.window_step_ms = fields.number<std::int64_t>();
    store.emits_on_close = fields.number<std::uint8_t>();
  }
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
