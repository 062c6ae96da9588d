#include "dohle/init_command.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <apply/logins.h>
#include <apply/reconcile.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <init/folder.h>
#include <runtime/live/private_files.h>
#include <runtime/live/system.h>

#include "tools/cli/config_providers.h"
#include "tools/cli/profile_store.h"
#include "tools/cli/tool.h"
#include "tools/storage/storage.h"

namespace dohle::app {
namespace {

constexpr int kExitWithOpenRequests = 2;

OptionParser init_parser() {
  OptionParser parser(
      "Writes a folder with all files of a secured cluster: a CA, a bundle for each machine, and client settings.\n"
      "It also saves the administrator's profile. A later run adds to the folder, and keeps its keys and passwords.",
      {{"node", Takes::kText, "HOST[@RACK]", "A broker. Without --controller, three are also controllers.", true},
       {"controller", Takes::kText, "HOST", "A dedicated controller.", true},
       {"connect", Takes::kText, "HOST", "A Connect worker.", true},
       {"registry", Takes::kText, "HOST", "A Schema Registry.", true},
       {"console", Takes::kText, "HOST", "A web console.", true},
       {"proxy", Takes::kText, "HOST", "A REST proxy.", true},
       {"backup", Takes::kText, "HOST", "A continuous backup."},
       {"log-dir", Takes::kText, "PATH", "A log directory of each node. Default: /srv/dohle/data.", true},
       {"alt-name", Takes::kText, "HOST", "One more name in all certificates, as of a load balancer.", true},
       {"external-ca", Takes::kText, "FILE", "Your CA's root. Exits with 2 while signing requests are open."},
       {"renew", Takes::kNothing, "", "Renew all certificates."},
       {"rotate", Takes::kText, "USER", "Give the user a new password. The old one keeps working."},
       {"retire", Takes::kText, "USER", "Invalidate the old password, once nothing uses it."},
       {"format", Takes::kNothing, "", "For a bundle's install script: format the node whose settings are in FOLDER."},
       {"join", Takes::kNothing, "", "With --format: the cluster has already formed."}});
  return parser.with_forms("init", {{"", "FOLDER", "Create or update the folder."}});
}

// Unlike `dohle storage format`, this takes the first credentials from a file.
Checked<int> format_bundle_node(runtime::FileSystem& files, const std::string& directory, bool joins) {
  DOHLE_ASSIGN(const auto config, load_server_config(runtime::join_path(directory, "server.properties")));
  DOHLE_ASSIGN(const std::string text, load_text(runtime::join_path(directory, init::kFormatFile)));
  DOHLE_ASSIGN(const PropertyMap settings, parse_java_properties(text));
  metadata::FormatOptions options;
  options.cluster_id = setting_text(settings, "cluster.id");
  options.ignore_formatted = true;
  options.no_initial_controllers = joins || !settings.contains("initial.controllers");
  if (!options.no_initial_controllers) {
    options.initial_controllers = setting_text(settings, "initial.controllers");
    options.add_scram = map_values(settings_under(settings, "add.scram."));
  }
  const auto random = runtime::make_system_random();
  const auto clock = runtime::make_system_clock();
  return metadata::StorageTool{files, *random, *clock, std::cout, std::cerr}.format(storage_settings(config), options);
}

// Hidden entries, such as those of version control, are not part of the folder. Nor are large files, such as packages.
Result<> read_init_files(runtime::FileSystem& files, const std::string& root, const std::string& below,
                         init::Files& out) {
  constexpr std::uint64_t kMaxFileBytes = 4U << 20U;
  DOHLE_ASSIGN(const auto entries, files.list(runtime::join_path(root, below)));
  for (const runtime::DirectoryEntry& entry : entries) {
    const std::string path = below + entry.name;
    if (entry.name.starts_with('.')) continue;
    if (entry.is_directory) {
      DOHLE_TRY(read_init_files(files, root, path + "/", out));
    } else if (entry.size <= kMaxFileBytes) {
      DOHLE_ASSIGN(out[path], runtime::read_file(files, runtime::join_path(root, path), kMaxFileBytes));
    }
  }
  return {};
}

struct InitFolder {
  std::string path;
  std::string profile;
  init::Files content = {};
  std::unique_ptr<runtime::FileLock> lock = {};

