// The security of a node before its first start, for `dohle doctor --config`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <base/expiry.h>
#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <security/options.h>
#include <tls/certificate_review.h>

namespace dohle::broker {

struct SecurityReview {
  std::vector<security::OptionFinding> options;
  // The result of loading the stores, logins, keytabs and key sets, as the start does. Nothing if an option stops the
  // node before that.
  std::optional<Result<>> loaded;
  tls::CertificateReview certificates;  // of all listeners; a store that cannot be read is a problem
  std::vector<Expiry> expiries;         // of what was loaded
};

// On shard 0. Reads files and contacts the issuers of tokens; opens no listener and writes nothing.
[[nodiscard]] runtime::Task<SecurityReview> review_security(runtime::Shards& shards, config::ServerConfig config,
                                                            std::string jvm_options);

}  // namespace dohle::broker
