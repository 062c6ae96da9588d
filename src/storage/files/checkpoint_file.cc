#include "files/checkpoint_file.h"

#include <functional>
#include <optional>

#include <base/ascii.h>
#include <base/crc32c.h>
#include <fmt/format.h>

#include "files/ignoring.h"

namespace dohle::storage {

namespace {

constexpr int kVersion = 0;
// The last entry has the checksum of what stands before it as its offset. Kafka takes it for a partition that is gone,
// for no topic may be called so, and leaves it out when it writes the file itself.
constexpr char kNoTopicHas = '#';
constexpr std::string_view kChecksum = "#crc32c#";
constexpr std::int32_t kRevision = 1;  // in the place of that entry's partition

// The checksum of a leader epoch checkpoint is white space at the end of its last entry, which Kafka ignores and drops
// when it writes the file. The number of characters identifies this format.
constexpr std::size_t kEpochChecksumChars = 32;

// The CRC-32C of `text`, highest bit first: a space for 0, a tab for 1.
std::string epoch_checksum_of(std::string_view text) {
  std::string out = fmt::format("{:0{}b}", crc32c(as_bytes(text)), kEpochChecksumChars);
  for (char& bit : out) bit = bit == '0' ? ' ' : '\t';
  return out;
}

// Takes the next line off `text`, without its end.
std::optional<std::string_view> take_line(std::string_view& text) {
  if (text.empty()) return std::nullopt;
  const auto end = text.find('\n');
  std::string_view line = text.substr(0, end);
  text = end == std::string_view::npos ? std::string_view{} : text.substr(end + 1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::unexpected<Error> bad_line(std::string_view line) {
  return fail(Errc::kMalformed, fmt::format("malformed checkpoint line '{}'", line.substr(0, 100)));
}

// Calls `entry` for each entry line; checks version and count. Every line ends: a number that was cut short is another.
Result<> parse(std::string_view text, const std::function<bool(std::string_view)>& entry) {
  if (!text.empty() && !text.ends_with('\n')) return fail(Errc::kMalformed, "checkpoint ends within a line");
  const auto version_line = take_line(text);
  if (!version_line) return {};
  const auto version = parse_number<int>(*version_line);
  if (!version) return bad_line(*version_line);
  if (version != kVersion) return fail(Errc::kMalformed, fmt::format("checkpoint version {} is not known", *version));
  const auto count_line = take_line(text);
  if (!count_line) return fail(Errc::kMalformed, "checkpoint ends after its version");
  const auto expected = parse_number<std::int64_t>(*count_line);
  if (!expected) return bad_line(*count_line);
  std::int64_t got = 0;
  while (const auto line = take_line(text)) {
    if (!entry(*line)) return bad_line(*line);
    ++got;
  }
  if (got != expected) return fail(Errc::kMalformed, fmt::format("checkpoint has {} entries, not {}", got, *expected));
  return {};
}

// Splits off the number that follows the last space.
template <typename T>
std::optional<T> take_last_number(std::string_view& line) {
  const auto space = line.rfind(' ');
  if (space == std::string_view::npos) return std::nullopt;
  const auto word = line.substr(space + 1);
  line = line.substr(0, space);
  return parse_number<T>(word);
}

}  // namespace

Result<OffsetMap> parse_offset_checkpoint(std::string_view text, bool* may_be_stale) {
  OffsetMap out;
  bool checked = false;
  DOHLE_TRY(parse(text, [&](std::string_view line) {
    const std::string_view before(text.data(), line.data());
    const auto offset = take_last_number<std::int64_t>(line);
    const auto partition = take_last_number<std::int32_t>(line);
    if (checked || !offset || !partition || line.empty() || line.contains(' ')) return false;
    if (line.contains(kNoTopicHas)) {
      const bool sound = offset == crc32c(as_bytes(before));
      checked = line == kChecksum && sound;
      if (may_be_stale != nullptr) *may_be_stale = partition == 0;
      return checked;
    }
    out.insert_or_assign(out.end(), {std::string(line), *partition}, Offset(*offset));
    return true;
  }));
  return out;
}

std::string format_offset_checkpoint(const OffsetMap& offsets) {
  std::string out = fmt::format("{}\n{}\n", kVersion, offsets.size() + 1);
  for (const auto& [partition, offset] : offsets) {
    fmt::format_to(std::back_inserter(out), "{} {} {}\n", partition.topic, partition.partition, offset.value());
  }
  out += fmt::format("{} {} {}\n", kChecksum, kRevision, crc32c(as_bytes(out)));
  return out;
}

Result<std::vector<EpochEntry>> parse_epoch_checkpoint(std::string_view text) {
  std::vector<EpochEntry> out;
  const std::string_view entries = text.substr(0, text.find_last_not_of(" \t\n") + 1);
  std::string without_checksum;
  if (text.size() == entries.size() + kEpochChecksumChars + 1) {
    if (text.substr(entries.size()) != epoch_checksum_of(entries) + '\n') {
      return fail(Errc::kMalformed, "checkpoint does not match its checksum");
    }
    text = without_checksum = std::string(entries) + '\n';
  }
  DOHLE_TRY(parse(text, [&out](std::string_view line) {
    const std::int64_t start = take_last_number<std::int64_t>(line).value_or(-1);
    const std::int32_t epoch = parse_number<std::int32_t>(line).value_or(-1);
    if (start < 0 || epoch < 0) return false;
    out.push_back({LeaderEpoch(epoch), Offset(start)});
    return true;
  }));
  return out;
}

std::string format_epoch_checkpoint(const std::vector<EpochEntry>& entries) {
  std::string out = fmt::format("{}\n{}\n", kVersion, entries.size());
  for (const auto& entry : entries) {
    fmt::format_to(std::back_inserter(out), "{} {}\n", entry.epoch.value(), entry.start.value());
  }
  return out;
}

std::string format_checksummed_epoch_checkpoint(const std::vector<EpochEntry>& entries) {
  std::string out = format_epoch_checkpoint(entries);
  if (entries.empty()) return out;  // Kafka accepts no white space after the count
  out.pop_back();
  return out + epoch_checksum_of(out) + '\n';
}

Result<OffsetMap> read_offset_checkpoint(runtime::FileSystem& fs, const std::string& path, bool* may_be_stale) {
  DOHLE_ASSIGN(const std::string text, ignoring(Errc::kNotFound, runtime::read_file(fs, path)));
  auto parsed = parse_offset_checkpoint(text, may_be_stale);
  if (!parsed) return fail(Errc::kMalformed, fmt::format("{}: {}", path, parsed.error().message));
  return parsed;
}

}  // namespace dohle::storage
