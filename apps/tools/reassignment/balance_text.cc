#include "reassignment/balance_text.h"

#include <algorithm>
#include <vector>

#include <base/collections.h>
#include <base/quantity_text.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <placement/cluster.h>

namespace dohle::app {
namespace {

using BalanceRow = std::vector<std::string>;

std::string bytes_cell(const Json& json, std::string_view name) {
  const std::int64_t bytes = json.integer_of(name, -1);
  return bytes < 0 ? "unknown" : size_text(bytes);
}

std::string number_cell(const Json& json, std::string_view name) {
  const std::int64_t number = json.integer_of(name, -1);
  return number < 0 ? "unknown" : fmt::format("{}{}", number, name == "diskPercent" ? " %" : "");
}

std::string change_cell(const std::string& before, const std::string& after) {
  return before == after ? before : before + " -> " + after;
}

std::string ids_cell(const Json& ids) {
  return fmt::to_string(fmt::join(to_vector(ids.items(), &Json::as_integer), ","));
}

std::string moved_partition(const Json& move) {
  return fmt::format("{}-{}", move.text_of("topic"), move.integer_of("partition", -1));
}

std::string balance_table(const std::vector<BalanceRow>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const BalanceRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const BalanceRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) text += fmt::format("{:<{}}", row[i], widths[i] + 2);
    text.erase(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text + '\n';
}

std::string brokers_table(const Json& status) {
  std::vector<BalanceRow> rows{{"BROKER", "RACK", "BYTES", "REPLICAS", "LEADERS", "DISK", "NOTE"}};
  for (const Json& broker : status.member("brokers").items()) {
    const auto cell = [&](auto text, std::string_view name) {
      return change_cell(text(broker.member("now"), name), text(broker.member("after"), name));
    };
    rows.push_back({number_cell(broker, "id"), broker.text_of("rack", "-"), cell(bytes_cell, "bytes"),
                    cell(number_cell, "replicas"), cell(number_cell, "leaders"), cell(number_cell, "diskPercent"),
                    broker.text_of("note")});
  }
  return rows.size() > 1 ? balance_table(rows) : "";
}

std::string moves_table(const Json& status) {
  std::vector<BalanceRow> rows{{"PARTITION", "REPLICAS", "TO COPY", "STATE", "REASON"}};
  for (const Json& move : status.member("moves").items()) {
    std::string replicas = change_cell(ids_cell(move.member("from")), ids_cell(move.member("to")));
    for (const Json& disk : move.member("disks").items()) {
      replicas += fmt::format(" ({}:{})", number_cell(disk, "broker"), disk.text_of("path"));
    }
    std::string state = move.text_of("state");
    if (const std::int64_t bytes = move.integer_of("bytes", 0); state != "planned" && bytes > 0) {
      state += fmt::format(" {:.0f} %",
                           100 * static_cast<double>(move.integer_of("copiedBytes", 0)) / static_cast<double>(bytes));
    }
    const std::string cause = move.text_of("stuckCause");
    rows.push_back({moved_partition(move), replicas, bytes_cell(move, "bytes"), state,
                    move.text_of("reason") + (cause.empty() ? "" : "; stuck: " + cause)});
  }
  const double unlisted = static_cast<double>(status.integer_of("plannedMoves", 0)) +
                          static_cast<double>(status.integer_of("runningMoves", 0)) -
                          static_cast<double>(rows.size() - 1);
  if (unlisted > 0) rows.push_back({fmt::format("and {:.0f} more", unlisted)});
  return rows.size() > 1 ? balance_table(rows) : "";
}

std::string verdict_line(const Json& status) {
  std::string line = status.text_of("summary", "The balance is unknown.");
  if (status.integer_of("runningMoves", 0) == 0) return line + '\n';
  const std::int64_t seconds = status.integer_of("secondsLeft", -1);
  line += fmt::format(" Time left: {}.", seconds < 0 ? "unknown" : duration_text(seconds * 1000));
  if (status.integer_of("throttle", 0) > 0) {
    line += fmt::format(" Throttle: {}/s{}.", bytes_cell(status, "throttle"),
                        status.member("slowed").as_bool() ? ", lowered for the producers' latency" : "");
  }
  return line + '\n';
}

}  // namespace

std::string balance_report(const Json& status) {
  std::string text = brokers_table(status) + moves_table(status);
  const std::string verdict = verdict_line(status);
  for (const Json& issue : status.member("issues").items()) {
    if (!verdict.contains(issue.as_string())) text += fmt::format("Note: {}\n", issue.as_string());
  }
  return text + verdict;
}

std::string balance_progress(const Json& status) {
  constexpr int kMaxStuckLines = 5;
  std::string text = verdict_line(status);
  int lines = 0;
  for (const Json& move : status.member("moves").items()) {
    if (move.text_of("stuckCause").empty() || ++lines > kMaxStuckLines) break;
    text += fmt::format("  {} is stuck: {}\n", moved_partition(move), move.text_of("stuckCause"));
  }
  return text;
}

}  // namespace dohle::app
