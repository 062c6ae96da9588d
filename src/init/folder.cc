#include <init/folder.h>

#include <utility>

#include <base/collections.h>

#include "bundles.h"
#include "certificates.h"
#include "description.h"
#include "folder_files.h"
#include "generated_text.h"
#include "secrets.h"

namespace dohle::init {
namespace {

constexpr std::string_view kSecretsFile = "secrets.properties";

struct FolderState {
  Description description;
  Secrets secrets;
};

Result<FolderState> read_state(const Files& folder) {
  FolderState state;
  DOHLE_ASSIGN(const std::string description, required_file(folder, kDescriptionFile));
  DOHLE_ASSIGN(state.description, in_file(kDescriptionFile, parse_description(description)));
  DOHLE_ASSIGN(const std::string secrets, required_file(folder, kSecretsFile));
  DOHLE_ASSIGN(state.secrets, in_file(kSecretsFile, parse_secrets(secrets)));
  return state;
}

void add_write(Update& update, const Files& folder, const std::string& path, const std::string& content) {
  const std::string* existing = find_or_null(folder, path);
  if (existing == nullptr || *existing != content) update.writes.emplace_back(path, content);
}

Result<> add_generated(Update& update, const Files& folder, const GeneratedFiles& generated) {
  for (const auto& [path, content] : generated.copies) add_write(update, folder, path, content);
  for (const auto& [path, text] : generated.texts) {
    DOHLE_ASSIGN(const std::string content, in_file(path, merge_generated(find_or_null(folder, path), text)));
    add_write(update, folder, path, content);
    if (path != kAdminFile) continue;
    DOHLE_ASSIGN(update.profile, in_file(path, parse_java_properties(content)));
  }
  return {};
}

}  // namespace

std::optional<ScramPassword> stored_password(const Files& folder, std::string_view user) {
  const Result<Secrets> secrets = parse_secrets(find_or(folder, kSecretsFile));
  const UserSecret* secret = secrets ? find_or_null(secrets->users, user) : nullptr;
  if (secret == nullptr) return std::nullopt;
  return ScramPassword{secret->name, secret->mechanism, secret->password};
}

Result<Update> plan_update(const Files& folder, const Request& request, runtime::Random& random, std::int64_t now_ms) {
  const bool is_new = folder.empty();
  DOHLE_ASSIGN(const FolderState before, is_new ? FolderState{} : read_state(folder));
  DOHLE_ASSIGN(const Description description, extend_description(before.description, request, random));
  Secrets secrets = is_new ? make_secrets(random) : before.secrets;
  Update update;
  DOHLE_ASSIGN(update.credential, change_password(secrets, request, random));

  Files next = folder;
  if (is_new) DOHLE_TRY(create_authority(next, description, now_ms));
  DOHLE_ASSIGN(update.unsigned_hosts, update_certificates(next, description, request, now_ms));
  // A file whose meaning is unchanged keeps its comments and layout.
  if (std::string text = format_description(description); text != format_description(before.description))
    next[std::string(kDescriptionFile)] = std::move(text);
  if (std::string text = format_secrets(secrets); text != format_secrets(before.secrets))
    next[std::string(kSecretsFile)] = std::move(text);

  for (const auto& [path, content] : next) add_write(update, folder, path, content);
  for (const auto& [path, content] : folder) {
    if (!next.contains(path)) update.removals.push_back(path);
  }
  DOHLE_ASSIGN(const GeneratedFiles generated, generate_files(description, secrets, next));
  DOHLE_TRY(add_generated(update, folder, generated));
  return update;
}

}  // namespace dohle::init
