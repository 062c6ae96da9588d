// The tables of kafka-consumer-groups.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>

namespace dohle::app {

[[nodiscard]] inline std::string number_or_dash(std::int64_t value) { return value < 0 ? "-" : std::to_string(value); }

// A line of --describe --offsets; what is absent is shown as "-".
struct OffsetRow {
  std::string group;
  TopicPartition partition;
  std::optional<std::int64_t> offset;
  std::optional<std::int64_t> log_end;
  std::optional<std::int32_t> leader_epoch;
  std::string consumer_id = "-";
  std::string host = "-";
  std::string client_id = "-";

  [[nodiscard]] std::optional<std::int64_t> lag() const;
};
[[nodiscard]] std::string offsets_text(const std::vector<OffsetRow>& rows, bool verbose);

struct DescribedMember {
  std::string id;
  std::string instance_id;
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assignment;
  // Of groups of the newer protocol.
  std::optional<std::int32_t> epoch;
  std::vector<TopicPartition> target;
  std::optional<bool> upgraded;  // it speaks that protocol itself
};

struct DescribedGroup {
  std::string id;
  std::string state;
  std::string protocol;  // of assignment: "range"
  std::string coordinator;
  std::vector<DescribedMember> members;
  std::optional<std::int32_t> epoch;  // of groups of the newer protocol
  std::optional<std::int32_t> target_epoch;
};

[[nodiscard]] std::string state_text(const DescribedGroup& group, bool verbose);
[[nodiscard]] std::string members_text(const DescribedGroup& group, bool verbose);
// "a:0,1;b:2"
[[nodiscard]] std::string assignment_text(const std::vector<TopicPartition>& partitions);

struct ListRow {
  std::string group;
  std::string type;
  std::string state;
  std::string protocol;  // "consumer"
};
[[nodiscard]] std::string list_text(const std::vector<ListRow>& rows, bool with_type, bool with_state);

// Groups with the offsets of their partitions: what a reset will do or has done.
using ResetPlan = std::map<std::string, std::map<TopicPartition, std::int64_t>>;
[[nodiscard]] std::string reset_text(const ResetPlan& plan);
// As --from-file reads it: topic,partition,offset lines, with the group before them unless it is the only one.
[[nodiscard]] std::string reset_csv(const ResetPlan& plan, bool single_group);
// What a spreadsheet saved of it too; see offset_table.h. `group` is whom lines without a group are for. The error
// begins with the line's number.
[[nodiscard]] std::expected<ResetPlan, std::string> parse_reset_csv(std::string_view text,
                                                                    const std::optional<std::string>& group);

// yyyy-MM-ddTHH:mm:ss.SSS with Z, +hh:mm or nothing behind it, which is UTC. As in Kafka, February 31 passes.
[[nodiscard]] bool has_datetime_syntax(std::string_view text);
// Milliseconds since 1970 of such a time, if it exists. Earlier times give 0.
[[nodiscard]] std::optional<std::int64_t> parse_datetime_ms(std::string_view text);

}  // namespace dohle::app
