#include "certificates.h"

#include <utility>

#include <base/collections.h>
#include <fmt/core.h>
#include <tls/certificate_authority.h>

#include "folder_files.h"

namespace dohle::init {
namespace {

constexpr std::string_view kOwnCaKeyFile = "ca/ca.key";
constexpr std::string_view kExternalCaFile = "ca/external.crt";
constexpr std::int64_t kDayMs = 86'400'000;
constexpr std::int64_t kLeafDays = 365;
constexpr std::int64_t kAuthorityDays = 3650;

// It begins in the past, for machines whose clocks are behind.
tls::Validity validity_from(std::int64_t now_ms, std::int64_t days) {
  return {now_ms - kDayMs, now_ms + days * kDayMs};
}

class StoreUpdater {
 public:
  StoreUpdater(Files& folder, bool renews, std::int64_t now_ms) : folder_(folder), renews_(renews), now_ms_(now_ms) {}

  Result<> issue(const std::string& path, const tls::CertificateSubject& subject) {
    DOHLE_ASSIGN(const std::string ca, required_file(folder_, kOwnCaFile));
    if (is_current(path, subject, ca)) return {};
    DOHLE_ASSIGN(const std::string ca_key, required_file(folder_, kOwnCaKeyFile));
    DOHLE_ASSIGN(const std::string key, tls::make_private_key());
    const tls::Validity validity = validity_from(now_ms_, kLeafDays);
    DOHLE_ASSIGN(const std::string certificate,
                 in_file(kOwnCaKeyFile, tls::issue_certificate(key, subject, ca_key + ca, validity)));
    folder_[path] = key + certificate;
    return in_file(kOwnCaFile, tls::check_server_certificate(folder_[path], subject.hosts, ca, now_ms_));
  }

  // Returns whether the host's request is open.
  Result<bool> request(const std::string& host, const tls::CertificateSubject& subject) {
    const std::string store = server_store_file(host);
    const std::string key_file = fmt::format("keys/{}/request.key", host);
    const std::string request_file = fmt::format("{}{}.csr", kRequestsFolder, host);
    const std::string response_file = fmt::format("{}{}.crt", kRequestsFolder, host);
    DOHLE_ASSIGN(const std::string ca, required_file(folder_, kExternalCaFile));
    if (folder_.contains(key_file) && folder_.contains(response_file)) {
      DOHLE_ASSIGN(const std::string chain, in_file(response_file, tls::certificates_of(folder_[response_file])));
      folder_[store] = folder_[key_file] + chain;
      DOHLE_TRY(in_file(response_file, tls::check_server_certificate(folder_[store], subject.hosts, ca, now_ms_)));
      for (const std::string& path : {key_file, request_file, response_file}) folder_.erase(path);
      return false;
    }
    if (!folder_.contains(key_file)) {
      if (is_current(store, subject, ca)) return false;
      DOHLE_ASSIGN(folder_[key_file], tls::make_private_key());
      folder_.erase(request_file);
    }
    if (!folder_.contains(request_file)) {
      DOHLE_ASSIGN(folder_[request_file], in_file(key_file, tls::make_signing_request(folder_[key_file], subject)));
    }
    return true;
  }

 private:
  [[nodiscard]] bool is_current(const std::string& path, const tls::CertificateSubject& subject,
                                std::string_view ca) const {
    return !renews_ && tls::check_server_certificate(find_or(folder_, path), subject.hosts, ca, now_ms_);
  }

  Files& folder_;
  bool renews_;
  std::int64_t now_ms_;
};

}  // namespace

std::string_view client_ca_file(const Description& description) {
  return description.has_external_ca ? kExternalCaFile : kOwnCaFile;
}

std::string server_store_file(std::string_view host) { return fmt::format("keys/{}/server.pem", host); }
std::string node_store_file(std::string_view host) { return fmt::format("keys/{}/node.pem", host); }

Result<> create_authority(Files& folder, const Description& description, std::int64_t now_ms) {
  std::string& key = folder[std::string(kOwnCaKeyFile)];
  DOHLE_ASSIGN(key, tls::make_private_key());
  DOHLE_ASSIGN(folder[std::string(kOwnCaFile)], tls::make_authority(key, "Dohle cluster " + description.cluster_id,
                                                                    validity_from(now_ms, kAuthorityDays)));
  return {};
}

Result<Texts> update_certificates(Files& folder, const Description& description, const Request& request,
                                  std::int64_t now_ms) {
  constexpr std::size_t kMaxCommonNameBytes = 64;
  if (request.external_ca) {
    DOHLE_ASSIGN(const std::string given, in_file("--external-ca", tls::certificates_of(*request.external_ca)));
    if (!folder.try_emplace(std::string(kExternalCaFile), given).first->second.contains(given))
      return fail(Errc::kInvalidConfig, fmt::format("--external-ca differs from {}.", kExternalCaFile));
  }
  StoreUpdater stores(folder, request.renews, now_ms);
  for (const NodeDescription& node : description.nodes)
    DOHLE_TRY(stores.issue(node_store_file(node.host),
                           {std::string(kNodeCommonName), description.names_of(node.host), true}));
  Texts unsigned_hosts;
  for (const std::string& host : description.machines()) {
    const tls::CertificateSubject subject{host.substr(0, kMaxCommonNameBytes), description.names_of(host)};
    if (!description.has_external_ca) {
      DOHLE_TRY(stores.issue(server_store_file(host), subject));
      continue;
    }
    DOHLE_ASSIGN(const bool is_open, stores.request(host, subject));
    if (is_open) unsigned_hosts.push_back(host);
  }
  return unsigned_hosts;
}

}  // namespace dohle::init
