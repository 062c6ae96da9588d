// connect-mirror-maker.sh, and its short form `dohle mirror`.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <connect/config.h>
#include <connect/mirror_maker.h>
#include <connect/mirror_promotion.h>
#include <fmt/format.h>
#include <mirror/migrating/differences.h>
#include <runtime/live/allocator.h>

#include "dohle/connect.h"
#include "dohle/environment.h"
#include "dohle/mirror_progress.h"
#include "tools/cli/config_providers.h"
#include "tools/cli/name_matcher.h"
#include "tools/cli/tool.h"

namespace dohle::app {
namespace {

constexpr const char* kMirrorMakerUsage =
    "USAGE: connect-mirror-maker.sh [-daemon] mm2.properties [--clusters ALIAS...]\n\n"
    "Runs the flows of a MirrorMaker 2 file; with --clusters only those into these clusters. Several processes with\n"
    "the same file share the work. LOG_LEVEL and LOG_FORMAT configure logging.\n";

int run_mirror_workers(std::vector<connect::WorkerOptions> workers) {
  for (connect::WorkerOptions& worker : workers) connect::keep_secrets_in_memory(worker);
  runtime::retain_free_memory(std::chrono::seconds(1));
  return connect::run_workers(std::move(workers), report_bound, report_ready);
}

Result<std::vector<connect::WorkerOptions>> mirror_workers(const PropertyMap& file,
                                                           const std::vector<std::string>& targets) {
  std::vector<std::string> warnings;
  DOHLE_ASSIGN(auto workers, connect::mirror_maker_workers(file, targets, warnings));
  for (const std::string& warning : warnings) log::warn("mirror", "{}", warning);
  for (connect::WorkerOptions& worker : workers) {
    worker.look_up = make_lookup(worker.settings);
    DOHLE_ASSIGN(worker.settings, resolve_variables(std::move(worker.settings)));
  }
  return workers;
}

PropertyMap with_short_timeout(PropertyMap settings) {
  settings.try_emplace("default.api.timeout.ms", "10000");
  return settings;
}

// A cluster's settings include those of its worker, and cluster_options() has checked the user's.
PropertyMap unchecked(PropertyMap settings) {
  settings["unused.settings"] = "ignore";
  return settings;
}

// The status that it returns applies only if the process has to exit because a connection does not close.
template <typename Value>
runtime::Task<int> keep_outcome(runtime::Task<Result<Value>> task, Result<Value>* outcome) {
  *outcome = co_await std::move(task);
  co_return kExitFailure;
}

// Runs the task that `start` returns for an admin with these settings. The task's error becomes a complaint.
template <typename Value>
Checked<Value> call_cluster(const PropertyMap& settings, const auto& start) {
  std::optional<client::Admin> admin;
  Result<Value> outcome;
  DOHLE_TRY(with_cluster(unchecked(settings), [&](Session session) {
    return keep_outcome(start(admin.emplace(session.cluster)), &outcome);
  }));
  return outcome;
}

runtime::Task<Result<client::ClusterMetadata>> read_metadata(client::Admin& admin, std::string option) {
  const auto refreshed = co_await admin.refresh_metadata();
  if (refreshed && !admin.cluster().metadata().cluster_id.empty()) co_return admin.cluster().metadata();
  co_return fail(Errc::kClosed, fmt::format("{} cannot be reached: {}", option,
                                            refreshed ? "it has no cluster id" : refreshed.error().message));
}

// A mirror keeps its offsets on its target, in a topic that is named after its source.
bool has_reverse_mirror(const client::ClusterMetadata& source, std::string_view target_id) {
  return source.topic(fmt::format("mm2-offsets.{}.internal", target_id)) != nullptr;
}

// Two mirrors between the same clusters would join one worker group, and replace each other's options. The member of a
// mirror that was killed remains until its session expires, so this waits for longer than that.
runtime::Task<Result<>> reject_second_mirror(runtime::Shard& shard, PropertyMap worker) {
  const std::string group = worker.at("group.id");
  const std::int64_t session_ms =
      std::max<std::int64_t>(connect::Config({}, worker).number("session.timeout.ms"), 10'000);
  DOHLE_CO_ASSIGN(client::ClientConfig config, client::ClientConfig::from(with_short_timeout(std::move(worker))));
  client::Cluster cluster(shard, std::move(config));
  client::Admin admin(cluster);
  const std::int64_t deadline_ms = cluster.now().ms() + session_ms + 5'000;
  Result<> outcome;
  do {
    if (!outcome) co_await runtime::sleep_for(std::chrono::milliseconds(500));
    outcome = {};
    const mirror::GroupList listed = co_await mirror::list_groups(admin);
    for (const auto& [broker, error] : listed.errors)
      outcome = fail(Errc::kClosed, "Failed to look for another mirror on --to: " + error.message);
    if (listed.groups.contains(group) && listed.groups.at(group).has_members)
      outcome = fail(Errc::kInvalidConfig,
                     "Another mirror is running between these clusters. Stop it, and run one whose --topics and "
                     "--groups select what both are to copy.");
  } while (!outcome && cluster.now().ms() < deadline_ms);
  co_await cluster.close();
  co_return outcome;
}

// Runs after this mirror has created its own offsets topic. Of two opposite mirrors that start together,
// at least one finds the other's topic here. `source` is empty with --allow-reverse.
runtime::Task<Result<>> reject_other_mirrors(runtime::Shard& shard, PropertyMap worker, PropertyMap source,
                                             std::string target_id) {
  DOHLE_CO_TRY(co_await reject_second_mirror(shard, std::move(worker)));
  if (source.empty()) co_return Result<>{};
  DOHLE_CO_ASSIGN(client::ClientConfig config, client::ClientConfig::from(with_short_timeout(std::move(source))));
  client::Cluster cluster(shard, std::move(config));
  client::Admin admin(cluster);
  const auto metadata = co_await read_metadata(admin, "--from");
  co_await cluster.close();
  if (!metadata) co_return fail(metadata.error());
  if (!has_reverse_mirror(*metadata, target_id)) co_return Result<>{};
  co_return fail(Errc::kInvalidConfig,
                 "A mirror in the other direction was started at the same time, so records would be copied in a "
                 "circle. This one has copied nothing. Add --allow-reverse to the one that is to run.");
}

std::string_view without_client_prefix(std::string_view key) {
  for (const std::string_view client : {"consumer.", "producer.", "admin."}) {
    if (key.starts_with(client)) key.remove_prefix(client.size());
  }
  return key;
}

// Leaves out the names that the worker or its connectors may read.
Checked<> check_cluster_settings(const PropertyMap& settings) {
  constexpr std::array kOfWorker{"exactly.once.", ".timeout.ms", ".interval.ms", ".storage.", ".replication.factor"};
  PropertyMap of_clients;
  for (const auto& [key, value] : settings) {
    if (std::ranges::any_of(kOfWorker, [&key](std::string_view part) { return key.contains(part); })) continue;
    of_clients.emplace(without_client_prefix(key), value);
  }
  return check_client_settings(of_clients);
}

// Whether a setting of a client file affects only how a cluster is reached, and how fast. Any other one could change
// which records are copied, their order or their bytes, or where the mirror keeps its state.
bool is_transport_setting(std::string_view key) {
  key = without_client_prefix(key);
  const auto begins_key = [key](std::string_view prefix) { return key.starts_with(prefix); };
  const auto ends_key = [key](std::string_view suffix) { return key.ends_with(suffix); };
  constexpr std::array kPrefixes{"security.",    "ssl.",   "sasl.",        "client.", "socket.",      "metadata.",
                                 "connections.", "fetch.", "compression.", "linger.", "exactly.once."};
  constexpr std::array kSuffixes{".timeout.ms",         ".interval.ms",     ".backoff.ms",
                                 ".backoff.max.ms",     ".bytes",           "batch.size",
                                 "buffer.memory",       "max.request.size", ".storage.partitions",
                                 ".replication.factor", "max.poll.records"};
  return std::ranges::any_of(kPrefixes, begins_key) || std::ranges::any_of(kSuffixes, ends_key);
}

// The settings of --from-config or --to-config, as those of a cluster in a MirrorMaker file.
Checked<PropertyMap> cluster_options(const ParsedOptions& options, const std::string& side) {
  DOHLE_ASSIGN(PropertyMap settings, file_properties(options, side + "-config"));
  std::erase_if(settings, [&side](const auto& entry) {
    if (entry.first == "bootstrap.servers" || entry.first.starts_with("config.providers")) return true;
    if (is_transport_setting(entry.first) || entry.first == "unused.settings") return false;
    fmt::print(stderr, "{} in --{}-config has no effect: all committed records are copied as is.\n", entry.first, side);
    return true;
  });
  DOHLE_TRY(check_cluster_settings(settings));
  settings.erase("unused.settings");
  settings["bootstrap.servers"] = options.text(side, "");
  if (side == "to") {
    for (const char* key : {"max.request.size", "compression.type", "batch.size", "linger.ms", "buffer.memory"}) {
      if (auto plain = settings.extract(key)) settings.try_emplace("producer." + plain.key(), plain.mapped());
    }
    // So that the limit is the topic's.
    settings.try_emplace("producer.max.request.size", "16777216");
  }
  return settings;
}

// The MirrorMaker file that the options stand for.
Checked<PropertyMap> file_of_options(const ParsedOptions& options) {
  PropertyMap file{{"replication.policy.class", "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"},
                   {"offset-syncs.topic.location", "target"},
                   {"emit.heartbeats.enabled", "false"},
                   {"heartbeats.replication.enabled", "false"},
                   {"heartbeats.rename.enabled", "false"},
                   {"sync.group.offsets.enabled", "true"},
                   {"duplicate.check.enabled", options.has("allow-duplicates") ? "false" : "true"},
                   {"log.active.topics.enabled", "true"},
                   {"topics", with_literal_names(options.text("topics", ".*"))},
                   {"groups", options.text("groups", ".*")},
                   {"topics.exclude", with_literal_names(options.text("exclude-topics", ""))},
                   {"groups.exclude", options.text("exclude-groups", "")},
                   {"config.properties.exclude", options.text("exclude-configs", "")},
                   {"migration.enabled", "true"},
                   {"sync.topic.acls.enabled", options.has("exclude-acls") ? "false" : "true"},
                   {"tasks.max", options.text("tasks", "1")}};
  if (options.has("keep-offsets")) {
    file["offsets.preserved"] = "true";
    file["failback.enabled"] = options.has("allow-reverse") ? "true" : "false";
  }
  for (const char* topic :
       {"", "offset-syncs.topic.", "checkpoints.topic.", "offset.storage.", "status.storage.", "config.storage."}) {
    file[fmt::format("{}replication.factor", topic)] = options.text("replication-factor", "-1");
  }
  // Named by their ids, so that a second run continues the first, and several clusters can be copied into one.
  std::vector<std::string> aliases;
  client::ClusterMetadata source;
  for (const std::string side : {"from", "to"}) {
    DOHLE_ASSIGN(const PropertyMap settings, cluster_options(options, side));
    // Fails at once with a wrong address or login, where a worker would wait.
    const auto read = [&](client::Admin& admin) {
      return read_metadata(admin, "--" + side + " " + options.text(side, ""));
    };
    DOHLE_ASSIGN(auto metadata, call_cluster<client::ClusterMetadata>(with_short_timeout(settings), read));
    aliases.push_back(metadata.cluster_id);
    for (const auto& [key, value] : settings) file[aliases.back() + "." + key] = value;
    if (side == "from") source = std::move(metadata);
  }
  if (aliases[0] == aliases[1])
    return complain(
        fmt::format("--from and --to are the same cluster, or two with the same cluster id, {}.", aliases[0]));
  if (!options.has("allow-reverse") && !options.has("verify") && !options.has("acknowledge") &&
      has_reverse_mirror(source, aliases[1])) {
    return complain(
        "These clusters have been mirrored in the other direction, so records would be copied back to where they came "
        "from. Choose other topics, or stop that mirror and delete the originals, and then add --allow-reverse. See "
        "\"Moving back\" in MIRRORING.md.");
  }
  const std::int64_t round_s = mirror_round_seconds(source.topics.size());
  for (const char* work : {"refresh.topics", "refresh.groups", "sync.group.offsets", "emit.checkpoints"})
    file[fmt::format("{}.interval.seconds", work)] = std::to_string(round_s);
  for (const char* work : {"sync.topic.configs", "sync.topic.acls"})
    file[fmt::format("{}.interval.seconds", work)] = std::to_string(5 * round_s);
  file["clusters"] = aliases[0] + "," + aliases[1];
  file[aliases[0] + "->" + aliases[1] + ".enabled"] = "true";
  return file;
}

connect::MirrorTopicSelection selection_of(const ParsedOptions& options) {
  return {.filters = {{"topics", with_literal_names(options.text("topics", ".*"))},
                      {"topics.exclude", with_literal_names(options.text("exclude-topics", ""))}},
          .source_cluster = std::nullopt};
}

// A topic that fails does not stop the others.
runtime::Task<int> promote_selected(client::Admin& admin, connect::MirrorTopicSelection selection, std::int64_t gap) {
  const auto topics = co_await connect::list_mirror_topics(admin, selection);
  if (!topics) co_return exit_with(topics.error().message);
  if (topics->mirrored.empty() && topics->promoted.empty()) {
    co_return exit_with("No mirror topic matches. Only copies made with --keep-offsets are promoted.");
  }
  int status = 0;
  std::vector<std::string> promoted = topics->promoted;
  for (const std::string& topic : promoted) fmt::print("The topic {} was already promoted.\n", topic);
  for (const std::string& topic : topics->mirrored) {
    if (selection.verified && !selection.verified->contains(topic)) {
      status = exit_with(
          fmt::format("The topic {} was not promoted, because the source no longer has it. Delete the copy, or "
                      "promote it without verification by --fail-over.",
                      topic));
      continue;
    }
    if (const auto done = co_await connect::promote_mirror_topic(admin, topic, gap); !done) {
      status = exit_with(done.error().message);
      continue;
    }
    promoted.push_back(topic);
    fmt::print("Promoted the topic {}{}.\n", topic,
               gap > 0 ? fmt::format(", without verification and after a gap of {} offsets", gap) : "");
  }
  if (const auto seen = co_await connect::await_promotion(admin, promoted); !seen)
    status = exit_with(seen.error().message);
  if (status == 0) fmt::print("Producers can write to these topics now.\n");
  co_return status;
}

// Copies with their own offsets only lack some settings.
runtime::Task<int> promote_ordinary_copies(client::Admin& admin, connect::DeferredSettings settings) {
  if (const auto applied = co_await connect::apply_deferred_settings(admin, settings); !applied)
    co_return exit_with(applied.error().message);
  for (const auto& [topic, changes] : settings) {
    for (const auto& [key, value] : changes) fmt::print("Set {}={} on the topic {}.\n", key, *value, topic);
  }
  fmt::print("The copies are complete: it is safe to switch clients.\n");
  co_return 0;
}

Checked<int> fail_over(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"to", "topics"}));
  const std::int64_t gap = options.number("offset-gap", 1'000'000'000);
  if (gap < 0 || gap > connect::kMaxFailOverGap) {
    return complain(fmt::format("--offset-gap is {}, and must be from 0 to {}.", gap, connect::kMaxFailOverGap));
  }
  DOHLE_ASSIGN(const PropertyMap target, cluster_options(options, "to"));
  return with_admin(unchecked(target),
                    [&](client::Admin& admin) { return promote_selected(admin, selection_of(options), gap); });
}

connect::VerifierOptions verifier_options(const ParsedOptions& options, const connect::WorkerOptions& worker,
                                          bool has_links = false) {
  const bool keeps_offsets = has_links || options.has("keep-offsets");
  connect::VerifierOptions verifier{.flow = worker.connectors.front().second,
                                    .requires_equal_offsets = keeps_offsets,
                                    .allows_extra_records = keeps_offsets && options.has("allow-reverse"),
                                    .ignores_expired_records = options.has("ignore-expired"),
                                    .accepted = options.all("accept"),
                                    .tool_options = "--bootstrap-server " + mirror::shell_word(options.text("to", ""))};
  if (options.has("to-config"))
    verifier.tool_options += " --command-config " + mirror::shell_word(options.text("to-config", ""));
  if (options.has("source-alias")) {
    verifier.flow["source.cluster.alias"] = options.text("source-alias", "");
    verifier.flow.erase("replication.policy.class");
    verifier.flow.erase("migration.enabled");
  }
  return verifier;
}

int exit_status(const connect::Verification& result) {
  constexpr int kExitUnknown = 2;
  if (!result.differences.empty() || !result.warnings.empty()) return kExitFailure;
  return result.is_complete() ? 0 : kExitUnknown;
}

PropertyMap target_settings(const PropertyMap& flow) { return settings_under(flow, "target.cluster."); }

template <typename Value>
Checked<Value> compare_clusters(runtime::Task<Result<Value>> (*work)(runtime::Shard&, connect::VerifierOptions),
                                const connect::VerifierOptions& verifier) {
  return call_cluster<Value>(target_settings(verifier.flow),
                             [&](client::Admin& admin) { return work(admin.cluster().shard(), verifier); });
}

Checked<int> plan(const connect::VerifierOptions& verifier) {
  DOHLE_ASSIGN(connect::MigrationPlan planned, compare_clusters(connect::plan_migration, verifier));
  fmt::print("{}", plan_report(planned));
  planned.remaining.is_source_unchanged = true;
  return exit_status(planned.remaining);
}

Checked<int> verify(const connect::VerifierOptions& verifier) {
  DOHLE_ASSIGN(const connect::Verification result, compare_clusters(connect::verify_mirror, verifier));
  fmt::print("{}", verification_report(result));
  return result.deferred.empty() ? exit_status(result) : kExitFailure;
}

Checked<int> promote(const ParsedOptions& options, const connect::WorkerOptions& worker) {
  const PropertyMap& flow = worker.connectors.front().second;
  const PropertyMap target = target_settings(flow);
  connect::MirrorTopicSelection selection = selection_of(options);
  selection.source_cluster = flow.at("source.cluster.alias");
  const auto list = [&](client::Admin& admin) { return connect::list_mirror_topics(admin, selection); };
  DOHLE_ASSIGN(const auto topics, call_cluster<connect::MirrorTopics>(target, list));
  const bool has_links = !topics.mirrored.empty() || !topics.promoted.empty();
  connect::VerifierOptions verifier = verifier_options(options, worker, has_links);
  // A producer that is still running would lose what it writes afterwards.
  verifier.min_quiet_ms = 5'000;
  verifier.checkpoints = connect::VerifierOptions::Checkpoints::kContinue;
  DOHLE_ASSIGN(const connect::Verification result, compare_clusters(connect::verify_mirror, verifier));
  fmt::print("Read {} records that the mirror had not verified.\n{}", result.read_records, verification_report(result));
  if (!result.is_complete()) return exit_status(result);
  selection.verified = result.topics;
  if (verifier.requires_equal_offsets)
    return with_admin(unchecked(target), [&](client::Admin& admin) { return promote_selected(admin, selection, 0); });
  return with_admin(unchecked(target),
                    [&](client::Admin& admin) { return promote_ordinary_copies(admin, result.deferred_settings); });
}

Checked<int> acknowledge(const PropertyMap& flow) {
  const auto work = [&](client::Admin& admin) { return connect::acknowledge_mirror_warnings(admin, flow); };
  DOHLE_ASSIGN(const auto texts, call_cluster<std::vector<std::string>>(target_settings(flow), work));
  for (const std::string& text : texts) fmt::print("Acknowledged: {}\n", text);
  if (texts.empty()) fmt::print("There is no warning to acknowledge.\n");
  return 0;
}

runtime::Task<runtime::Unit> verify_until_stopped(runtime::Shard& shard, runtime::StopSource& stopped,
                                                  connect::VerifierOptions options, MirrorProgress& progress) {
  // A verification costs several rounds of copying, so its pause grows faster: from 1 to 22 seconds.
  const std::int64_t pause_s = 3 * connect::Config({}, options.flow).number("refresh.topics.interval.seconds") - 2;
  const auto verifier = connect::MirrorVerifier::open(shard, std::move(options));
  if (!verifier) {
    log::error("mirror", "The clusters cannot be compared: {}", verifier.error().message);
    co_return runtime::Unit{};
  }
  auto on_stop = stopped.on_stop([&verifier] { (*verifier)->cancel(); });
  for (std::int64_t paused_s = 1; co_await runtime::sleep_for(std::chrono::seconds(1), &stopped); ++paused_s) {
    if (paused_s < pause_s && !progress.awaits_verification()) continue;
    paused_s = 0;
    progress.begin_verification();
    progress.end_verification(co_await (*verifier)->verify(), pause_s);
  }
  on_stop.reset();
  co_await (*verifier)->close();
  co_return runtime::Unit{};
}

int run_migration(const ParsedOptions& options, const PropertyMap& file, connect::WorkerOptions worker) {
  // Other tools log only errors.
  log::set_level("mirror", log::Level::kWarn);
  const std::vector<std::string> ids = connect::Config({}, file).list("clusters");
  const PropertyMap source = options.has("allow-reverse") ? PropertyMap() : settings_under(file, ids[0] + ".");
  worker.before_tasks = [settings = worker.settings, source, target_id = ids[1]](runtime::Shard& shard) {
    return reject_other_mirrors(shard, settings, source, target_id);
  };
  worker.replaced_error = "Another mirror with other options has taken over between these clusters, so this one ends.";
  MirrorProgress progress(options.has("keep-offsets"));
  connect::VerifierOptions verifier = verifier_options(options, worker);
  verifier.checkpoints = connect::VerifierOptions::Checkpoints::kStore;
  worker.beside_tasks = [verifier, &progress](runtime::Shard& shard, runtime::StopSource& stopped) {
    return verify_until_stopped(shard, stopped, verifier, progress);
  };
  worker.on_progress = [&progress](const std::vector<connect::TaskReport>& tasks) {
    if (const std::string line = progress.update(tasks); !line.empty()) fmt::print("{}\n", line);
    std::fflush(stdout);
  };
  return run_mirror_workers({std::move(worker)});
}

}  // namespace

