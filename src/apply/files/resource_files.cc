#include <apply/resource_files.h>

#include <utility>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "files/resource_reader.h"

namespace dohle::apply {
namespace {

constexpr int kMaxDirectoryDepth = 16;
constexpr std::size_t kMaxPasswordBytes = 32'767;

Result<> collect_files(runtime::FileSystem& files, const std::string& directory, int depth,
                       std::vector<std::string>& paths, Messages& warnings) {
  if (depth > kMaxDirectoryDepth) {
    return fail(Errc::kMalformed, fmt::format("{} is nested more than {} levels deep", directory, kMaxDirectoryDepth));
  }
  DOHLE_ASSIGN(const auto entries, files.list(directory));
  for (const runtime::DirectoryEntry& entry : entries) {
    const std::string name = ascii_lower(entry.name);
    const std::string path = runtime::join_path(directory, entry.name);
    // A mounted ConfigMap has a second copy of each file in a hidden directory.
    if (name.starts_with('.')) continue;
    if (entry.is_directory) {
      DOHLE_TRY(collect_files(files, path, depth + 1, paths, warnings));
    } else if (name.starts_with("kustomization.")) {
      warnings.push_back(path + " is not applied; for its patches, use `kubectl kustomize DIR | dohle apply -f -`");
    } else if (name.ends_with(".yaml") || name.ends_with(".yml")) {
      paths.push_back(path);
    } else if (name.ends_with(".json")) {
      warnings.push_back(path + " is not applied; name it with -f if it has resources");
    }
  }
  return {};
}

bool is_file_name(std::string_view name) { return !name.contains('/') && !name.contains('\0') && name != ".."; }

Result<> find_password(const Sources& sources, runtime::FileSystem& files, Password& password) {
  const std::string path = fmt::format("{}/{}/{}", sources.secrets_directory, password.secret, password.key);
  if (const char* value = sources.environment(password.variable())) {
    password.value = value;
  } else if (!sources.secrets_directory.empty() && is_file_name(password.secret) && is_file_name(password.key)) {
    const auto bytes = runtime::read_file(files, path, kMaxPasswordBytes);
    if (!bytes && bytes.error().code != Errc::kNotFound) return fail(bytes.error());
    if (bytes) {
      DOHLE_ASSIGN(password.value, utf8_text(*bytes));
    }
  }
  if (!password.value) return {};
  password.value->erase(password.value->find_last_not_of("\r\n") + 1);
  if (password.value->empty()) return fail(Errc::kInvalidConfig, "the password is empty");
  return {};
}

Result<> read_schema_file(runtime::FileSystem& files, Subject& subject) {
  DOHLE_ASSIGN(const std::string bytes, runtime::read_file(files, subject.file, kMaxResourceFileBytes));
  DOHLE_ASSIGN(subject.schema, schema_text(bytes));
  return {};
}

}  // namespace

Result<std::string> schema_text(std::string_view bytes) {
  const auto text = utf8_text(bytes);
  if (!text) return fail(Errc::kMalformed, "The schema is not valid UTF-8.");
  if (trimmed(*text).empty()) return fail(Errc::kMalformed, "The schema is empty.");
  return std::string(*text);
}

DeclaredState read_resource_files(const Sources& sources, runtime::FileSystem& files, Diagnostics& diagnostics) {
  std::vector<std::string> paths;
  for (const std::string& path : sources.paths) {
    if (!files.list(path)) {
      paths.push_back(path);
    } else if (const Result<> listed = collect_files(files, path, 0, paths, diagnostics.warnings); !listed) {
      diagnostics.errors.push_back(listed.error().message);
    }
  }
  ResourceReader reader(diagnostics, sources.cluster_label, sources.connect_label);
  if (sources.standard_input) reader.read("<stdin>", *sources.standard_input);
  for (const std::string& path : paths) {
    if (const auto bytes = runtime::read_file(files, path, kMaxResourceFileBytes); !bytes) {
      diagnostics.errors.push_back(bytes.error().message);
    } else if (bytes->empty()) {
      diagnostics.errors.push_back(path + " is empty or a pipe; use -f - to read a pipe");
    } else {
      reader.read(path, *bytes);
    }
  }
  DeclaredState state = std::move(reader).finish();
  if (!sources.secrets_directory.empty() && !files.exists(sources.secrets_directory)) {
    diagnostics.errors.push_back(fmt::format("the directory {} does not exist", sources.secrets_directory));
  }
  for (auto& [user, password] : state.passwords) {
    if (const Result<> found = find_password(sources, files, password); !found) {
      const std::string owner = user_owner(user);
      diagnostics.errors.push_back(fmt::format("{}: {}: {}", state.locations[owner], owner, found.error().message));
    }
  }
  for (auto& [name, subject] : state.subjects) {
    if (const Result<> read = subject.file.empty() ? Result<>() : read_schema_file(files, subject); !read) {
      diagnostics.errors.push_back(located(state.locations[subject_owner(name)], read.error().message));
    }
  }
  // An empty checkout or a failed template must neither prune everything nor pass --check.
  if (state.locations.empty() && diagnostics.errors.empty()) {
    diagnostics.errors.emplace_back("the files declare no topic, user, quota, connector, schema or cluster setting");
  }
  return state;
}

}  // namespace dohle::apply
