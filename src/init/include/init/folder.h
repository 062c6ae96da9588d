// The folder of `dohle init`: from its files and a request to the files that must be written. No I/O.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/random.h>

namespace dohle::init {

using Files = std::map<std::string, std::string, std::less<>>;  // content by relative path
using Texts = std::vector<std::string>;

inline constexpr std::string_view kDescriptionFile = "cluster.properties";
inline constexpr std::string_view kUsersFile = "users.yaml";
inline constexpr std::string_view kAdminFile = "clients/admin.properties";
inline constexpr std::string_view kBundlesFolder = "machines/";
inline constexpr std::string_view kRequestsFolder = "requests/";
// In a node's settings directory: cluster.id, and for a voter initial.controllers and the list add.scram.N.
inline constexpr std::string_view kFormatFile = "format.properties";

// The servers beside the nodes.
inline constexpr auto kServiceNames =
    std::to_array<std::string_view>({"connect", "registry", "console", "proxy", "backup"});

// Everything is added to what the folder has.
struct Request {
  Texts nodes;  // HOST or HOST@RACK
  Texts controllers;
  std::map<std::string, Texts, std::less<>> services;  // hosts by one of kServiceNames
  Texts alt_names;
  Texts log_dirs;
  std::optional<std::string> external_ca;  // PEM
  bool renews = false;
  std::optional<std::string> rotate;  // a user
  std::optional<std::string> retire;
  std::set<std::string> mechanisms;  // of that user's SCRAM credentials in the cluster
  bool is_password_stale = false;    // the cluster rejects that user's stored_password()
};

struct ScramPassword {
  std::string user;
  std::string mechanism;
  std::string password;
};

struct Update {
  // No client uses this credential. It must be set in the cluster before the files are written.
  std::optional<ScramPassword> credential;
  // Only files that are new or differ. Written in this order, an interrupted update can be repeated.
  std::vector<std::pair<std::string, std::string>> writes;
  Texts removals;        // afterwards
  Texts unsigned_hosts;  // whose requests wait for the external CA
  PropertyMap profile;   // the administrator's client settings
};

// The password that the folder's files give to the user's clients, if it has one.
[[nodiscard]] std::optional<ScramPassword> stored_password(const Files& folder, std::string_view user);

// Fails with a sentence that names the option or the file. `random` must be fit for secrets.
[[nodiscard]] Result<Update> plan_update(const Files& folder, const Request& request, runtime::Random& random,
                                         std::int64_t now_ms);

}  // namespace dohle::init
