// The folder's CA and the machines' key stores.
//
// server.pem is what a machine presents to clients, and an external CA may sign it. node.pem is what nodes present to
// each other. Its subject is a super user, so only the folder's CA signs it, and nodes accept no other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <init/folder.h>

#include "description.h"

namespace dohle::init {

inline constexpr std::string_view kOwnCaFile = "ca/ca.crt";
inline constexpr std::string_view kNodeCommonName = "node";

// The file with the CA that clients trust.
[[nodiscard]] std::string_view client_ca_file(const Description& description);
[[nodiscard]] std::string server_store_file(std::string_view host);
[[nodiscard]] std::string node_store_file(std::string_view host);

// Adds the CA of a new folder.
[[nodiscard]] Result<> create_authority(Files& folder, const Description& description, std::int64_t now_ms);

// Issues or requests each certificate that is missing, no longer valid or to be renewed, and takes in the external CA's
// responses. Returns the hosts whose requests are open. These keep their previous stores, if they have any.
[[nodiscard]] Result<Texts> update_certificates(Files& folder, const Description& description, const Request& request,
                                                std::int64_t now_ms);

}  // namespace dohle::init
