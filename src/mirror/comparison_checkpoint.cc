#include <mirror/comparison_checkpoint.h>

#include <type_traits>
#include <vector>

#include <base/bytes.h>

namespace dohle::mirror {
namespace {

constexpr std::int64_t kCheckpointFormat = 1;

// `number` takes offsets and other numbers from -1 on, and `bits` any value.
void visit_fields(auto& checkpoint, auto number, auto bits) {
  const auto numbers = [&number](auto&... fields) { (number(fields), ...); };
  numbers(checkpoint.has_equal_offsets, checkpoint.allows_extra_records);
  for (auto* log : {&checkpoint.source, &checkpoint.target}) {
    bits(log->topic_id.high);
    bits(log->topic_id.low);
    numbers(log->leader_epoch, log->start, log->end, log->is_compacted);
    bits(log->retention_ms);
    bits(log->retention_bytes);
  }
  for (auto* last : {&checkpoint.last_source, &checkpoint.last_target}) {
    number(last->offset);
    bits(last->timestamp_ms);
    bits(last->content);
  }
  numbers(checkpoint.expired.end, checkpoint.expired.log_start, checkpoint.expired.scanned, checkpoint.expired.bytes,
          checkpoint.matched, checkpoint.first_copy, checkpoint.last_run.source, checkpoint.last_run.target,
          checkpoint.last_run.length, checkpoint.lead.ms, checkpoint.lead.newest_record_ms,
          checkpoint.lead.awaits_marker);
}

}  // namespace

std::string ComparisonCheckpoint::encode() const {
  std::vector<std::uint8_t> out;
  const auto put = [&out](auto field) { append_be(out, static_cast<std::int64_t>(field)); };
  put(kCheckpointFormat);
  visit_fields(*this, put, put);
  return std::string(as_text(out));
}

std::optional<ComparisonCheckpoint> ComparisonCheckpoint::decode(std::string_view bytes) {
  ComparisonCheckpoint checkpoint;
  if (bytes.size() != checkpoint.encode().size()) return std::nullopt;
  const auto take = [&bytes](auto& field) {
    const auto value = load_be<std::int64_t>(as_bytes(bytes).data());
    bytes.remove_prefix(sizeof(value));
    field = static_cast<std::remove_reference_t<decltype(field)>>(value);
    return value;
  };
  std::int64_t format = 0;
  bool is_valid = take(format) == kCheckpointFormat;
  const auto take_number = [&](auto& field) {
    const std::int64_t value = take(field);
    is_valid = is_valid && value == static_cast<std::int64_t>(field) && value >= -1 && value < INT64_MAX / 4;
  };
  visit_fields(checkpoint, take_number, take);
  return is_valid ? std::optional(checkpoint) : std::nullopt;
}

}  // namespace dohle::mirror