int run_connect_mirror_maker(const Arguments& arguments) {
  const auto flag = std::ranges::find(arguments, "--clusters");
  // As in Java, the file may also follow the aliases.
  const bool is_last = flag == arguments.begin() && arguments.size() > 2;
  if (asks_for_help(arguments) || (flag - arguments.begin() != 1 && !is_last)) {
    return print_usage(kMirrorMakerUsage, arguments);
  }
  configure_log_from_environment();
  std::vector<std::string> targets(flag == arguments.end() ? flag : flag + 1, arguments.end() - (is_last ? 1 : 0));
  std::erase(targets, "--");
  const auto file = read_properties(is_last ? arguments.back() : arguments.front());
  auto workers = file ? mirror_workers(*file, targets) : fail(file.error());
  return workers ? run_mirror_workers(std::move(*workers)) : report_failure(workers.error());
}

int run_mirror(const Arguments& arguments) {
  const OptionParser parser{
      "This tool copies topics under their own names, with their settings, ACLs and consumer groups, to another "
      "cluster. It "
      "runs until it is stopped, continues where it was, and says when it is safe to switch clients.",
      {{"from", Takes::kText, "HOST:PORT or profile", "REQUIRED: The cluster to read. Nothing is written to it."},
       {"to", Takes::kText, "HOST:PORT or profile", "REQUIRED: The cluster to write."},
       {"topics", Takes::kText, "regular expressions", "The topics to copy; all but internal ones by default."},
       {"exclude-topics", Takes::kText, "regular expressions", "Topics not to copy."},
       {"groups", Takes::kText, "regular expressions", "The groups whose offsets are copied; all by default."},
       {"exclude-groups", Takes::kText, "regular expressions", "Groups whose offsets are not copied."},
       {"exclude-configs", Takes::kText, "regular expressions",
        "Topic settings not to copy, such as those that the target rejects."},
       {"exclude-acls", Takes::kNothing, "", "Do not copy ACLs, for example if another tool manages them."},
       {"allow-reverse", Takes::kNothing, "", "Run although the clusters have been mirrored in the other direction."},
       {"allow-duplicates", Takes::kNothing, "",
        "Copy a topic although the target has the same records, or another mirror copies them back."},
       {"keep-offsets", Takes::kNothing, "",
        "Give each record its source offset. The target must be Dohle; copies are read-only until they are promoted."},
       {"plan", Takes::kNothing, "", "Only print what would be copied, and the differences that would remain."},
       {"accept", Takes::kText, "name",
        "A difference that does not prevent the switch, or the first parts of its name. May be repeated.", true},
       {"verify", Takes::kNothing, "", "Only compare the clusters. Exit status: 0 equal, 1 different, 2 unknown."},
       {"source-alias", Takes::kText, "name",
        "With --verify or --acknowledge: the copies are named NAME.topic, as by MirrorMaker."},
       {"ignore-expired", Takes::kNothing, "", "Do not require expired records that a group has not read."},
       {"acknowledge", Takes::kNothing, "", "Only print and delete the stored warnings about lost records."},
       {"promote", Takes::kNothing, "", "Finish the verification, and then make the copies ready for clients."},
       {"fail-over", Takes::kNothing, "", "Promote the copies of a lost source, unverified. Needs --to and --topics."},
       {"offset-gap", Takes::kLong, "number", "The offsets that --fail-over skips. (default: 1000000000)"},
       {"from-config", Takes::kText, "properties file", "Client settings for the source cluster."},
       {"to-config", Takes::kText, "properties file", "Client settings for the target cluster."},
       {"replication-factor", Takes::kText, "number",
        "The replication factor of the copies. (default: the source's, or the target's if higher)"},
       {"tasks", Takes::kText, "number", "How many threads copy; 1 by default."}}};
  return run_dohle_tool(parser, arguments, [](const ParsedOptions& options) -> Checked<int> {
    if (options.count({"plan", "verify", "promote", "fail-over", "acknowledge"}) > 1)
      return complain("Only one of --plan, --verify, --promote, --fail-over and --acknowledge can be given.");
    if (options.has("offset-gap")) DOHLE_TRY(require(options, {"fail-over"}));
    if (options.has("fail-over")) return fail_over(options);
    DOHLE_TRY(require(options, {"from", "to"}));
    if (options.has("source-alias") && !options.has("acknowledge")) DOHLE_TRY(require(options, {"verify"}));
    DOHLE_ASSIGN(const PropertyMap file, file_of_options(options));
    DOHLE_ASSIGN(auto workers, mirror_workers(file, {}));
    if (options.has("acknowledge")) return acknowledge(verifier_options(options, workers.front()).flow);
    if (options.has("plan")) return plan(verifier_options(options, workers.front()));
    if (options.has("verify")) return verify(verifier_options(options, workers.front()));
    if (options.has("promote")) return promote(options, workers.front());
    return run_migration(options, file, std::move(workers.front()));
  });
}

}  // namespace dohle::app
