// `dohle restore`.
#include <backup/restore.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <utility>

#include <backup/stored/succession.h>
#include <backup/stored/topic_history.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "dohle/backup_commands.h"
#include "dohle/restore_schemas.h"
#include "tools/cli/name_matcher.h"

namespace dohle::app {
namespace {

using runtime::Task;

constexpr int kExitWithLostOffsets = 2;

struct RestoreCommand {
  backup::RestoreOptions options;
  PointTime at = {};
  bool accepts_doubts = false;
  bool accepts_schema_conflicts = false;
  bool only_plans = false;
  // The items of --topics and --exclude-topics.
  std::map<std::string, NameMatcher> patterns = {};
  std::map<std::string, NameMatcher> exclusions = {};
};

Checked<backup::RestoreOptions> restore_options_of(const ParsedOptions& options) {
  backup::RestoreOptions out;
  if (options.has("topics")) {
    DOHLE_ASSIGN(out.selects_topic, names_option(options, "topics"));
  }
  DOHLE_ASSIGN(out.excludes_topic, names_option(options, "exclude-topics"));
  out.excludes_acls = options.has("exclude-acls");
  out.skips_damage = options.has("skip-damaged");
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

// A sentence for each other point that has wanted topics which this one lacks.
std::vector<std::string> left_out_topics(const backup::Manifest& manifest,
                                         const std::vector<backup::ManifestName>& points,
                                         const backup::RestoreOptions& options) {
  std::map<std::int64_t, std::vector<std::string>> topics_by_point;
  for (const auto& [name, copy] : manifest.other_topics) {
    if ((!options.selects_topic || options.selects_topic(name)) && !options.excludes_topic(name))
      topics_by_point[copy.point_ms].push_back(name);
  }
  std::vector<std::string> sentences;
  for (const auto& [time_ms, topics] : topics_by_point) {
    if (find_by(points, &backup::ManifestName::time_ms, time_ms) == nullptr) continue;
    sentences.push_back(fmt::format("This point leaves out {} topics, such as {}, that you can restore with --at {}",
                                    topics.size(), topics.front(), backup::time_text(time_ms)));
  }
  return sentences;
}

void print_point(const backup::Manifest& manifest, const std::vector<backup::ManifestName>& points,
                 const backup::RestoreOptions& options) {
  fmt::print("Restore point {}", summary_text(manifest.summary, points));
  std::vector<std::string> losses;
  for (const backup::TopicLoss& loss : manifest.known_losses) {
    const bool is_kept = find_by(points, &backup::ManifestName::time_ms, loss.last_point_ms) != nullptr;
    if (!is_kept || loss.found_ms == manifest.summary.time_ms) continue;
    if (!options.selects_topic || options.selects_topic(loss.topic))
      backup::add_sentence(losses, loss_text(loss, points));
  }
  for (const std::string& loss : losses) fmt::print("  Earlier loss: {}\n", loss);
  fmt::print("{}", lacks_text(manifest.summary));
  for (const std::string& sentence : left_out_topics(manifest, points, options)) options.warn(sentence);
  std::fflush(stdout);
}

Task<Result<>> check_patterns(backup::Archive& archive, const backup::Manifest& manifest,
                              const RestoreCommand& command) {
  const std::vector<std::string> topics = map_keys(manifest.topics);
  for (const auto& [pattern, matches] : command.exclusions) {
    if (std::ranges::none_of(topics, matches)) command.options.warn(fmt::format("'{}' excludes no topic", pattern));
  }
  for (const auto& [pattern, matches] : command.patterns) {
    if (std::ranges::any_of(topics, matches)) continue;
    DOHLE_CO_ASSIGN(const auto last_ms, co_await backup::last_point_with(archive, matches));
    co_return fail(Errc::kNotFound, fmt::format("The restore point has no topic that matches '{}'; {}", pattern,
                                                last_ms ? "to restore the last point that has one, use --at " +
                                                              backup::time_text(*last_ms)
                                                        : "neither has any other"));
  }
  co_return Result<>{};
}

// Why the point is not restored without a further option.
Task<Result<std::optional<std::string>>> objection_to(backup::Archive& archive, const backup::RestorePoint& point,
                                                      std::vector<backup::ManifestName> points,
                                                      const RestoreCommand& command) {
  const backup::Summary& summary = point.manifest.summary;
  DOHLE_CO_ASSIGN(const auto losses, co_await backup::read_loss_state(archive));
  if (losses.affects(point.name) && !command.at.is_given()) {
    co_return fmt::format(
        "The source lost most of its data before the newest point. Choose the last one before the loss with --at {}, "
        "or the newest with --at {}.",
        backup::time_text(losses.unaccepted->last_point_ms), backup::time_text(summary.time_ms));
  }
  if (!command.at.names(point.name.time_ms) && !left_out_topics(point.manifest, points, command.options).empty()) {
    co_return fmt::format(
        "Only other points have some of the wanted topics. Choose one of those points, or this one with --at {}.",
        backup::time_text(point.name.time_ms));
  }
  if (summary.is_consistent() || command.accepts_doubts) co_return std::nullopt;
  // A later point may have the damage that --at is meant to avoid.
  std::erase_if(points, [&point](const backup::ManifestName& name) { return name.order() >= point.name.order(); });
  DOHLE_CO_ASSIGN(const auto consistent,
                  co_await backup::find_newest(archive, std::move(points), &backup::Summary::is_consistent));
  co_return fmt::format("Add --accept-doubts to restore it, or choose {}.",
                        consistent
                            ? "the last consistent one before it with --at " + backup::time_text(consistent->time_ms)
                            : "another from `dohle backup --list`");
}

int print_preview(const backup::RestorePreview& preview) {
  for (const std::string& line : preview.created) fmt::print("Create: {}\n", line);
  for (const std::string& line : preview.left_out) fmt::print("Leave out: {}\n", line);
  for (const std::string& line : preview.refusals) fmt::print("Refuse: {}\n", line);
  fmt::print("The restore would {}. The target was not changed.\n", preview.refusals.empty() ? "start" : "be refused");
  return preview.refusals.empty() ? 0 : 1;
}

int print_restored(const backup::Restored& restored) {
  const std::vector<std::string> damage = backup::damage_sentences(restored.damage);
  for (const std::string& sentence : damage) fmt::print("  Damage: {}\n", sentence);
  if (restored.earlier_topics > 0)
    fmt::print("{} topics were restored before, and were left as they are.\n", restored.earlier_topics);
  fmt::print(
      "Restored and verified {} topics and {} groups{}. Retention applies to the records' original timestamps.\n",
      restored.topics, restored.groups,
      damage.empty() ? "" : ", without the lost offsets, so transactions may be incomplete");
  return damage.empty() ? 0 : kExitWithLostOffsets;
}

Task<Result<int>> restore_from(ArchiveSession session, RestoreCommand command) {
  backup::Archive& archive = session.archive;
  DOHLE_CO_ASSIGN(const auto point, co_await backup::load_point(archive, command.at.last_ms));
  DOHLE_CO_ASSIGN(const auto points, co_await backup::list_points(archive));
  print_point(point.manifest, points, command.options);
  if (backup::is_in_future(point.name.time_ms, session.shard.clock().wall_ms())) {
    command.options.warn(
        "This point is dated in the future, so its clock or this machine's is wrong. Check in `dohle backup --list` "
        "that it is the one that you want");
  }
  DOHLE_CO_TRY(co_await check_patterns(archive, point.manifest, command));
  DOHLE_CO_ASSIGN(const auto objection, co_await objection_to(archive, point, points, command));
  if (!command.accepts_schema_conflicts) {
    command.options.find_schema_conflict = [&](std::vector<std::string> topics) {
      return find_schema_conflict(session, point.manifest, std::move(topics));
    };
  }
  if (command.only_plans) {
    DOHLE_CO_ASSIGN(auto preview, co_await backup::preview_restore(*session.cluster, archive, point, command.options));
    if (objection) preview.refusals.push_back(*objection);
    co_return print_preview(preview);
  }
  if (objection) co_return exit_with(*objection);
  DOHLE_CO_ASSIGN(const auto restored,
                  co_await backup::restore(*session.cluster, archive, session.meter, point, command.options));
  co_return print_restored(restored);
}

Checked<int> restore_with(const ParsedOptions& options) {
  RestoreCommand command{.options = {},
                         .accepts_doubts = options.has("accept-doubts"),
                         .accepts_schema_conflicts = options.has("accept-schema-conflicts"),
                         .only_plans = options.has("plan")};
  DOHLE_ASSIGN(command.options, restore_options_of(options));
  DOHLE_ASSIGN(command.at, at_option(options));
  for (const auto& [name, patterns] :
       {std::pair("topics", &command.patterns), {"exclude-topics", &command.exclusions}}) {
    for (const std::string& pattern : list_items(options.text(name, ""))) {
      DOHLE_ASSIGN((*patterns)[pattern], name_matcher(pattern));
    }
  }
  return with_archive(options, {.location = "from", .cluster = "to", .only_reads = true},
                      [&](ArchiveSession session) { return restore_from(session, command); });
}

}  // namespace

int run_restore(const Arguments& arguments) {
  const OptionParser parser(
      "Restores topics with their offsets, groups, ACLs and quotas from a backup into a cluster of Dohle. It changes "
      "no existing topic. If it is interrupted, run it again.",
      {{"from", Takes::kText, "location", kLocationHelp},
       {"to", Takes::kText, "host:port or profile", "REQUIRED: the target cluster."},
       {"to-config", Takes::kText, "properties file", "Client settings for the cluster."},
       {"at", Takes::kText, "time",
        "The newest restore point that is not later than this, such as 2027-01-31T09:30:00Z."},
       {"topics", Takes::kText, "regular expressions", "Only these topics, their groups and the schemas."},
       {"exclude-topics", Takes::kText, "regular expressions",
        "Topics not to restore. The ACLs and quotas are restored."},
       {"exclude-acls", Takes::kNothing, "", "Restore no ACLs, even if the topics are then open to everyone."},
       {"groups", Takes::kText, "regular expressions", "Only the offsets of these groups; '' for none."},
       {"rename", Takes::kText, "old=new", "Another name for a topic. May be repeated.", true},
       {"replication-factor", Takes::kInt, "replicas", "For all topics, instead of the original's."},
       {"config", Takes::kText, "name=value", "A setting for all topics. May be repeated.", true},
       {"throttle", Takes::kLong, "bytes per second", "Write and verify no faster than this."},
       {"key-file", Takes::kText, "file", "The key of an encrypted backup."},
       {"plan", Takes::kNothing, "", "Only show what would be created, left out or refused."},
       {"include-deleted", Takes::kNothing, "", kIncludeDeletedHelp},
       {"skip-damaged", Takes::kNothing, "", "Restore what is intact, name the lost offsets, and exit with 2."},
       {"accept-schema-conflicts", Takes::kNothing, "",
        "Restore records whose schema ids mean something else in the target's registry."},
       {"accept-doubts", Takes::kNothing, "", "Restore a point that is not known to be consistent."}});
  return run_dohle_tool(parser, arguments, restore_with);
}

}  // namespace dohle::app
