#include <http/server_security.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/base64.h>
#include <base/log.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <http/url.h>

#include "text.h"

namespace dohle::http {
namespace {

// RFC 7617 leaves the encoding of a login open: browsers send UTF-8, and Python's requests sends Latin-1.
std::string login_text(Bytes bytes) {
  if (looks_like_utf8(as_text(bytes))) return std::string(as_text(bytes));
  return utf8_of(std::u16string(bytes.begin(), bytes.end()));
}

}  // namespace

Result<std::shared_ptr<PasswordFileReloader>> PasswordFileReloader::load(Source source, runtime::FileSystem& files) {
  auto reloader = std::make_shared<PasswordFileReloader>();
  reloader->source_ = std::move(source);
  DOHLE_TRY(reloader->reload(files));
  return reloader;
}

Result<> PasswordFileReloader::reload(runtime::FileSystem& files) {
  DOHLE_ASSIGN(PasswordFile users, load_password_file(source_.path, source_.format, files));
  if (!source_.roles.empty()) users.keep_roles(source_.roles);
  users_ = std::make_shared<const PasswordFile>(std::move(users));
  return {};
}

std::shared_ptr<const PasswordFile> PasswordFileReloader::current(runtime::FileSystem& files,
                                                                  runtime::MonotonicTime now) {
  constexpr std::chrono::seconds kReadInterval{1};
  constexpr std::chrono::seconds kMaxAge{10};
  if (now < next_read_) return users_;
  next_read_ = now + kReadInterval;
  const Result<> loaded = reload(files);
  if (loaded) {
    valid_until_ = now + kMaxAge;
    last_error_.clear();
  } else if (now >= valid_until_) {
    users_ = std::make_shared<const PasswordFile>();
    if (std::exchange(last_error_, loaded.error().message) != loaded.error().message)
      log::warn("http", "Rejecting all logins: {}", last_error_);
  }
  return users_;
}

bool BasicAuthentication::needs_login(const Request& request) const {
  const auto is_open = [&request](std::string_view path) {
    return path.ends_with("/*") ? request.path.starts_with(path.substr(0, path.size() - 1)) : request.path == path;
  };
  return std::ranges::none_of(open_paths, is_open);
}

runtime::Task<BasicAuthentication::Verdict> BasicAuthentication::check(const Request& request, const PasswordFile& file,
                                                                       PasswordVerifier& verifier) const {
  if (!needs_login(request)) co_return Verdict{.is_admitted = true};
  constexpr std::string_view kScheme = "Basic ";
  const std::string* header = request.find_header("Authorization");
  if (header == nullptr || !is_same_name(std::string_view(*header).substr(0, kScheme.size()), kScheme))
    co_return Verdict{};
  const auto decoded = base64_decode(trimmed(std::string_view(*header).substr(kScheme.size())));
  const std::string login = decoded ? login_text(*decoded) : "";
  const auto colon = login.find(':');
  if (colon == std::string::npos) co_return Verdict{.user = ""};  // the text may be a password
  const std::string user = login.substr(0, colon);
  const bool is_admitted = co_await verifier.matches(file, user, std::string_view(login).substr(colon + 1));
  co_return Verdict{is_admitted, user};
}

Header BasicAuthentication::challenge() const {
  return {"WWW-Authenticate", fmt::format(R"(Basic realm="{}", charset="UTF-8")", encode_percent(realm, " "))};
}

Result<PasswordFile> load_password_file(const std::string& path, PasswordFile::Format format,
                                        runtime::FileSystem& files) {
  const auto text = runtime::read_file(files, path);
  auto users = text ? PasswordFile::parse(*text, format) : fail(text.error());
  if (!users)
    return fail(Errc::kInvalidConfig, fmt::format("cannot load the password file {}: {}", path, users.error().message));
  return users;
}

}  // namespace dohle::http