  [[nodiscard]] std::string path_of(std::string_view name) const { return runtime::join_path(path, name); }
};

Checked<InitFolder> open_init_folder(runtime::FileSystem& files, std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const std::string full = runtime::real_path(path).value_or(path);
  InitFolder folder{.path = path, .profile = full.substr(full.rfind('/') + 1)};
  DOHLE_TRY(with_context(check_profile_name(folder.profile), "The folder's name is also that of a profile"));
  if (files.exists(folder.path_of(init::kDescriptionFile))) {
    DOHLE_ASSIGN(folder.lock, files.lock(folder.path_of(".lock")));
    DOHLE_TRY(read_init_files(files, path, "", folder.content));
  } else if (files.exists(path)) {
    DOHLE_ASSIGN(const auto entries, files.list(path));
    if (!std::ranges::all_of(entries, [](const auto& entry) { return entry.name.starts_with('.'); }))
      return complain(fmt::format("{} is not empty, and has no {}.", path, init::kDescriptionFile));
  }
  return folder;
}

// The profile with the folder's settings, or nothing if it has them already.
Checked<std::optional<PropertyMap>> updated_profile(const InitFolder& folder, PropertyMap settings) {
  DOHLE_ASSIGN(const Names names, list_profiles());
  if (std::ranges::count(names, folder.profile) == 0) return settings;
  DOHLE_ASSIGN(const Profile profile, load_profile(folder.profile));
  const PropertyMap before = parse_java_properties(find_or(folder.content, init::kAdminFile)).value_or(settings);
  const bool has_same_servers = std::ranges::any_of(list_items(profile.servers()), [&](const std::string& server) {
    return has_only_addresses_of(server, setting_text(before, "bootstrap.servers", settings.at("bootstrap.servers")));
  });
  if (folder.content.empty()) {
    return complain(
        fmt::format("{0} has no cluster, but the profile {1} exists. To change that cluster, give the path of its "
                    "folder. For a new cluster, use another name, or run `dohle profile remove {1}`, which deletes "
                    "that profile's password.",
                    folder.path, folder.profile));
  }
  if (!has_same_servers) {
    return complain(
        fmt::format("The profile {0} belongs to another cluster. Give the folder another name, or run "
                    "`dohle profile remove {0}`.",
                    folder.profile));
  }
  settings.insert(profile.settings.begin(), profile.settings.end());
  if (settings == profile.settings) return std::nullopt;
  return settings;
}

Checked<client::Properties> init_admin_settings(const InitFolder& folder) {
  DOHLE_ASSIGN(const std::string text, load_text(folder.path_of(init::kAdminFile)));
  DOHLE_ASSIGN(PropertyMap settings, parse_java_properties(text));
  std::erase_if(settings, [](const auto& entry) {
    return kRegistryService.owns(entry.first) || kConnectService.owns(entry.first);
  });
  return resolve_variables(std::move(settings));
}

Task<Checked<>> read_credentials(Admin& admin, std::string user, std::optional<init::ScramPassword> stored,
                                 init::Request& out) {
  DOHLE_CO_ASSIGN(const auto credentials, co_await mirror::list_scram_users(admin));
  for (const auto& [name, mechanism] : credentials) {
    if (name == user) out.mechanisms.insert(mechanism);
  }
  if (!stored || out.mechanisms.empty()) co_return Checked<>();
  const apply::Credential credential{user, stored->mechanism};
  DOHLE_CO_ASSIGN(const auto check, co_await apply::check_password(admin.cluster(), credential, stored->password));
  out.is_password_stale = check.verdict != apply::PasswordCheck::Verdict::kSame;
  co_return Checked<>();
}

Task<Checked<>> store_password(Admin& admin, init::ScramPassword credential, apply::Caller caller) {
  apply::DeclaredState declared;
  declared.credentials.emplace(credential.user, credential.mechanism);
  declared.passwords[credential.user].value = credential.password;
  declared.locations[apply::user_owner(credential.user)] = "";
  apply::PlanOptions options;
  options.is_rotation = true;
  options.caller = std::move(caller);
  const apply::Platform platform{.admin = &admin};
  DOHLE_CO_ASSIGN(const apply::Plan plan, co_await apply::prepare(platform, declared, options));
  if (!plan.errors.empty()) co_return complain(join(plan.errors, "\n"));
  const std::function<void(const apply::Change&)> ignore = [](const apply::Change& /*change*/) {};
  DOHLE_CO_TRY(co_await apply::execute(platform, declared, options, plan, ignore));
  co_return Checked<>();
}

Checked<> with_init_admin(const InitFolder& folder,
                          const std::function<Task<Checked<>>(Admin&, const client::Properties&)>& work) {
  DOHLE_ASSIGN(const client::Properties settings, init_admin_settings(folder));
  Checked<> outcome;
  const auto keep = [&outcome](const Complaint& complaint) {
    outcome = complain(complaint.message);
    return 1;
  };
  const auto run = [&](Admin& admin) {
    // A password is compared by logging in with it, and the client would log a difference as a failure.
    log::set_level("client", log::Level::kOff);
    return work(admin, settings);
  };
  DOHLE_TRY(run_admin(settings, run, keep));
  return outcome;
}

Checked<init::Request> init_request(const ParsedOptions& options, const InitFolder& folder) {
  init::Request request;
  request.nodes = options.all("node");
  request.controllers = options.all("controller");
  for (const std::string_view name : init::kServiceNames) request.services[std::string(name)] = options.all(name);
  request.alt_names = options.all("alt-name");
  request.log_dirs = options.all("log-dir");
  if (const auto path = options.text("external-ca")) {
    DOHLE_ASSIGN(request.external_ca, load_text(*path));
  }
  request.renews = options.has("renew");
  request.rotate = options.text("rotate");
  request.retire = options.text("retire");
  if (const auto user = request.rotate ? request.rotate : request.retire) {
    DOHLE_TRY(with_init_admin(folder, [&](Admin& admin, const client::Properties& /*settings*/) {
      return read_credentials(admin, *user, init::stored_password(folder.content, *user), request);
    }));
  }
  return request;
}

Result<> write_init_files(runtime::FileSystem& files, const InitFolder& folder, const init::Update& update) {
  for (const auto& [name, content] : update.writes) {
    const std::string path = folder.path_of(name);
    DOHLE_TRY(files.create_directories(path.substr(0, path.rfind('/'))));
    DOHLE_TRY(runtime::write_file_atomically(files, path, content));
  }
  for (const std::string& name : update.removals) DOHLE_TRY(files.remove_file(folder.path_of(name)));
  return {};
}

void print_next_steps(const InitFolder& folder, const init::Request& request, const init::Update& update) {
  std::set<std::string> bundles;
  Names others;
  bool has_new_users = false;
  for (const auto& [name, content] : update.writes) {
    if (name.starts_with(init::kBundlesFolder))
      bundles.insert(folder.path_of(name.substr(0, name.find('/', init::kBundlesFolder.size()))));
    if (name.starts_with("clients/") || name.starts_with("prometheus/")) others.push_back(folder.path_of(name));
    has_new_users = has_new_users || (name == init::kUsersFile && !request.rotate && !request.retire);
  }
  if (update.writes.empty()) fmt::print("{} is unchanged.\n", folder.path);
  if (folder.content.empty()) {
    fmt::print("Created {}. It has the cluster's keys and passwords: keep it private, and keep a copy.\n", folder.path);
  } else if (!others.empty()) {
    fmt::print("Give these changed files to the programs that use them:\n  {}\n", fmt::join(others, "\n  "));
  }
  if (!bundles.empty()) {
    fmt::print(
        "Copy each of these bundles to its machine, and run `sh BUNDLE/install [PACKAGE]` there as root:\n  {}\n",
        fmt::join(bundles, "\n  "));
  }
  if (has_new_users) {
    fmt::print("When the nodes run, create the services' users:\n  dohle apply --profile {} -f {}\n", folder.profile,
               folder.path_of(init::kUsersFile));
  }
  if (request.rotate) {
    fmt::print("{0} has a new password. When nothing uses the old one any more, run:\n  dohle init {1} --retire {0}\n",
               *request.rotate, folder.path);
  }
  if (request.retire && update.credential) fmt::print("Kafka rejects the old password of {}.\n", *request.retire);
  if (update.unsigned_hosts.empty()) return;
  fmt::print(
      "Have your CA sign these requests. Save each certificate, with its intermediates, as HOST.crt beside "
      "its request, and run `dohle init {}`:\n",
      folder.path);
  for (const std::string& host : update.unsigned_hosts)
    fmt::print("  {}{}.csr\n", folder.path_of(init::kRequestsFolder), host);
}

Checked<> save_init_profile(const InitFolder& folder, const PropertyMap& settings) {
  const bool is_new = !load_profile(folder.profile);
  DOHLE_TRY(save_profile(folder.profile, settings));
  if (!is_new) return {};
  DOHLE_TRY(set_current_profile(folder.profile));
  fmt::print("The current profile is {}, which logs in as admin.\n", folder.profile);
  if (const auto variable = profile_variable(); variable && *variable != folder.profile)
    fmt::print(stderr, "Warning: DOHLE_PROFILE={} overrides it in this shell.\n", *variable);
  return {};
}

Checked<int> initialize_folder(const ParsedOptions& options) {
  const auto files = runtime::make_system_files();
  if (options.has("format") || options.has("join")) {
    if (!options.has("format") || options.names().size() > options.count({"format", "join"}))
      return complain("--format takes no other option than --join, and --join needs it.");
    return format_bundle_node(*files, options.operands().front(), options.has("join"));
  }
  DOHLE_TRY(at_most_one(options, {"rotate", "retire"}));
  runtime::make_new_files_private();
  DOHLE_ASSIGN(const InitFolder folder, open_init_folder(*files, options.operands().front()));
  if (folder.content.empty() && !options.has("node"))
    return complain(fmt::format("{} has no cluster. A new one needs --node HOST@RACK for each broker.", folder.path));
  DOHLE_ASSIGN(const init::Request request, init_request(options, folder));
  DOHLE_ASSIGN(const init::Update update, init::plan_update(folder.content, request, *runtime::make_system_random(),
                                                            runtime::make_system_clock()->wall_ms()));
  DOHLE_ASSIGN(const auto profile, updated_profile(folder, update.profile));
  if (update.credential) {
    DOHLE_TRY(with_init_admin(folder, [&](Admin& admin, const client::Properties& settings) {
      return store_password(admin, *update.credential, apply::identify_caller(settings, *files));
    }));
  }
  DOHLE_TRY(write_init_files(*files, folder, update));
  if (profile) DOHLE_TRY(save_init_profile(folder, *profile));
  print_next_steps(folder, request, update);
  return update.unsigned_hosts.empty() ? 0 : kExitWithOpenRequests;
}

}  // namespace

int run_init(const Arguments& arguments) { return run_dohle_tool(init_parser(), arguments, initialize_folder); }

}  // namespace dohle::app
