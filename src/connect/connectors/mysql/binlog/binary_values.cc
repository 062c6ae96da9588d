#include "connectors/mysql/binlog/binary_values.h"

#include <array>
#include <chrono>

#include <fmt/format.h>

#include "connectors/debezium/times.h"
#include "data/text_syntax.h"

namespace dohle::connect::debezium::mysql {
namespace {

std::int64_t clock_micros(std::uint64_t hours, std::uint64_t minutes, std::uint64_t seconds) {
  return static_cast<std::int64_t>((hours * 60 + minutes) * 60 + seconds) * kMicros;
}

// Each byte of the fraction holds two digits.
std::int64_t fraction_micros(std::uint64_t fraction, std::size_t size) {
  constexpr std::array<std::int64_t, 4> kUnits{0, 10'000, 100, 1};
  return static_cast<std::int64_t>(fraction) * kUnits[size];
}

// Takes a number and the separator after it, if there is one.
std::optional<std::uint32_t> take_field(std::string_view& text, char separator) {
  constexpr std::uint32_t kMaxField = 9999;
  const auto out = take_integer<std::uint32_t>(text);
  return out && *out <= kMaxField && (text.empty() || take_prefix(text, {&separator, 1})) ? out : std::nullopt;
}

DateTime date_time_of_epoch(std::int64_t seconds, std::int64_t micros) {
  if (seconds == 0 && micros == 0) return {};
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(seconds / 86'400))};
  return {static_cast<int>(date.year()), static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
          seconds % 86'400 * kMicros + micros};
}

}  // namespace

std::optional<std::string> decimal_text(std::string_view bytes, std::size_t precision, std::size_t scale) {
  if (scale > precision || bytes.empty()) return std::nullopt;
  if (bytes.size() != decimal_bytes(precision - scale) + decimal_bytes(scale)) return std::nullopt;
  // The top bit is set for a positive number; a negative one has all bits inverted.
  std::string plain(bytes);
  const bool is_negative = (static_cast<std::uint8_t>(plain.front()) & 0x80U) == 0;
  plain.front() = static_cast<char>(static_cast<std::uint8_t>(plain.front()) ^ 0x80U);
  for (char& byte : plain) byte = is_negative ? static_cast<char>(~static_cast<std::uint8_t>(byte)) : byte;
  ByteCursor in(plain);
  std::string digits;
  const auto append_group = [&](std::size_t count) {
    if (count > 0)
      fmt::format_to(std::back_inserter(digits), "{:0{}}", big_endian(in.bytes(decimal_bytes(count))), count);
  };
  append_group((precision - scale) % 9);
  for (std::size_t i = 0; i < (precision - scale) / 9 + scale / 9; ++i) append_group(9);
  append_group(scale % 9);
  if (digits.size() != precision) return std::nullopt;
  const std::size_t first = digits.find_first_not_of('0');
  const std::size_t whole = precision - scale;
  std::string out = is_negative && first != std::string::npos ? "-" : "";
  out += first < whole ? digits.substr(first, whole - first) : "0";
  if (scale > 0) out.append(".").append(digits, whole);
  return out;
}

std::optional<std::int64_t> DateTime::epoch_day() const {
  if (year > 9999 || month > 12 || day > 31) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(static_cast<int>(year)),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

std::string DateTime::date_text() const { return fmt::format("{:04}-{:02}-{:02}", year, month, day); }

std::optional<std::int64_t> parse_duration(std::string_view text) {
  const bool is_negative = take_prefix(text, "-");
  const auto hours = take_field(text, ':');
  const auto minutes = take_field(text, ':');
  const auto seconds = text.empty() ? 0 : take_field(text, '.');
  if (!hours || !minutes || !seconds) return std::nullopt;
  const std::int64_t out = clock_micros(*hours, *minutes, *seconds) + take_fraction_micros(text);
  if (!text.empty()) return std::nullopt;
  return is_negative ? -out : out;
}

std::optional<DateTime> parse_date_time(std::string_view text) {
  const auto year = take_field(text, '-');
  const auto month = take_field(text, '-');
  const auto day = take_field(text, ' ');
  const auto micros = text.empty() ? 0 : parse_duration(text);
  if (!year || !month || !day || !micros || *micros < 0) return std::nullopt;
  return DateTime{*year, *month, *day, *micros};
}

std::int64_t unpack_duration(std::uint64_t fields, std::int64_t micros) {
  return clock_micros((fields >> 12U) & 0x3FFU, (fields >> 6U) & 63U, fields & 63U) + micros;
}

DateTime unpack_date_time(std::uint64_t fields, std::int64_t micros) {
  const auto months = static_cast<std::int64_t>((fields >> 22U) & 0x1FFFFU);
  return {months / 13, months % 13, static_cast<std::int64_t>((fields >> 17U) & 31U),
          unpack_duration(fields & 0x1FFFFU, micros)};
}

DateTime decode_date_time(const BinlogColumn& column, std::string_view bytes) {
  const auto part = [](std::uint64_t number) { return static_cast<std::int64_t>(number); };
  if (column.type == FieldType::kDateTime || column.type == FieldType::kTimestamp) {
    const std::size_t whole_size = column.type == FieldType::kDateTime ? 5 : 4;
    const std::uint64_t whole = big_endian(bytes.substr(0, whole_size));
    const std::int64_t micros = fraction_micros(big_endian(bytes.substr(whole_size)), bytes.size() - whole_size);
    return column.type == FieldType::kDateTime ? unpack_date_time(whole, micros)
                                               : date_time_of_epoch(part(whole), micros);
  }
  const std::uint64_t number = little_endian(bytes);
  if (column.type == FieldType::kDate) return {part(number >> 9U), part((number >> 5U) & 15U), part(number & 31U), 0};
  if (column.type == FieldType::kOldTimestamp) return date_time_of_epoch(part(number), 0);
  const std::uint64_t date = number / 1'000'000;  // the digits are YYYYMMDDhhmmss
  return {part(date / 10'000), part(date / 100 % 100), part(date % 100),
          clock_micros(number / 10'000 % 100, number / 100 % 100, number % 100)};
}

std::int64_t decode_duration(const BinlogColumn& column, std::string_view bytes) {
  const std::size_t fraction_size = bytes.size() - 3;
  const std::int64_t number =
      column.type == FieldType::kOldTime
          ? signed_little_endian(bytes)
          : static_cast<std::int64_t>(big_endian(bytes) - (0x80ULL << (8 * (bytes.size() - 1))));
  const auto size = static_cast<std::uint64_t>(number < 0 ? -number : number);
  const std::uint64_t fraction = size & ((std::uint64_t{1} << (8 * fraction_size)) - 1);
  const std::int64_t micros =
      column.type == FieldType::kOldTime
          ? clock_micros(size / 10'000, size / 100 % 100, size % 100)
          : unpack_duration(size >> (8 * fraction_size), fraction_micros(fraction, fraction_size));
  return number < 0 ? -micros : micros;
}

std::string inet_text(std::string_view bytes) {
  constexpr std::size_t kWords = 8;
  const auto dotted = [](std::string_view four) {
    const auto at = [four](std::size_t i) { return big_endian(four.substr(i, 1)); };
    return fmt::format("{}.{}.{}.{}", at(0), at(1), at(2), at(3));
  };
  if (bytes.size() != 2 * kWords) return bytes.size() == 4 ? dotted(bytes) : "";
  const auto word = [bytes](std::size_t i) { return big_endian(bytes.substr(2 * i, 2)); };
  // The first of the longest runs of zeros becomes "::".
  std::size_t gap = kWords;
  std::size_t gap_size = 0;
  for (std::size_t i = 0, run = 0; i < kWords; ++i) {
    run = word(i) == 0 ? run + 1 : 0;
    if (run <= gap_size) continue;
    gap_size = run;
    gap = i + 1 - run;
  }
  if (gap == 0 && gap_size == 6) return "::" + dotted(bytes.substr(12));
  if (gap == 0 && gap_size == 5 && word(5) == 0xFFFF) return "::ffff:" + dotted(bytes.substr(12));
  std::string out;
  for (std::size_t i = 0; i < kWords; ++i) {
    if (i == gap) out += "::";
    if (i >= gap && i < gap + gap_size) continue;
    out += fmt::format("{}{:x}", out.empty() || out.ends_with(':') ? "" : ":", word(i));
  }
  return out;
}

}  // namespace dohle::connect::debezium::mysql
