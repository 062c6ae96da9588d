// `dohle restore`.
#include <backup/restore.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>

#include <base/property_lists.h>
#include <fmt/format.h>

#include "dohle/backup_commands.h"
#include "tools/cli/name_matcher.h"

namespace dohle::app {
namespace {

using TopicPatterns = std::map<std::string, NameMatcher>;  // the items of --topics

Checked<backup::RestoreOptions> restore_options_of(const ParsedOptions& options) {
  backup::RestoreOptions out;
  if (options.has("topics")) {
    DOHLE_ASSIGN(out.selects_topic, names_option(options, "topics"));
  }
  DOHLE_ASSIGN(out.selects_group, names_option(options, "groups"));
  for (const auto& [name, new_name] : key_values(options.all("rename"))) out.new_names[name] = new_name;
  out.settings = key_values(options.all("config"));
  if (const auto replicas = options.number("replication-factor")) {
    if (*replicas < 1 || *replicas > INT16_MAX) return complain("--replication-factor must be from 1 to 32767");
    out.replicas = static_cast<std::int32_t>(*replicas);
  }
  out.warn = [](const std::string& sentence) { fmt::print("  Warning: {}\n", sentence); };
  return out;
}

runtime::Task<Result<int>> restore_from(ArchiveSession session, std::int64_t at_ms, bool accepts_doubts,
                                        TopicPatterns patterns, backup::RestoreOptions options) {
  DOHLE_CO_ASSIGN(const auto point, co_await backup::load_point(session.archive, at_ms));
  const backup::Summary& summary = point.manifest.summary;
  fmt::print("Restore point {}{}", summary_text(summary), lacks_text(summary));
  std::fflush(stdout);
  for (const auto& [pattern, matches] : patterns) {
    if (std::ranges::any_of(point.manifest.topics, [&](const auto& topic) { return matches(topic.first); })) continue;
    co_return exit_with(
        fmt::format("The restore point has no topic that matches '{}'; choose an earlier one with --at", pattern));
  }
  if (!summary.is_consistent() && !accepts_doubts) {
    DOHLE_CO_ASSIGN(const auto consistent_ms, co_await backup::newest_consistent_ms(session.archive));
    // A later point may have the damage that --at is meant to avoid.
    const std::string choice = consistent_ms && *consistent_ms < summary.time_ms
                                   ? "the newest consistent one with --at " + backup::time_text(*consistent_ms)
                                   : "another from `dohle backup --list`";
    co_return exit_with(fmt::format("Add --accept-doubts to restore it, or choose {}.", choice));
  }
  DOHLE_CO_ASSIGN(const auto restored, co_await backup::restore(*session.cluster, session.archive, session.meter, point,
                                                                std::move(options)));
  if (restored.earlier_topics > 0)
    fmt::print("{} topics were restored before, and were left as they are.\n", restored.earlier_topics);
  fmt::print("Restored and verified {} topics and {} groups. Retention applies to the records' original timestamps.\n",
             restored.topics, restored.groups);
  co_return 0;
}

Checked<int> restore_with(const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto wanted, restore_options_of(options));
  DOHLE_ASSIGN(const std::int64_t at_ms, at_option(options));
  TopicPatterns patterns;
  for (const std::string& pattern : list_items(options.text("topics", ""))) {
    DOHLE_ASSIGN(patterns[pattern], name_matcher(pattern));
  }
  return with_archive(options, {"from", "to"}, [&](ArchiveSession session) {
    return restore_from(session, at_ms, options.has("accept-doubts"), patterns, wanted);
  });
}

}  // namespace

int run_restore(const Arguments& arguments) {
  const OptionParser parser(
      "Restores topics with their offsets, groups, ACLs and quotas from a backup into a cluster of Dohle. It changes "
      "no existing topic. If it is interrupted, run it again.",
      {{"from", Takes::kText, "location", "REQUIRED: a directory, or s3://bucket/prefix."},
       {"to", Takes::kText, "host:port", "REQUIRED: the target cluster."},
       {"to-config", Takes::kText, "properties file", "Client settings for the cluster."},
       {"at", Takes::kText, "time",
        "The newest restore point that is not later than this, such as 2027-01-31T09:30:00Z."},
       {"topics", Takes::kText, "regular expressions", "Only these topics, their groups and the schemas."},
       {"groups", Takes::kText, "regular expressions", "Only the offsets of these groups; '' for none."},
       {"rename", Takes::kText, "old=new", "Another name for a topic. May be repeated.", true},
       {"replication-factor", Takes::kInt, "replicas", "For all topics, instead of the original's."},
       {"config", Takes::kText, "name=value", "A setting for all topics. May be repeated.", true},
       {"throttle", Takes::kLong, "bytes per second", "Write and verify no faster than this."},
       {"accept-doubts", Takes::kNothing, "", "Restore a point that is not known to be consistent."}});
  return run_dohle_tool(parser, arguments, restore_with);
}

}  // namespace dohle::app
