#include "groups/group_text.h"

#include <algorithm>
#include <utility>

#include <base/java_regex.h>
#include <base/utc_time.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "cli/options.h"
#include "cli/table.h"
#include "groups/offset_table.h"

namespace dohle::app {

namespace {

template <typename T>
std::string shown(const std::optional<T>& value) {
  return value ? std::to_string(*value) : "-";
}

// Jackson's rule: long values and those with anything below '-' are quoted.
std::string csv_field(const std::string& text) {
  constexpr std::size_t kLongestPlain = 24;
  if (text.size() <= kLongestPlain && std::ranges::none_of(text, [](char c) { return c < '-'; })) return text;
  std::string out = "\"";
  for (const char c : text) out.append(c == '"' ? 2 : 1, c);
  return out + "\"";
}

}  // namespace

std::optional<std::int64_t> OffsetRow::lag() const {
  if (!offset || *offset == -1 || !log_end) return std::nullopt;
  return *log_end - *offset;
}

std::string offsets_text(const std::vector<OffsetRow>& rows, bool verbose) {
  TextTable table({growing("GROUP"),
                   growing("TOPIC"),
                   {"PARTITION", 10},
                   {"LEADER-EPOCH", 15, verbose},
                   {"CURRENT-OFFSET", 15},
                   {"LOG-END-OFFSET", 15},
                   {"LAG", 15},
                   growing("CONSUMER-ID"),
                   growing("HOST"),
                   {"CLIENT-ID"}});
  for (const OffsetRow& row : rows) {
    table.add(row.group, row.partition.topic, row.partition.partition, shown(row.leader_epoch), shown(row.offset),
              shown(row.log_end), shown(row.lag()), row.consumer_id, row.host, row.client_id);
  }
  return "\n" + table.text();
}

std::string assignment_text(const std::vector<TopicPartition>& partitions) {
  std::vector<std::string> out;
  for (auto& [topic, indexes] : client::by_topic(partitions)) {
    std::ranges::sort(indexes);
    out.push_back(fmt::format("{}:{}", topic, fmt::join(indexes, ",")));
  }
  return join(out, ";");
}

std::string members_text(const DescribedGroup& group, bool verbose) {
  const auto shown_partitions = [](const std::vector<TopicPartition>& partitions) {
    return partitions.empty() ? std::string("-") : assignment_text(partitions);
  };
  const auto& members = group.members;
  const bool with_instance = !std::ranges::all_of(members, &std::string::empty, &DescribedMember::instance_id);
  const bool is_mixed = std::ranges::count(members, std::optional(true), &DescribedMember::upgraded) > 0 &&
                        std::ranges::count(members, std::optional(false), &DescribedMember::upgraded) > 0;
  TextTable table({growing("GROUP"),
                   growing("CONSUMER-ID"),
                   growing("GROUP-INSTANCE-ID", 17, with_instance),
                   growing("HOST"),
                   growing("CLIENT-ID"),
                   {"#PARTITIONS", 15},
                   {"CURRENT-EPOCH", 15, verbose},
                   growing("CURRENT-ASSIGNMENT", 20, verbose),
                   {"TARGET-EPOCH", 15, verbose},
                   growing("TARGET-ASSIGNMENT", 20, verbose),
                   {"UPGRADED", 0, verbose && is_mixed}},
                  " ", verbose ? "\n" : " \n");
  for (const DescribedMember& member : members) {
    table.add(group.id, member.id, member.instance_id, member.host, member.client_id, member.assignment.size(),
              shown(member.epoch), shown_partitions(member.assignment), shown(group.target_epoch),
              shown_partitions(member.target), member.upgraded.value_or(false));
  }
  return "\n" + table.text();
}

std::string state_text(const DescribedGroup& group, bool verbose) {
  TextTable table({growing("GROUP"),
                   growing("COORDINATOR (ID)", 25),
                   {"ASSIGNMENT-STRATEGY", 20},
                   {"STATE", 20},
                   {"GROUP-EPOCH", 15, verbose},
                   {"TARGET-ASSIGNMENT-EPOCH", 25, verbose},
                   {"#MEMBERS"}});
  table.add(group.id, group.coordinator, group.protocol.empty() ? "-" : group.protocol, group.state, shown(group.epoch),
            shown(group.target_epoch), group.members.size());
  return "\n" + table.text();
}

std::string list_text(const std::vector<ListRow>& rows, bool with_type, bool with_state) {
  constexpr std::size_t kGap = 10;
  TextTable table({growing("GROUP", 15 + kGap), {"TYPE", 20, with_type}, {"STATE", 20, with_state}});
  for (const ListRow& row : rows) table.add(row.group + std::string(kGap, ' '), row.type, row.state);
  return table.text();
}

std::string reset_text(const ResetPlan& plan) {
  std::size_t width = 15;  // groups without offsets count too
  for (const auto& [group, offsets] : plan) width = std::max(width, group.size());
  TextTable table({{"GROUP", width}, growing("TOPIC"), {"PARTITION", 10}, {"NEW-OFFSET"}});
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) table.add(group, partition.topic, partition.partition, offset);
  }
  return plan.empty() ? "\n" : "\n" + table.text();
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

bool has_datetime_syntax(std::string_view text) {
  static const JavaRegex kDateTime =
      JavaRegex::compile(R"(\d{4}-(0[1-9]|1[0-2])-(?!00)\d\dT\d\d:\d\d:\d\d\.\d{3}(Z|[+-]\d\d:?(\d\d)?)?)").value();
  return kDateTime.matches(text).value_or(false);
}

std::optional<std::int64_t> parse_datetime_ms(std::string_view text) {
  if (!has_datetime_syntax(text) || text.contains(":60.")) return std::nullopt;
  return parse_time_ms(text).or_else([text] { return parse_time_ms(fmt::format("{}Z", text)); });
}

}  // namespace dohle::app
