// dohle apply and dohle export: their options and output.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <apply/cluster_reader.h>
#include <apply/reconcile.h>
#include <apply/resource_files.h>
#include <apply/resource_writer.h>
#include <base/log.h>
#include <fmt/format.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "dohle/resources/plans.h"

namespace dohle::app {
namespace {

enum ApplyExit : std::uint8_t { kApplyOk, kApplyRejected, kApplyDiffers, kApplyUnknown, kApplyUnavailable };

OptionParser apply_parser() {
  return {
      "Makes a cluster's topics, users, ACLs, quotas, dynamic defaults, schemas and connectors match YAML files with "
      "Strimzi's resources. Exits with 1 if the files or a change are rejected, and 4 if the cluster is "
      "unavailable.",
      {{"bootstrap-server", Takes::kText, "host:port,...", "REQUIRED: The brokers to connect to."},
       {"command-config", Takes::kText, "file", "Properties file for the admin client."},
       {"registry", Takes::kText, "URL", "The Schema Registry, for schemas."},
       {"connect", Takes::kText, "URL", "The Connect workers, for connectors."},
       {"file", Takes::kTexts, "path", "REQUIRED: Files, directories, or - for standard input. Short form: -f.", true},
       {"dry-run", Takes::kNothing, "", "Show and validate the changes without making them."},
       {"check", Takes::kNothing, "",
        "Show the differences. Exits with 2 if there are any, and 3 if a password cannot be compared."},
       {"prune", Takes::kNothing, "", "Remove what is in --scope and not in the files."},
       {"scope", Takes::kTexts, "pattern",
        "What --prune may remove: topic:NAME, user:NAME, principal:TYPE:NAME, client:ID, ip:ADDRESS, "
        "config:topic:NAME/KEY, cluster, all of those, connector:NAME or subject:NAME. A name may end with *.",
        true},
       {"allow-destructive", Takes::kNothing, "",
        "Allow changes that delete records or move keys, such as a deleted topic, shorter retention or more "
        "partitions."},
       {"secrets", Takes::kText, "directory",
        "Has each password in the file SECRET/KEY, by default USER/password. The variable DOHLE_SECRET_<SECRET>_<KEY> "
        "overrides it."},
       {"keep-passwords", Takes::kNothing, "",
        "Neither compare nor change the passwords of existing users and connectors."},
       principal_option(),
       {"strimzi-cluster", Takes::kText, "name", "Skip resources with another label strimzi.io/cluster."},
       {"strimzi-connect", Takes::kText, "name", "The same for connectors, whose label names a Connect cluster."}}};
}

OptionParser export_parser() {
  return {"Writes a cluster's topics, users, ACLs, quotas and dynamic defaults as the YAML that `dohle apply` reads.",
          {{"bootstrap-server", Takes::kText, "host:port,...", "REQUIRED: The brokers to connect to."},
           {"command-config", Takes::kText, "file", "Properties file for the admin client."},
           {"to", Takes::kText, "directory", "A new or empty directory for the files. Default: standard output."},
           {"scope", Takes::kTexts, "pattern", "Export only these, as for `dohle apply`.", true}}};
}

int reject_apply(const apply::Messages& errors) {
  print_diagnostics("Error", errors);
  print_plain_line(stderr, "Nothing was changed.");
  return kApplyRejected;
}

int report_cluster_error(const client::KafkaError& error) {
  print_diagnostics("Error", {error.message});
  return error.is_retriable() ? kApplyUnavailable : kApplyRejected;
}

void print_kept(const apply::Plan& plan) {
  for (const std::string& text : plan.kept) {
    print_plain_line(stdout, fmt::format("! {} is not in the files; removing it needs --prune and --scope", text));
  }
}

std::size_t certain_changes(const apply::Plan& plan) {
  return plan.changes.size() - static_cast<std::size_t>(std::ranges::count(plan.changes, '?', &apply::Change::sign));
}

int report_differences(const apply::Plan& plan) {
  std::ranges::for_each(plan.changes, print_change);
  print_kept(plan);
  print_diagnostics("Error", plan.errors);
  if (!plan.errors.empty()) return kApplyRejected;
  if (const std::size_t count = certain_changes(plan) + plan.kept.size(); count > 0) {
    fmt::print("{} difference{}.\n", count, count == 1 ? "" : "s");
    return kApplyDiffers;
  }
  std::puts(plan.changes.empty() ? "No differences."
                                 : "Unknown, because passwords cannot be compared. Use a listener with SCRAM and "
                                   "config providers, or --keep-passwords.");
  return plan.changes.empty() ? kApplyOk : kApplyUnknown;
}

Task<int> apply_state(const apply::Platform& platform, const ParsedOptions& options,
                      const apply::DeclaredState& declared, const apply::PlanOptions& plan_options) {
  auto plan = co_await apply::prepare(platform, declared, plan_options);
  if (!plan) co_return report_cluster_error(plan.error());
  print_diagnostics("Warning", plan->warnings);
  if (options.has("check")) co_return report_differences(*plan);

  const auto rejections = co_await apply::validate(platform, declared, *plan);
  if (!rejections) co_return report_cluster_error(rejections.error());
  plan->errors.insert(plan->errors.end(), rejections->begin(), rejections->end());
  for (const apply::Change& change : plan->changes) {
    if (change.harm.empty() || options.has("allow-destructive")) continue;
    plan->errors.push_back(apply::describe_problem(declared, change, change.harm + "; this needs --allow-destructive"));
    if (!options.has("dry-run") && !change.consequence.text.empty())
      print_plain_line(stderr, fmt::format("{}: this {}", change.owner, change.consequence.text));
  }
  const bool is_dry_run = options.has("dry-run");
  if (is_dry_run) std::ranges::for_each(plan->changes, print_change);
  if (!plan->errors.empty()) co_return reject_apply(plan->errors);
  if (!is_dry_run) {
    if (const Answer<> done = co_await apply::execute(platform, declared, plan_options, *plan, print_change); !done) {
      print_plain_line(stderr, "The run is incomplete, and can be repeated.");
      co_return report_cluster_error(done.error());
    }
  }
  print_kept(*plan);
  const std::size_t count = certain_changes(*plan);
  fmt::print("{} {} change{} to cluster {}{}.\n", is_dry_run ? "Would make" : "Made", count, count == 1 ? "" : "s",
             platform.admin->cluster().metadata().cluster_id,
             count < plan->changes.size() ? ", and set the passwords marked with ?" : "");
  co_return kApplyOk;
}

Task<int> apply_to_servers(Admin& admin, const console::ServiceConfig& registry, const console::ServiceConfig& connect,
                           std::function<Task<int>(const apply::Platform&)> work) {
  RestApi registry_api(registry, admin.cluster().shard().files());
  RestApi connect_api(connect, admin.cluster().shard().files());
  apply::Platform platform{.admin = &admin};
  if (!registry.urls.empty()) platform.registry = rest_call(registry_api);
  if (!connect.urls.empty()) platform.connect = rest_call(connect_api);
  co_return co_await work(platform);
}

Checked<apply::Sources> apply_sources(const ParsedOptions& options) {
  apply::Sources sources{.paths = options.all("file"),
                         .secrets_directory = options.text("secrets", ""),
                         .cluster_label = options.text("strimzi-cluster", ""),
                         .connect_label = options.text("strimzi-connect", ""),
                         .environment = [](const std::string& name) { return std::getenv(name.c_str()); }};
  if (std::erase(sources.paths, "-") == 0) return sources;
  std::string& text = sources.standard_input.emplace();
  std::array<char, 4096> chunk{};
  while (const std::size_t size = std::fread(chunk.data(), 1, chunk.size(), stdin)) {
    text.append(chunk.data(), size);
    if (text.size() > apply::kMaxResourceFileBytes) {
      return complain(fmt::format("Standard input is larger than {} bytes.", apply::kMaxResourceFileBytes));
    }
  }
  if (std::ferror(stdin) != 0) return complain("Failed to read standard input.");
  return sources;
}

Checked<int> apply_files(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server", "file"}));
  DOHLE_TRY(at_most_one(options, {"dry-run", "check"}));
  if (options.has("prune") != options.has("scope")) {
    return complain("--prune and --scope must be used together, as in --prune --scope 'topic:shop.*' 'user:shop-*'.");
  }
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  DOHLE_ASSIGN(apply::PlanOptions plan_options, plan_options_for(options, properties));
  plan_options.keeps_passwords = options.has("keep-passwords");
  DOHLE_ASSIGN(plan_options.prune, apply::Scope::parse(options.all("scope")));
  DOHLE_ASSIGN(const auto registry, service_config(kRegistryService, options));
  DOHLE_ASSIGN(const auto connect, service_config(kConnectService, options));
  const auto files = runtime::make_system_files();
  DOHLE_ASSIGN(const apply::Sources sources, apply_sources(options));
  apply::Diagnostics diagnostics;
  const apply::DeclaredState declared = apply::read_resource_files(sources, *files, diagnostics);
  print_diagnostics("Warning", diagnostics.warnings);
  if (!diagnostics.errors.empty()) return reject_apply(diagnostics.errors);
  return with_admin(properties, [&](Admin& admin) {
    // The client would log each changed password as a failed login.
    log::set_level("client", log::Level::kOff);
    return apply_to_servers(admin, registry, connect, [&](const apply::Platform& platform) {
      return apply_state(platform, options, declared, plan_options);
    });
  });
}

Task<int> read_exported_state(Admin& admin, const std::optional<apply::Scope>& scope, apply::State& out) {
  apply::Messages warnings;
  auto state = co_await apply::export_state(admin, scope, warnings);
  if (!state) co_return report_cluster_error(state.error());
  if (*state == apply::State{}) warnings.emplace_back("there is nothing to export");
  print_diagnostics("Warning", warnings);
  out = std::move(*state);
  co_return kApplyOk;
}

Checked<int> export_files(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  std::optional<apply::Scope> scope;
  if (options.has("scope")) {
    DOHLE_ASSIGN(scope, apply::Scope::parse(options.all("scope")));
  }
  const auto files = runtime::make_system_files();
  const auto directory = options.text("to");
  if (directory && files->exists(*directory)) {
    DOHLE_ASSIGN(const auto entries, files->list(*directory));
    const auto is_hidden = [](const auto& entry) { return entry.name.starts_with('.'); };
    if (!std::ranges::all_of(entries, is_hidden)) return complain(*directory + " is not empty.");
  }
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  apply::State state;
  DOHLE_ASSIGN(const int code,
               with_admin(properties, [&](Admin& admin) { return read_exported_state(admin, scope, state); }));
  if (code != kApplyOk) return code;
  if (directory) DOHLE_TRY(files->create_directories(*directory));
  for (const auto& [name, text] : apply::write_resources(state)) {
    if (directory) {
      const std::string path = runtime::join_path(*directory, name);
      DOHLE_TRY(runtime::write_file_atomically(*files, path, text));
      fmt::print("Wrote {}\n", path);
    } else if (std::fputs(text.c_str(), stdout) < 0) {
      return complain("Failed to write to standard output.");
    }
  }
  return code;
}

}  // namespace

int run_apply(const Arguments& arguments) {
  Arguments spelled_out = arguments;
  for (std::string& argument : spelled_out) {
    if (argument == "-f" || argument.starts_with("-f=")) argument.replace(0, 2, "--file");
    // The parser ignores the value of a flag, so --prune=false would prune.
    if (argument.starts_with("--prune=") || argument.starts_with("--allow-destructive=")) {
      return exit_with(argument.substr(0, argument.find('=')) + " takes no value.");
    }
  }
  return run_dohle_tool(apply_parser(), spelled_out, apply_files);
}

int run_export(const Arguments& arguments) { return run_dohle_tool(export_parser(), arguments, export_files); }

}  // namespace dohle::app
