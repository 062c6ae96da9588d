// dohle doctor: says what log directories are, whether they are sound, and whether a node of ours can go on with them.
#include <algorithm>
#include <cstdio>

#include <fmt/core.h>
#include <runtime/live/system.h>

#include "cli/invocation.h"
#include "cli/profile_store.h"
#include "cli/tool.h"
#include "doctor/diagnosis.h"
#include "tools.h"

namespace dohle::app {

namespace {

constexpr std::string_view kUsage =
    "usage: dohle doctor DIR...\n"
    "       dohle doctor --config server.properties [--override property=value]... [--certificate FILE]...\n"
    "       dohle doctor --bootstrap-server HOST:PORT [--command-config FILE] [--topic NAME] [--group NAME]\n"
    "       dohle doctor --bootstrap-server HOST:PORT [--command-config FILE] [--topic NAME] --tiered-storage\n"
    "       dohle doctor --bootstrap-server HOST:PORT [--command-config FILE] --migration\n"
    "       dohle doctor --queries FILE... [--naming strimzi|confluent|none]\n"
    "       dohle doctor --list-metrics\n\n"
    "Reports the contents and owner of one node's log directories, whether all records are there, and whether\n"
    "`dohle server` can start on them. Exits with 0 if so, otherwise 1. Pass all of log.dirs, and metadata.log.dir.\n"
    "It reads everything, and writes nothing. Stop the node first.\n\n"
    "With --config it reads a Kafka node's file and this process's environment, and lists the security options that\n"
    "work, have no effect or stop the start, the certificates that OpenSSL rejects, and expiry dates. --certificate\n"
    "adds a client's PEM file. It also names the new defaults of this release that apply to the node.\n\n"
    "With --bootstrap-server it reports why a client with those settings cannot connect, or lacks an ACL.\n"
    "It also names the topics that have fewer replicas than the cluster could give them.\n"
    "The current profile, or that of --profile NAME, supplies the address and the settings.\n"
    "With --tiered-storage it reports the sizes, upload lag and problems of the tiered topics instead.\n"
    "With --delete-unknown-segments too, it deletes the remote segments of --topic that are not part of its log.\n\n"
    "With --migration it reports the methods by which a running Kafka cluster can move to Dohle, and what would stop\n"
    "working. It also names the next step, what would block a rollback, and what the feature upgrade would change.\n"
    "It changes nothing. It exits with 1 if it finds an unsupported plug-in or a stored setting that weakens\n"
    "durability, or cannot judge a method.\n\n"
    "With --queries it reads Prometheus' rule files and Grafana's dashboards, and names the queries that would find\n"
    "nothing with that metrics.naming; then it exits with 1. A .json, .yaml, .yml or .rules file implies the option.\n";

}  // namespace

int run_doctor(const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_help_text(kUsage);
  if (std::ranges::any_of(arguments, [](const std::string& one) { return one.starts_with("--bootstrap-server"); })) {
    return run_connection_doctor(arguments);
  }
  if (std::ranges::any_of(arguments, [](const std::string& one) { return one.starts_with("--config"); })) {
    return run_config_doctor(arguments);
  }
  if (arguments.empty() || arguments.front().starts_with("-")) {
    if (!arguments.empty() || selected_profile({}).value_or(std::nullopt)) return run_connection_doctor(arguments);
    std::fputs(kUsage.data(), stderr);
    return 1;
  }
  const auto files = runtime::make_system_files();
  const auto found = diagnose_stopped_node(*files, {arguments.begin(), arguments.end()});
  if (!found) return exit_with(found.error().message);
  fmt::print("{}", diagnosis_text(*found));
  return found->is_sound() && found->can_be_taken_over() ? 0 : 1;
}

}  // namespace dohle::app
