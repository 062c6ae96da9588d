#include "api/clients.h"

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/secret_addresses.h>

namespace dohle::connect {

kafka::Settings client_settings(const PropertyMap& worker, std::string_view kind, const PropertyMap& connector) {
  kafka::Settings out;
  for (const auto& [key, value] : worker) {
    constexpr std::array<std::string_view, 4> kReaching{"bootstrap.", "security.", "ssl.", "sasl."};
    for (const std::string_view prefix : kReaching) {
      if (key.starts_with(prefix) && !key.starts_with("ssl.client.auth")) out[key] = value;
    }
  }
  const std::string prefix = std::string(kind) + ".";
  for (const auto& [key, value] : settings_under(worker, prefix)) out[key] = value;
  for (const auto& [key, value] : settings_under(connector, prefix + "override.")) out[key] = value;
  if (!out.contains("security.protocol") && setting_text(worker, "listeners").contains("https:")) {
    // These belong to the REST API, and the client would report them as unused.
    std::erase_if(out, [&](const auto& one) { return one.first.starts_with("ssl.") && worker.contains(one.first); });
  }
  return out;
}

namespace {

// What a client says against its settings; nothing where it takes them.
std::string complaint(std::string_view kind, kafka::Settings settings) {
  const auto said = [](const auto& client) { return client ? std::string() : client.error().message; };
  if (kind == "producer") return said(kafka::Producer::open(settings));
  if (kind == "admin") return said(kafka::Admin::open(settings));
  settings.try_emplace("group.id", "connect");
  return said(kafka::Consumer::open(settings));
}

}  // namespace

ConfigErrors check_clients(const PropertyMap& worker, const PropertyMap& connector) {
  ConfigErrors out;
  for (const std::string_view kind : {"producer", "consumer", "admin"}) {
    const std::string prefix = std::string(kind) + ".override.";
    const PropertyMap own = settings_under(connector, prefix);
    const bool has_reference = std::ranges::any_of(own, [](const auto& one) { return one.second.contains("${"); });
    if (own.empty() || has_reference) continue;
    const std::string why = complaint(kind, client_settings(worker, kind, connector));
    if (why.empty()) continue;
    const auto is_cause = [&](const auto& one) {
      PropertyMap others = connector;
      others.erase(prefix + one.first);
      return complaint(kind, client_settings(worker, kind, others)).empty();
    };
    const auto is_invalid_alone = [&](const auto& one) {
      return !complaint(kind, client_settings(worker, kind, {{prefix + one.first, one.second}})).empty();
    };
    auto cause = std::ranges::find_if(own, is_cause);
    if (cause == own.end()) cause = std::ranges::find_if(own, is_invalid_alone);  // several are invalid
    const std::string key = prefix + (cause == own.end() ? own.begin() : cause)->first;
    out.push_back({key, key + ": " + why});
  }
  return out;
}

ConfigErrors check_inherited_logins(const PropertyMap& worker, const PropertyMap& connector) {
  ConfigErrors out;
  for (const std::string_view kind : {"producer", "consumer", "admin"}) {
    const std::string prefix = std::string(kind) + ".override.";
    const kafka::Settings inherited = client_settings(worker, kind);
    const kafka::Settings effective = client_settings(worker, kind, connector);
    const PropertyMap before(inherited.begin(), inherited.end());
    const PropertyMap after(effective.begin(), effective.end());
    const std::string protocol = ascii_upper(setting_text(after, "security.protocol"));
    if (protocol == "PLAINTEXT" || protocol == "SSL") continue;
    for (const auto& [key, value] : before) {
      if (!key.starts_with("sasl.") || shown({}, key, value) == value || connector.contains(prefix + key)) continue;
      const auto address = security::changed_address(key, before, after);
      if (!address) continue;
      out.push_back({prefix + *address, fmt::format("{0}{1} would send the worker's {2} to another address; set {0}{2}",
                                                    prefix, *address, key)});
    }
  }
  return out;
}

Error error_of(const kafka::Error& error) {
  using enum kafka::ErrorCode;
  if (error.code == kProducerFenced || error.code == kInvalidProducerEpoch) return {Errc::kFencedEpoch, error.message};
  return {error.is_retriable() ? Errc::kTimedOut : Errc::kInternal, error.message};
}

Error error_of_record(const kafka::Error& error) {
  using enum kafka::ErrorCode;
  constexpr std::array kOfTheRecord{kMessageTooLarge, kRecordListTooLarge, kInvalidTopicException, kInvalidRecord,
                                    kTopicAuthorizationFailed};
  const bool is_refused = std::ranges::find(kOfTheRecord, error.code) != kOfTheRecord.end();
  return is_refused ? Error{Errc::kMalformed, error.message} : error_of(error);
}

}  // namespace dohle::connect
