#include <backup/stored/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <concepts>
#include <tuple>
#include <type_traits>
#include <utility>

#include <base/collections.h>
#include <base/crc32c.h>
#include <base/log_text.h>
#include <base/reader.h>
#include <base/topic_name.h>
#include <fmt/format.h>

namespace dohle::backup {
namespace {

constexpr std::int64_t kFormat = 1;
constexpr std::string_view kSummaryMagic = "DOHLESUM";
constexpr std::string_view kManifestMagic = "DOHLEMAN";
constexpr std::string_view kIndexMagic = "DOHLEIDX";
// They leave room for sums.
constexpr std::int64_t kMaxStoredOffset = std::int64_t{1} << 62;
constexpr std::int64_t kMaxPackBytes = std::int64_t{1} << 31;

template <typename T, typename Plain>
concept Is = std::same_as<std::remove_const_t<T>, Plain>;

// The fields of each structure, in their stored order.
auto fields_of(Is<Uuid> auto& x) { return std::tie(x.high, x.low); }
auto fields_of(Is<TopicPartition> auto& x) { return std::tie(x.topic, x.partition); }
auto fields_of(Is<client::AbortedTransaction> auto& x) { return std::tie(x.producer_id, x.first_offset); }
auto fields_of(Is<Chunk> auto& x) { return std::tie(x.log, x.from, x.to, x.position, x.size, x.crc32c, x.hidden); }
auto fields_of(Is<Pack> auto& x) { return std::tie(x.key, x.chunks); }
auto fields_of(Is<Topic> auto& x) { return std::tie(x.id, x.replicas, x.settings, x.logs); }
auto fields_of(Is<client::CommittedOffset> auto& x) { return std::tie(x.offset, x.metadata); }
auto fields_of(Is<Group> auto& x) { return std::tie(x.is_share_group, x.settings, x.offsets); }
auto fields_of(Is<Log> auto& x) {
  return std::tie(x.id, x.start, x.stable, x.end, x.leader_epoch, x.caught_up_ms, x.bytes, x.first_copy_bytes,
                  x.may_lack_tombstones);
}
auto fields_of(Is<security::Acl> auto& x) {
  return std::tie(x.resource, x.name, x.pattern, x.principal, x.host, x.operation, x.permission);
}
auto fields_of(Is<Summary> auto& x) {
  return std::tie(x.time_ms, x.cluster_id, x.topics, x.groups, x.copied_bytes, x.missed_offsets, x.doubts, x.gaps,
                  x.lacks);
}
auto fields_of(Is<Manifest> auto& x) {
  return std::tie(x.builtin_defaults, x.broker_defaults, x.topics, x.schemas_topic, x.indexes, x.tail, x.groups, x.acls,
                  x.quotas);
}

template <typename T>
void write_value(std::string& out, const T& value) {
  if constexpr (std::is_floating_point_v<T>) {
    write_value(out, std::bit_cast<std::int64_t>(value));
  } else if constexpr (std::is_scalar_v<T>) {
    std::array<std::uint8_t, 8> bytes{};
    store_be(bytes.data(), static_cast<std::int64_t>(value));
    out += as_text(bytes);
  } else if constexpr (std::same_as<T, std::string>) {
    write_value(out, value.size());
    out += value;
  } else if constexpr (requires { value.has_value(); }) {
    write_value(out, value.has_value());
    if (value) write_value(out, *value);
  } else if constexpr (requires { value.second; }) {
    write_value(out, value.first);
    write_value(out, value.second);
  } else if constexpr (requires { value.size(); }) {
    write_value(out, value.size());
    for (const auto& item : value) write_value(out, item);
  } else {
    std::apply([&out](const auto&... fields) { (write_value(out, fields), ...); }, fields_of(value));
  }
}

// Each item of a list takes at least eight bytes, so memory stays proportional to the input.
template <typename T>
T read_value(Reader& in) {
  T value{};
  if constexpr (std::is_floating_point_v<T>) {
    value = in.read_double();
  } else if constexpr (std::is_scalar_v<T>) {
    const auto stored = in.read<std::int64_t>();
    value = static_cast<T>(stored);
    if (static_cast<std::int64_t>(value) != stored) in.set_failed();
  } else if constexpr (std::same_as<T, std::string>) {
    value = as_text(in.read_bytes(in.read<std::uint64_t>()));
  } else if constexpr (requires { value.has_value(); }) {
    if (read_value<bool>(in)) value = read_value<typename T::value_type>(in);
  } else if constexpr (requires { value.second; }) {
    value.first = read_value<typename T::first_type>(in);
    value.second = read_value<typename T::second_type>(in);
  } else if constexpr (requires { typename T::mapped_type; }) {
    for (auto left = in.read<std::uint64_t>(); left > 0 && in.ok(); --left)
      value.insert(value.end(), read_value<std::pair<typename T::key_type, typename T::mapped_type>>(in));
  } else if constexpr (requires { value.size(); }) {
    for (auto left = in.read<std::uint64_t>(); left > 0 && in.ok(); --left)
      value.insert(value.end(), read_value<typename T::value_type>(in));
  } else {
    std::apply([&in]<typename... F>(F&... fields) { ((fields = read_value<F>(in)), ...); }, fields_of(value));
  }
  return value;
}

template <typename T>
std::string write_frame(std::string_view magic, const T& value) {
  std::string body;
  write_value(body, value);
  std::string out(magic);
  write_value(out, kFormat);
  write_value(out, body);
  write_value(out, crc32c(as_bytes(out)));
  return out;
}

// Removes the frame from `bytes`.
template <typename T>
Result<T> read_frame(std::string_view magic, std::string_view& bytes) {
  Reader frame(as_bytes(bytes));
  const bool has_magic = as_text(frame.read_bytes(magic.size())) == magic;
  const auto format = frame.read<std::int64_t>();
  Reader body(frame.read_bytes(frame.read<std::uint64_t>()));
  const std::uint32_t crc = crc32c(as_bytes(bytes).first(bytes.size() - frame.remaining()));
  if (read_value<std::uint32_t>(frame) != crc || !frame.ok() || !has_magic)
    return fail(Errc::kCorrupt, "it is truncated, or its checksum does not match");
  if (format != kFormat)
    return fail(Errc::kUnsupportedFormat, fmt::format("it has format {}, and this release reads {}", format, kFormat));
  T value = read_value<T>(body);
  if (!body.ok() || body.remaining() > 0) return fail(Errc::kCorrupt, "it is malformed");
  bytes = as_text(frame.rest());
  return value;
}

bool is_ascending(std::initializer_list<std::int64_t> numbers) { return std::ranges::is_sorted(numbers); }

bool is_valid_log(const Log& log) {
  return is_ascending({0, log.start, log.stable, log.end, kMaxStoredOffset}) &&
         is_ascending({0, log.caught_up_ms, kMaxStoredOffset}) &&
         is_ascending({-1, log.first_copy_bytes, log.bytes, kMaxStoredOffset}) && log.bytes >= 0;
}

bool is_valid_pack(const Pack& pack) {
  std::int64_t end = 0;
  for (const Chunk& chunk : pack.chunks) {
    if (!is_ascending({0, chunk.from, chunk.to, kMaxStoredOffset}) || chunk.position != end ||
        !is_ascending({0, chunk.size, kMaxPackBytes - end})) {
      return false;
    }
    end += chunk.size;
  }
  return true;
}

}  // namespace

mirror::EffectiveSettings Manifest::settings_of(const Topic& topic) const {
  using enum mirror::SettingOrigin;
  mirror::EffectiveSettings out;
  for (const auto& [values, origin] :
       {std::pair(&builtin_defaults, kDefault), {&broker_defaults, kCluster}, {&topic.settings, kOwn}}) {
    for (const auto& [key, value] : *values) {
      out.values[key] = value;
      out.origins[key] = origin;
    }
  }
  return out;
}

std::vector<std::string> Manifest::all_indexes() const {
  std::vector<std::string> keys = indexes;
  if (!tail.empty()) keys.push_back(tail);
  return keys;
}

void add_log_starts(const Manifest& manifest, LogStarts& starts) {
  for (const auto& [name, topic] : manifest.topics) {
    for (const Log& log : topic.logs) starts[log.id] = std::min(find_or(starts, log.id, log.start), log.start);
  }
}

bool is_needed(const Pack& pack, const LogStarts& starts) {
  return std::ranges::any_of(
      pack.chunks, [&starts](const Chunk& chunk) { return chunk.to > find_or(starts, chunk.log, INT64_MAX); });
}

void add_sentence(std::vector<std::string>& sentences, std::string_view sentence) {
  constexpr std::size_t kMaxSentences = 20;
  constexpr std::size_t kMaxSentenceBytes = 800;
  std::string line = log::single_line(sentence).substr(0, kMaxSentenceBytes);
  if (sentences.size() > kMaxSentences || std::ranges::count(sentences, line) > 0) return;
  sentences.push_back(sentences.size() < kMaxSentences ? std::move(line) : "There are more of this kind");
}

std::string encode_manifest(const Manifest& manifest) {
  return write_frame(kSummaryMagic, manifest.summary) + write_frame(kManifestMagic, manifest);
}

std::string encode_index(const Index& index) { return write_frame(kIndexMagic, index); }

Result<Summary> decode_summary(std::string_view start_of_manifest) {
  return read_frame<Summary>(kSummaryMagic, start_of_manifest);
}

Result<Manifest> decode_manifest(std::string_view bytes) {
  DOHLE_ASSIGN(Summary summary, read_frame<Summary>(kSummaryMagic, bytes));
  DOHLE_ASSIGN(Manifest manifest, read_frame<Manifest>(kManifestMagic, bytes));
  manifest.summary = std::move(summary);
  bool is_valid = bytes.empty();
  for (const std::int64_t number :
       {manifest.summary.time_ms, manifest.summary.copied_bytes, manifest.summary.missed_offsets})
    is_valid = is_valid && is_ascending({0, number, kMaxStoredOffset});
  std::set<std::int64_t> ids;
  for (const auto& [name, topic] : manifest.topics) {
    is_valid = is_valid && is_valid_topic_name(name) && !topic.logs.empty();
    for (const Log& log : topic.logs) is_valid = is_valid && is_valid_log(log) && ids.insert(log.id).second;
  }
  if (!is_valid) return fail(Errc::kCorrupt, "it has an invalid value");
  return manifest;
}

Result<Index> decode_index(std::string_view bytes) {
  DOHLE_ASSIGN(Index index, read_frame<Index>(kIndexMagic, bytes));
  if (!bytes.empty() || !std::ranges::all_of(index, is_valid_pack))
    return fail(Errc::kCorrupt, "it has an invalid value");
  return index;
}

}  // namespace dohle::backup
