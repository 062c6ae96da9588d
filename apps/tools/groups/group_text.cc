#include "groups/group_text.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include <fmt/core.h>
#include <fmt/ranges.h>

#include "groups/offset_table.h"
#include "cli/options.h"

namespace dohle::app {

namespace {

constexpr std::size_t kMinWidth = 15;
constexpr std::size_t kListGap = 10;
constexpr std::size_t kCoordinatorWidth = 25;
constexpr std::size_t kInstanceWidth = 17;
constexpr std::size_t kAssignmentWidth = 20;

template <typename T>
std::string shown(const std::optional<T>& value) {
  return value ? std::to_string(*value) : "-";
}

template <typename Rows, typename Field>
std::size_t width(const Rows& rows, Field field, std::size_t least = kMinWidth) {
  for (const auto& row : rows) least = std::max(least, std::invoke(field, row).size());
  return least;
}

// Cells of the same width a blank apart; a width of 0 is the cell's own.
std::string line(const std::vector<std::string>& cells, const std::vector<std::size_t>& widths) {
  std::string out;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i > 0) out += ' ';
    out += fmt::format("{:<{}}", cells[i], widths[i]);
  }
  return out;
}

// Jackson's rule: long values and those with anything below '-' are quoted.
std::string csv_field(const std::string& text) {
  constexpr std::size_t kLongestPlain = 24;
  if (text.size() <= kLongestPlain && std::ranges::none_of(text, [](char c) { return c < '-'; })) return text;
  std::string out = "\"";
  for (const char c : text) out.append(c == '"' ? 2 : 1, c);
  return out + "\"";
}

// A run of digits of exactly `count`, taken off `text`.
std::optional<std::int64_t> take_digits(std::string_view& text, std::size_t count) {
  if (text.size() < count || text.substr(0, count).find_first_not_of("0123456789") != std::string_view::npos) {
    return std::nullopt;
  }
  const auto value = parse_number(text.substr(0, count));
  text.remove_prefix(count);
  return value;
}

bool take(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

constexpr std::int64_t kSecondMs = 1000;
constexpr std::int64_t kMinuteMs = 60 * kSecondMs;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;
constexpr std::int64_t kDayMs = 24 * kHourMs;

// Of a day of the Gregorian calendar, since 1970-01-01.
std::int64_t days_since_1970(std::int64_t year, std::int64_t month, std::int64_t day) {
  const std::chrono::sys_days days =
      std::chrono::year(static_cast<int>(year)) / static_cast<int>(month) / static_cast<int>(day);
  return days.time_since_epoch().count();
}

// Milliseconds east of UTC, of what stands behind the time.
std::optional<std::int64_t> parse_zone(std::string_view text) {
  if (text.empty() || text == "Z") return 0;
  const std::int64_t sign = text[0] == '-' ? -1 : 1;
  if (!take(text, "+") && !take(text, "-")) return std::nullopt;
  const auto hours = take_digits(text, 2);
  take(text, ":");
  const auto minutes = text.empty() ? std::optional<std::int64_t>(0) : take_digits(text, 2);
  if (!hours || !minutes || !text.empty()) return std::nullopt;
  return sign * (*hours * kHourMs + *minutes * kMinuteMs);
}

}  // namespace

std::optional<std::int64_t> OffsetRow::lag() const {
  if (!offset || *offset == -1 || !log_end) return std::nullopt;
  return *log_end - *offset;
}

std::string offsets_text(const std::vector<OffsetRow>& rows, bool verbose) {
  std::vector<std::size_t> widths = {width(rows, &OffsetRow::group),
                                     width(rows, [](const OffsetRow& row) { return row.partition.topic; }),
                                     10,
                                     15,
                                     15,
                                     15,
                                     15,
                                     width(rows, &OffsetRow::consumer_id),
                                     width(rows, &OffsetRow::host),
                                     0};
  std::vector<std::string> header = {"GROUP",          "TOPIC", "PARTITION",   "LEADER-EPOCH", "CURRENT-OFFSET",
                                     "LOG-END-OFFSET", "LAG",   "CONSUMER-ID", "HOST",         "CLIENT-ID"};
  const auto print = [&](std::vector<std::string> cells) {
    auto used = widths;
    if (!verbose) {
      cells.erase(cells.begin() + 3);
      used.erase(used.begin() + 3);
    }
    return "\n" + line(cells, used);
  };
  std::string out = print(header);
  for (const OffsetRow& row : rows) {
    out += print({row.group, row.partition.topic, std::to_string(row.partition.partition), shown(row.leader_epoch),
                  shown(row.offset), shown(row.log_end), shown(row.lag()), row.consumer_id, row.host, row.client_id});
  }
  return out + "\n";
}

std::string assignment_text(const std::vector<TopicPartition>& partitions) {
  std::map<std::string, std::vector<std::int32_t>> topics;
  for (const auto& partition : partitions) topics[partition.topic].push_back(partition.partition);
  std::vector<std::string> out;
  for (auto& [topic, indexes] : topics) {
    std::ranges::sort(indexes);
    out.push_back(fmt::format("{}:{}", topic, fmt::join(indexes, ",")));
  }
  return join(out, ";");
}

