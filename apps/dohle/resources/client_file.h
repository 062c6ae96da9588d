// The client.properties of a user: the caller's address and TLS trust, and the user's own login.
#pragma once

#include <string>

#include "dohle/resources/noun.h"

namespace dohle::app {

struct ClientFile {
  std::string path;
  apply::Credential credential;
  std::string password;
  PropertyMap settings;  // has none of the caller's secrets, and names no other file
};

// Generates the password. Fails if the file exists, or if the listener would not take the login. Writes nothing.
[[nodiscard]] Task<Checked<ClientFile>> prepare_client_file(const VerbCall& call, std::string user);
// Only its owner can read it.
[[nodiscard]] Checked<> write_client_file(const ClientFile& file);

}  // namespace dohle::app
