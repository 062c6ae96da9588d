#include "files/log_files.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::storage {

namespace {

constexpr std::size_t kDigits = 20;
constexpr std::size_t kMaxName = 255;

bool is_hex(char c) { return is_ascii_digit(c) || (c >= 'a' && c <= 'f'); }

std::optional<Offset> parse_digits(std::string_view digits) {
  if (digits.size() != kDigits || !std::ranges::all_of(digits, is_ascii_digit)) return std::nullopt;
  const auto value = parse_number<std::int64_t>(digits);
  return value ? std::optional(Offset(*value)) : std::nullopt;
}

std::string_view suffix_of(DirectoryKind kind) {
  switch (kind) {
    case DirectoryKind::kLive:
      return "";
    case DirectoryKind::kDelete:
      return "-delete";
    case DirectoryKind::kFuture:
      return "-future";
    case DirectoryKind::kStray:
      return "-stray";
  }
  return "";
}

std::unexpected<Error> not_a_partition(std::string_view name) {
  return fail(Errc::kMalformed,
              fmt::format("directory {} is not <topic>-<partition>; move it out of the log directory", name));
}

}  // namespace

std::string parent_of(std::string_view path) {
  const auto slash = path.find_last_of('/');
  if (slash == std::string_view::npos) return ".";
  return std::string(path.substr(0, std::max<std::size_t>(slash, 1)));
}

std::string file_name(Offset base, std::string_view suffix) {
  std::array<char, kDigits> digits{};
  const auto* end = std::to_chars(digits.data(), digits.data() + digits.size(), base.value()).ptr;
  const auto count = static_cast<std::size_t>(end - digits.data());
  std::string name;
  name.reserve(kDigits + suffix.size());
  return name.append(kDigits - count, '0').append(digits.data(), count).append(suffix);
}

std::optional<Offset> offset_in_name(std::string_view name, std::string_view suffix) {
  if (name.size() != kDigits + suffix.size() || !name.ends_with(suffix)) return std::nullopt;
  return parse_digits(name.substr(0, kDigits));
}

std::optional<Offset> leading_offset(std::string_view name) {
  if (name.size() <= kDigits || name[kDigits] != '.') return std::nullopt;
  return parse_digits(name.substr(0, kDigits));
}

Result<PartitionDirectory> parse_partition_directory(std::string_view name) {
  PartitionDirectory out;
  std::string_view rest = name;
  for (const auto kind : {DirectoryKind::kDelete, DirectoryKind::kFuture, DirectoryKind::kStray}) {
    if (!name.ends_with(suffix_of(kind))) continue;
    const auto dot = name.rfind('.');
    if (dot == std::string_view::npos) return not_a_partition(name);
    const auto unique = name.substr(dot + 1, name.size() - dot - 1 - suffix_of(kind).size());
    if (unique.empty() || !std::ranges::all_of(unique, is_hex)) return not_a_partition(name);
    out.kind = kind;
    rest = name.substr(0, dot);
  }
  const auto dash = rest.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return not_a_partition(name);
  const std::int32_t partition = parse_number<std::int32_t>(rest.substr(dash + 1)).value_or(-1);
  if (partition < 0) return not_a_partition(name);
  out.partition = {std::string(rest.substr(0, dash)), partition};
  return out;
}

std::string partition_directory_name(const TopicPartition& partition) {
  return fmt::format("{}-{}", partition.topic, partition.partition);
}

std::string retired_directory_name(const TopicPartition& partition, DirectoryKind kind, const Uuid& unique) {
  const std::string tail =
      fmt::format("-{}.{:016x}{:016x}{}", partition.partition, unique.high, unique.low, suffix_of(kind));
  return partition.topic.substr(0, kMaxName - tail.size()) + tail;
}

std::string retired_as(std::string_view name, DirectoryKind kind) {
  return std::string(name.substr(0, name.rfind('-'))).append(suffix_of(kind));
}

}  // namespace dohle::storage
