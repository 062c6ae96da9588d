// The parts of the tools for consumer, share and streams groups that are the same: listing, resetting and deleting.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/tool.h"
#include "groups/group_queries.h"
#include "groups/group_text.h"

namespace dohle::app::group_tool {

// The options that all three tools have, and `own`. `type` is "consumer", "share" or "streams".
[[nodiscard]] OptionParser parser_for(std::string_view type, const std::vector<Option>& own);
// Checks the values of the reset options, and runs `execute` with the offsets of --from-file. Returns its exit code, or
// prints its failure and returns 1. Describing a group that does not exist gives `unknown_group_code`, as in Kafka.
[[nodiscard]] Checked<int> run_group_command(
    const ParsedOptions& options, std::string_view type, int unknown_group_code,
    const std::function<Task<Checked<int>>(Admin&, const ResetPlan&)>& execute);
// Those of --group, each once.
[[nodiscard]] Names named_groups(const ParsedOptions& options);
// Fails with "Option [action] rule", unless `condition` holds or the action is absent.
[[nodiscard]] Checked<> demand(const ParsedOptions& options, std::string_view action, bool condition,
                               std::string_view rule);

// The outcome of --delete.
struct DeletionReport {
  std::vector<std::string> deleted;
  std::string failures;

  void add(const std::string& group, const Checked<>& outcome);
  // Returns the exit code.
  [[nodiscard]] int print(std::string_view type) const;
};

// On standard output, like Kafka's tools.
void print_error(std::string_view message);
// Rejects an invalid --by-duration or --to-datetime with an example.
[[nodiscard]] Checked<> check_reset_time(const ParsedOptions& options);
// "'a', 'b'"
[[nodiscard]] std::string quoted_list(const std::vector<std::string>& names);
// The names in the comma-separated `text`, spelled as in `valid`; case is ignored. `one_list` and `what` name the list
// and its items in the error.
[[nodiscard]] Checked<std::vector<std::string>> choose(std::string_view text, std::string_view one_list,
                                                       std::string_view what, const std::vector<std::string>& valid);

// The output of --list: the groups in `states`, or all if that is empty; with --state as a table.
void print_groups(const std::vector<ListRow>& rows, const ParsedOptions& options,
                  const std::vector<std::string>& states);

// A scenario is an option that selects the new offsets, such as --to-earliest.
[[nodiscard]] Checked<> check_at_most_one_scenario(const ParsedOptions& options);
[[nodiscard]] Checked<> require_scenario(const ParsedOptions& options);

// Computes the new offsets of the scenario. `options` were checked by run_group_command(). --to-current and --shift-by
// start from the group's committed offsets.
[[nodiscard]] runtime::Task<client::Answer<PartitionOffsets>> new_offsets(client::Admin& admin,
                                                                          const ParsedOptions& options,
                                                                          std::string group, Partitions partitions,
                                                                          const ResetPlan& file_plan);
// The same, and commits them with --execute.
[[nodiscard]] runtime::Task<client::Answer<PartitionOffsets>> reset_offsets(client::Admin& admin,
                                                                            const ParsedOptions& options,
                                                                            std::string group, Partitions partitions,
                                                                            const ResetPlan& file_plan);
// Prints the outcome of each partition and returns the exit status. An argument is "topic" or "topic:0,1".
[[nodiscard]] Task<int> delete_offsets(Admin& admin, std::string group, Names topic_arguments);

}  // namespace dohle::app::group_tool