std::string members_text(const std::vector<MemberRow>& rows, bool verbose) {
  const auto shown_partitions = [](const std::vector<TopicPartition>& partitions) {
    return partitions.empty() ? std::string("-") : assignment_text(partitions);
  };
  const auto assigned = [&](const MemberRow& row) { return shown_partitions(row.assignment); };
  const auto wanted = [&](const MemberRow& row) { return shown_partitions(row.target); };
  const bool with_instance = std::ranges::any_of(rows, [](const MemberRow& row) { return !row.instance_id.empty(); });
  const bool mixed = std::ranges::any_of(rows, [](const MemberRow& row) { return row.upgraded == true; }) &&
                     std::ranges::any_of(rows, [](const MemberRow& row) { return row.upgraded == false; });
  const std::vector<std::size_t> widths = {width(rows, &MemberRow::group),
                                           width(rows, &MemberRow::consumer_id),
                                           width(rows, &MemberRow::instance_id, kInstanceWidth),
                                           width(rows, &MemberRow::host),
                                           width(rows, &MemberRow::client_id),
                                           15};
  const std::vector<std::size_t> more_widths = {15, width(rows, assigned, kAssignmentWidth), 15,
                                                width(rows, wanted, kAssignmentWidth), 0};
  const auto print = [&](std::vector<std::string> cells, std::vector<std::string> more) {
    auto used = widths;
    if (!with_instance) {
      cells.erase(cells.begin() + 2);
      used.erase(used.begin() + 2);
    }
    if (!mixed) more.pop_back();
    return line(cells, used) + " " + (verbose ? line(more, more_widths) : "") + "\n";
  };
  std::string out =
      "\n" + print({"GROUP", "CONSUMER-ID", "GROUP-INSTANCE-ID", "HOST", "CLIENT-ID", "#PARTITIONS"},
                   {"CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT", "UPGRADED"});
  for (const MemberRow& row : rows) {
    out += print(
        {row.group, row.consumer_id, row.instance_id, row.host, row.client_id, std::to_string(row.assignment.size())},
        {shown(row.epoch), assigned(row), shown(row.target_epoch), wanted(row),
         row.upgraded.value_or(false) ? "true" : "false"});
  }
  return out;
}

std::string state_text(const StateRow& row, bool verbose) {
  const std::string strategy = row.strategy.empty() ? "-" : row.strategy;
  const std::size_t group = std::max(kMinWidth, row.group.size());
  const std::size_t coordinator = std::max(kCoordinatorWidth, row.coordinator.size());
  const std::string members = std::to_string(row.members);
  if (!verbose) {
    const std::vector<std::size_t> widths = {group, coordinator, 20, 20, 0};
    return "\n" + line({"GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS"}, widths) + "\n" +
           line({row.group, row.coordinator, strategy, row.state, members}, widths) + "\n";
  }
  const std::vector<std::size_t> widths = {group, coordinator, 20, 20, 15, 25, 0};
  return "\n" +
         line({"GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH",
               "#MEMBERS"},
              widths) +
         "\n" +
         line({row.group, row.coordinator, strategy, row.state, shown(row.epoch), shown(row.target_epoch), members},
              widths) +
         "\n";
}

std::string list_text(const std::vector<ListRow>& rows, bool with_type, bool with_state) {
  std::vector<std::size_t> widths = {width(rows, &ListRow::group) + kListGap};
  std::vector<std::string> header = {"GROUP"};
  if (with_type) header.emplace_back("TYPE");
  if (with_state) header.emplace_back("STATE");
  widths.resize(header.size(), 20);
  std::string out = line(header, widths) + "\n";
  for (const ListRow& row : rows) {
    std::vector<std::string> cells = {row.group};
    if (with_type) cells.push_back(row.type);
    if (with_state) cells.push_back(row.state);
    out += line(cells, widths) + "\n";
  }
  return out;
}

std::string reset_text(const ResetPlan& plan) {
  std::vector<std::size_t> widths = {kMinWidth, kMinWidth, 10, 0};
  for (const auto& [group, offsets] : plan) {
    widths[0] = std::max(widths[0], group.size());
    for (const auto& [partition, offset] : offsets) widths[1] = std::max(widths[1], partition.topic.size());
  }
  std::string out;
  if (!plan.empty()) out = "\n" + line({"GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"}, widths);
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) {
      out += "\n" + line({group, partition.topic, std::to_string(partition.partition), std::to_string(offset)}, widths);
    }
  }
  return out + "\n";
}

std::string reset_csv(const ResetPlan& plan, bool single_group) {
  std::string out;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) {
      if (!single_group) out += csv_field(group) + ",";
      out += fmt::format("{},{},{}\n", csv_field(partition.topic), partition.partition, offset);
    }
  }
  return out;
}

std::expected<ResetPlan, std::string> parse_reset_csv(std::string_view text, const std::optional<std::string>& group) {
  DOHLE_ASSIGN(const auto rows, parse_offset_table(text));
  ResetPlan out;
  for (const TableRow& row : rows) {
    if (!row.group && !group) {
      return std::unexpected(
          fmt::format("line {}: it names no group; write group,topic,partition,offset, or one --group", row.line));
    }
    out[row.group ? *row.group : *group][row.partition] = row.offset;
  }
  return out;
}

std::optional<std::int64_t> parse_datetime_ms(std::string_view text) {
  const auto year = take_digits(text, 4);
  if (!year || !take(text, "-")) return std::nullopt;
  const auto month = take_digits(text, 2);
  if (!month || !take(text, "-")) return std::nullopt;
  const auto day = take_digits(text, 2);
  if (!day || !take(text, "T")) return std::nullopt;
  const auto hour = take_digits(text, 2);
  if (!hour || !take(text, ":")) return std::nullopt;
  const auto minute = take_digits(text, 2);
  if (!minute || !take(text, ":")) return std::nullopt;
  const auto second = take_digits(text, 2);
  if (!second || !take(text, ".")) return std::nullopt;
  const auto ms = take_digits(text, 3);
  const auto zone = parse_zone(text);
  if (!ms || !zone || *month < 1 || *month > 12 || *day < 1) return std::nullopt;
  return days_since_1970(*year, *month, *day) * kDayMs + *hour * kHourMs + *minute * kMinuteMs + *second * kSecondMs +
         *ms - *zone;
}

}  // namespace dohle::app
