#include <http/password_file.h>

#include <algorithm>
#include <utility>

#include <base/property_lists.h>
#include <base/settings_file.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <runtime/live/io_threads.h>

namespace dohle::http {

Result<PasswordFile> PasswordFile::parse(std::string_view text, Format format) {
  DOHLE_ASSIGN(const PropertyMap lines, parse_settings_file(text));
  PasswordFile file;
  for (const auto& [name, line] : lines) {
    const std::size_t comma = format == Format::kJetty ? std::min(line.find(','), line.size()) : line.size();
    auto hash = PasswordHash::parse(trimmed(std::string_view(line).substr(0, comma)));
    // A line without a separator may be a password.
    if (!hash && line.empty()) return fail(Errc::kInvalidConfig, "a line has no password; write `user: password`");
    if (!hash) return fail(Errc::kInvalidConfig, fmt::format("user {}: {}", name, hash.error().message));
    if (hash->scheme > file.decoy_.scheme) file.decoy_ = *hash;
    file.users_[name] = {std::move(*hash), list_items(std::string_view(line).substr(comma))};
  }
  if (file.users_.empty()) return fail(Errc::kInvalidConfig, "it names no user");
  return file;
}

void PasswordFile::keep_roles(const std::vector<std::string>& roles) {
  std::erase_if(users_, [&roles](const auto& entry) {
    return std::ranges::find_first_of(entry.second.roles, roles) == entry.second.roles.end();
  });
}

runtime::Task<bool> PasswordVerifier::matches(const PasswordFile& file, std::string_view user,
                                              std::string_view password) {
  const auto found = file.users_.find(user);
  const bool exists = found != file.users_.end();
  const PasswordHash& hash = exists ? found->second.hash : file.decoy_;
  if (!hash.is_slow()) co_return hash.matches(password) && exists;
  const auto is_remembered = [&] { return exists && accepted_[hash.value].matches(password); };
  if (is_remembered()) co_return true;
  const auto turn = co_await turn_.lock();
  if (is_remembered()) co_return true;  // by a request that was ahead of this one
  if (is_cancelled_) co_return false;
  if (!thread_) thread_ = runtime::make_live_io_thread("password-hash");
  const bool is_right = co_await runtime::run_on(*thread_, [&] { return hash.matches(password); });
  if (!is_right || !exists) co_return false;
  accepted_[hash.value] = PasswordHash::of_plain(password);
  co_return true;
}

}  // namespace dohle::http
