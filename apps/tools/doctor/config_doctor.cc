// dohle doctor --config: what Dohle makes of a Kafka node's properties file and environment.
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log.h>
#include <base/log_text.h>
#include <base/properties.h>
#include <base/settings_file.h>
#include <broker/config/properties.h>
#include <broker/config/server_config.h>
#include <broker/security_review.h>
#include <fmt/format.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>
#include <security/rest_security.h>

#include "cli/config_providers.h"
#include "doctor/changed_defaults.h"
#include "doctor/expiry_report.h"
#include "tools.h"

namespace dohle::app {
namespace {

constexpr std::string_view kConfigDoctorUsage =
    "usage: dohle doctor --config server.properties [--override property=value]... [--certificate FILE]...\n";

struct ConfigDoctorArguments {
  std::string path;
  std::vector<std::string> overrides;
  std::vector<std::string> certificates;
};

struct ConfigReport {
  std::vector<std::string> works;
  std::vector<std::string> no_effect;
  std::vector<std::string> warnings;
  std::vector<std::string> changed_defaults;
  std::vector<std::string> stops;
  std::vector<std::string> certificates;
  std::vector<Expiry> expiries;
  std::vector<std::string> not_checked = {
      "dynamic broker settings, which are stored in the cluster (kafka-configs.sh --describe --entity-type brokers)",
      "changes to the JDK's own files, such as java.security and cacerts, which Dohle does not read"};
};

Result<ConfigDoctorArguments> read_config_doctor_arguments(const Arguments& arguments) {
  ConfigDoctorArguments out;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::size_t equals = arguments[i].find('=');
    const std::string name = arguments[i].substr(0, equals);
    if (equals == std::string::npos && ++i == arguments.size())
      return fail(Errc::kInvalidConfig, name + " needs a value");
    std::string value = arguments[i].substr(equals == std::string::npos ? 0 : equals + 1);
    if (name == "--config") {
      out.path = std::move(value);
    } else if (name == "--override" || name == "--certificate") {
      (name == "--override" ? out.overrides : out.certificates).push_back(std::move(value));
    } else {
      return fail(Errc::kInvalidConfig, "unknown option " + name);
    }
  }
  return out;
}

Result<broker::config::ServerConfig> read_node_config(const ConfigDoctorArguments& given, runtime::FileSystem& files,
                                                      std::vector<std::string>& warnings) {
  const auto text = runtime::read_file(files, given.path);
  if (!text) return fail(text.error().code, fmt::format("cannot read {}: {}", given.path, text.error().message));
  DOHLE_ASSIGN(auto properties, parse_java_properties(*text));
  if (auto warning = misread_utf8_warning(*text)) warnings.push_back(std::move(*warning));
  for (const std::string& setting : given.overrides) DOHLE_TRY(broker::config::apply_override(properties, setting));
  DOHLE_ASSIGN(auto resolved, resolve_variables(std::move(properties)));
  return broker::config::ServerConfig::from(std::move(resolved));
}

runtime::Task<int> add_security_review(runtime::Shards& shards, const broker::config::ServerConfig& config,
                                       ConfigReport& report) {
  const broker::SecurityReview review =
      co_await broker::review_security(shards, config, security::process_jvm_options());
  for (const security::OptionFinding& finding : review.options) {
    if (finding.support == security::OptionSupport::kWorks) {
      report.works.push_back(finding.option);
    } else {
      (finding.support == security::OptionSupport::kStops ? report.stops : report.no_effect)
          .push_back(fmt::format("{}: {}", finding.option, finding.reason));
    }
  }
  report.certificates = review.certificates.problems;
  if (!review.loaded) {
    report.not_checked.emplace_back(
        "whether stores, logins and key sets load; remove what stops the start, and repeat");
    co_return 0;
  }
  const bool serves_https = find_or(config.originals(), "metrics.listener").starts_with("https:");
  const auto metrics = security::metrics_security({config.originals(), serves_https, shards.at(0).files()});
  if (!metrics) report.stops.push_back(metrics.error().message);
  report.expiries = current_expiries();
  report.expiries.insert(report.expiries.end(), review.expiries.begin(), review.expiries.end());
  for (const Result<>& checked : {*review.loaded, broker::config::check_served(config)}) {
    if (!checked) report.stops.push_back(checked.error().message);
  }
  co_return 0;
}

ConfigReport review_node_config(const ConfigDoctorArguments& given) {
  ConfigReport report;
  const auto files = runtime::make_system_files();
  if (const auto config = read_node_config(given, *files, report.warnings)) {
    runtime::LiveShards shards;
    shards.run([&] { return add_security_review(shards, *config, report); });
    std::ranges::copy(config->warnings(), std::back_inserter(report.warnings));
    report.changed_defaults = changed_defaults_in_effect(*config);
  } else {
    report.stops.push_back(config.error().message);
    report.not_checked.emplace_back("everything else in the file and the environment; correct the file, and repeat");
  }
  for (const std::string& path : given.certificates) {
    const auto review = tls::review_certificate_file(path, *files);
    const auto problems = review ? review->problems : std::vector{review.error().message};
    report.certificates.insert(report.certificates.end(), problems.begin(), problems.end());
  }
  const auto uses = [&report](std::string_view name) {
    return std::ranges::any_of(report.works, [name](const std::string& option) { return option.contains(name); });
  };
  if (uses("ssl.crl.") || uses("enableCRLDP")) {
    report.not_checked.emplace_back(
        "whether each certificate has a current CRL; unlike Java, Dohle does not use ldap: distribution points");
  }
  if (uses("ldap.java.naming.provider.url")) report.not_checked.emplace_back("logins at the LDAP server");
  report.not_checked.emplace_back("certificates of clients, except those given with --certificate");
  return report;
}

void print_report_section(std::string_view title, const std::vector<std::string>& lines) {
  fmt::print("{}:{}\n", title, lines.empty() ? " none" : "");
  for (const std::string& line : lines) fmt::print("  {}\n", log::single_line(line));
  fmt::print("\n");
}

}  // namespace

int run_config_doctor(const Arguments& arguments) {
  const auto given = read_config_doctor_arguments(arguments);
  if (!given) {
    fmt::print(stderr, "{}\n{}", given.error().message, kConfigDoctorUsage);
    return 1;
  }
  log::configure(log::Level::kError, log::Format::kText);
  const ConfigReport report = review_node_config(*given);
  print_report_section("Security options that work", report.works);
  print_report_section("Options that have no effect", report.no_effect);
  if (!report.warnings.empty()) print_report_section("Warnings of the start, about all settings", report.warnings);
  if (!report.changed_defaults.empty()) {
    print_report_section("New defaults of release 2.0 that apply to this node", report.changed_defaults);
  }
  print_report_section("Problems that stop the start", report.stops);
  print_report_section("Certificates that OpenSSL rejects, although Java may accept them", report.certificates);
  const bool has_expired = print_expiries(report.expiries, runtime::make_system_clock()->wall_ms());
  print_report_section("Not checked", report.not_checked);
  if (!report.stops.empty()) {
    fmt::print("The node will not start with this file and environment.\n");
  } else if (!report.certificates.empty()) {
    fmt::print("Connections that depend on the listed certificates will fail.\n");
  } else if (has_expired) {
    fmt::print("Connections that depend on what has expired will fail.\n");
  } else {
    fmt::print("No obstacle was found in this file and environment.\n");
  }
  return report.stops.empty() && report.certificates.empty() && !has_expired ? 0 : 1;
}

}  // namespace dohle::app
