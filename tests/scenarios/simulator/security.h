// The listeners' security settings, and the users and ACLs of a scenario. Each listener has its own certificate
// authority, and the nodes have a different user on the controllers' listener than on the brokers'.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <broker/config/properties.h>

#include "client_program.h"

namespace dohle::scenarios {

// These add the names and the security settings of the listeners, for the node at `address`.
void add_broker_listeners(const Listeners& listeners, const std::string& address, broker::config::TextMap& out);
void add_controller_listener(const Listener& listener, const std::string& address, broker::config::TextMap& out);
// The nodes and the user `admin` are super users.
void add_authorizer(const Listeners& listeners, broker::config::TextMap& out);
// The values of --add-scram.
[[nodiscard]] std::vector<std::string> scram_users(const Listeners& listeners);
// Null for PLAINTEXT.
[[nodiscard]] std::shared_ptr<const client::SecurityConfig> login(const Listener& listener, const std::string& user,
                                                                  runtime::FileSystem& files);

// Allows everything to everybody, and then denies it to the user `intruder`.
[[nodiscard]] std::unique_ptr<ClientProgram> make_acl_setup(ClientSurroundings surroundings);
// Keeps trying what it is denied. Any success is noted as `intruded`.
[[nodiscard]] std::unique_ptr<ClientProgram> make_intruder(ClientSurroundings surroundings);

}  // namespace dohle::scenarios
