// kafka-metadata-quorum: how the controllers' quorum is, and who belongs to it.
#include <base/log.h>
#include <fmt/core.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/unregister_controller_request.h>
#include <runtime/live/system.h>
#include <storage/meta_properties.h>

#include "cli/admin_calls.h"
#include "cli/subcommands.h"
#include "cluster/metadata_quorum_text.h"
#include "tools.h"

namespace dohle::app {

namespace {

SubcommandParser parser() {
  const Argument dry_run{"dry-run", 0, Takes::kNothing, "Show what would be done, without doing it."};
  return {"kafka-metadata-quorum",
          "This tool describes kraft metadata quorum status.",
          {"",
           "",
           {{"command-config", 0, Takes::kText,
             "Properties file for the admin client; for add-controller the server.properties of the new controller."},
            {"bootstrap-server", 0, Takes::kText, "The brokers to connect to."},
            {"bootstrap-controller", 0, Takes::kText, "The controllers to connect to, instead of brokers."}},
           {{{"bootstrap-server", "bootstrap-controller"}, true}}},
          {{"describe",
            "Describe the metadata quorum info",
            {{"status", 0, Takes::kNothing, "Show a summary of the quorum."},
             {"replication", 0, Takes::kNothing, "Show the replication progress of each replica."},
             {"human-readable", 0, Takes::kNothing, "With --replication: show relative times instead of timestamps."}},
            {}},
           {"add-controller", "Add a controller to the KRaft controller cluster", {dry_run}, {}},
           {"remove-controller",
            "Remove a controller from the KRaft controller cluster",
            {{"controller-id", 'i', Takes::kInt, "The controller's id.", false, true},
             {"controller-directory-id", 'd', Takes::kText, "The id of its metadata directory.", false, true},
             dry_run,
             {"unregister", 0, Takes::kNothing, "Also unregister the controller."}},
            {}}}};
}

Task<Checked<>> describe(Admin& admin, bool replication, bool human_readable) {
  std::string cluster_id;
  if (!replication) {
    DOHLE_CO_ASSIGN(const auto cluster, co_await admin.describe_cluster());
    cluster_id = cluster->cluster_id.str();
  }
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.describe_quorum());
  const std::int64_t now_ms = admin.cluster().shard().clock().wall_ms();
  DOHLE_CO_ASSIGN(const auto text, replication ? quorum_replication(answer.body, human_readable, now_ms)
                                               : quorum_status(cluster_id, answer.body));
  fmt::print("{}", text);
  co_return Checked<>{};
}

Checked<int> run_describe(const client::Properties& properties, const ParsedOptions& options) {
  const bool replication = options.has("replication");
  if (replication && options.has("status")) {
    return complain("Only one of --status or --replication should be specified with describe sub-command");
  }
  if (!replication && !options.has("status")) {
    return complain("One of --status or --replication must be specified with describe sub-command");
  }
  const bool human_readable = options.has("human-readable");
  if (human_readable && !replication) {
    return complain("The option --human-readable is only supported along with --replication");
  }
  return run_admin(properties, [=](Admin& admin) { return describe(admin, replication, human_readable); });
}

// ---- add-controller

Task<Checked<>> add(Admin& admin, const NewController& controller, Uuid directory) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  request.voter_id = controller.id;
  request.voter_directory_id = directory;
  for (const auto& listener : controller.listeners) {
    request.listeners.push_back({Text(listener.name), Text(listener.host), listener.port, {}});
  }
  DOHLE_CO_TRY(check_reply(co_await admin.call(std::move(request))));
  co_return Checked<>{};
}

Checked<int> run_add(const client::Properties& properties, const ParsedOptions& options) {
  if (!options.has("command-config")) {
    return complain(
        "You must supply the configuration file of the controller you are adding when using add-controller.");
  }
  DOHLE_ASSIGN(const auto controller, new_controller(properties));
  const auto files = runtime::make_system_files();
  const auto meta = storage::read_meta_properties(*files, controller.metadata_directory);
  if (!meta) return complain("Unable to read meta.properties from " + controller.metadata_directory);
  if (!meta->directory_id) return complain("No directory id found in " + controller.metadata_directory);
  const bool dry_run = options.has("dry-run");
  if (!dry_run) {
    client::Properties settings = properties;
    settings.try_emplace("unused.settings", "ignore");  // most of the file is the node's
    const auto code = run_admin(settings, [&](Admin& admin) { return add(admin, controller, *meta->directory_id); });
    if (!code || *code != 0) return code;
  }
  const std::string listeners = join(controller.listeners, ", ", &NewController::Listener::text);
  fmt::print("{} controller {} with directory id {} and endpoints: {}\n", dry_run ? "DRY RUN of adding" : "Added",
             controller.id, meta->directory_id->to_string(), listeners);
  return 0;
}

// ---- remove-controller

Task<Checked<>> remove(Admin& admin, const ParsedOptions& options, std::int32_t id, Uuid directory) {
  const bool dry_run = options.has("dry-run");
  const std::string instead = fmt::format(
      ". To unregister the controller from the cluster, run `kafka-cluster.sh unregister-controller --id {}`.", id);
  if (!dry_run) {
    protocol::RemoveRaftVoterRequest request{.voter_id = id, .voter_directory_id = directory};
    request.cluster_id.reset();
    const auto done = check_reply(co_await admin.call(std::move(request)));
    const ErrorCode code = done ? ErrorCode::kNone : done.error().code;
    const bool is_no_voter = code == ErrorCode::kUnsupportedVersion || code == ErrorCode::kVoterNotFound;
    if (options.has("unregister") && is_no_voter) {
      co_return complain(fmt::format("Failed to remove KRaft voter {}: {}{}", id, done.error().message, instead));
    }
    DOHLE_CO_TRY(done);
  }
  fmt::print("{}KRaft controller {} with directory id {}\n", dry_run ? "DRY RUN of removing " : "Removed ",
             id, directory.to_string());
  if (!options.has("unregister")) co_return Checked<>{};
  if (!dry_run) {
    protocol::UnregisterControllerRequest request{.controller_id = id};
    if (const auto done = check_reply(co_await admin.call(std::move(request))); !done) {
      co_return complain(fmt::format("Failed to unregister controller {}: {}{}", id, done.error().message, instead));
    }
  }
  fmt::print("{}KRaft controller {}\n", dry_run ? "DRY RUN of unregistering " : "Unregistered ", id);
  co_return Checked<>{};
}

Checked<int> run_remove(const client::Properties& properties, const ParsedOptions& options) {
  const auto id = static_cast<std::int32_t>(options.number("controller-id", -1));
  if (id < 0) return complain(fmt::format("Invalid negative --controller-id: {}", id));
  const auto directory = Uuid::parse(options.text("controller-directory-id", ""));
  if (!directory) return complain("Failed to parse --controller-directory-id: " + directory.error().message);
  return run_admin(properties, [&](Admin& admin) { return remove(admin, options, id, *directory); });
}

Checked<int> run(std::string_view command, const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  if (command == "describe") return run_describe(properties, options);
  return command == "add-controller" ? run_add(properties, options) : run_remove(properties, options);
}

}  // namespace

int run_metadata_quorum(const Arguments& arguments) {
  log::configure(log::Level::kError, log::Format::kText);
  return run_subcommand(parser(), arguments, run);
}

}  // namespace dohle::app
