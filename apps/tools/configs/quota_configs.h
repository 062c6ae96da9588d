// kafka-configs for users, clients and IP addresses: their quotas, and the SCRAM credentials of users.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/tool.h"

namespace dohle::app {

// One of --entity-type users, clients and ips, or a user and a client together.
struct QuotaSubject {
  std::string type;                 // as --entity-type has it
  std::optional<std::string> name;  // empty: the default of all; nothing: every one
};

struct QuotaChange {
  std::vector<QuotaSubject> subjects;
  client::Properties add;
  std::vector<std::string> remove;
};

// What is wrong with the change, before anybody is asked.
[[nodiscard]] Checked<> check_quota_change(const QuotaChange& change);
[[nodiscard]] runtime::Task<Checked<>> alter_quotas(client::Admin& admin, const QuotaChange& change);
[[nodiscard]] runtime::Task<Checked<>> describe_quotas(client::Admin& admin, const std::vector<QuotaSubject>& subjects);

}  // namespace dohle::app
