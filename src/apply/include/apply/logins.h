// Who the caller is, and whether a user has a password. The Kafka protocol has no request for either.
#pragma once

#include <string>
#include <string_view>

#include <apply/plan.h>
#include <client/cluster.h>

namespace dohle::apply {

// From the client's settings. Blocks while it reads a JAAS file.
[[nodiscard]] Caller identify_caller(const client::Properties& properties, runtime::FileSystem& files);

// The SASL settings of a Java client.
[[nodiscard]] PropertyMap login_settings(const Credential& credential, std::string_view password);

// Logs in as the user, on the listener of `cluster`. Brokers log a different password as a failed login.
[[nodiscard]] runtime::Task<client::Answer<PasswordCheck>> check_password(client::Cluster& cluster,
                                                                          Credential credential, std::string password);

}  // namespace dohle::apply
