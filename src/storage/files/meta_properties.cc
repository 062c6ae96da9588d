#include <storage/meta_properties.h>

#include <base/ascii.h>
#include <base/properties.h>
#include <fmt/format.h>

#include "files/kafka_guard.h"

namespace dohle::storage {

namespace {

Result<std::int32_t> parse_int(std::string_view key, std::string_view value) {
  if (const auto number = parse_number<std::int32_t>(value)) return *number;
  return fail(Errc::kMalformed, fmt::format("{} is '{}', which is not an integer", key, value));
}

}  // namespace

Result<MetaProperties> parse_meta_properties(std::string_view text) {
  MetaProperties meta;
  std::optional<std::int32_t> version;
  std::optional<std::int32_t> broker_id;
  const auto properties = parse_java_properties(without_kafka_guard(text));
  if (!properties) return fail(Errc::kMalformed, properties.error().message);
  for (const auto& [key, value] : *properties) {
    if (key == "version") {
      DOHLE_ASSIGN(version, parse_int(key, value));
    } else if (key == "cluster.id") {
      meta.cluster_id = value;
    } else if (key == "node.id") {
      DOHLE_ASSIGN(meta.node_id, parse_int(key, value));
    } else if (key == "broker.id") {
      DOHLE_ASSIGN(broker_id, parse_int(key, value));
    } else if (key == "directory.id") {
      auto id = Uuid::parse(value);
      if (!id) return fail(Errc::kMalformed, fmt::format("directory.id is '{}', which is not a Kafka UUID", value));
      meta.directory_id = *id;
    }
  }
  meta.version = version.value_or(0);
  if (meta.version != 0 && meta.version != 1) {
    return fail(Errc::kMalformed, fmt::format("version is {}, this release supports 0 and 1", meta.version));
  }
  if (!meta.node_id) meta.node_id = broker_id;
  if (meta.version == 1 && (!meta.node_id || !meta.cluster_id)) {
    return fail(Errc::kMalformed, "version 1 needs cluster.id and node.id");
  }
  return meta;
}

std::string format_meta_properties(const MetaProperties& meta) {
  std::string out = "#\n";
  if (meta.cluster_id) fmt::format_to(std::back_inserter(out), "cluster.id={}\n", *meta.cluster_id);
  if (meta.directory_id) fmt::format_to(std::back_inserter(out), "directory.id={}\n", meta.directory_id->to_string());
  if (meta.node_id) {
    fmt::format_to(std::back_inserter(out), "{}={}\n", meta.version == 0 ? "broker.id" : "node.id", *meta.node_id);
  }
  fmt::format_to(std::back_inserter(out), "version={}\n", meta.version);
  return out;
}

Result<MetaProperties> read_meta_properties(runtime::FileSystem& fs, const std::string& directory) {
  const std::string path = runtime::join_path(directory, kMetaPropertiesFile);
  DOHLE_ASSIGN(const std::string text, runtime::read_file(fs, path, 1U << 20U));
  auto meta = parse_meta_properties(text);
  if (!meta) return fail(Errc::kMalformed, fmt::format("{}: {}", path, meta.error().message));
  return meta;
}

Result<> write_meta_properties(runtime::FileSystem& fs, const std::string& directory, const MetaProperties& meta) {
  return runtime::write_file_atomically(fs, runtime::join_path(directory, kMetaPropertiesFile),
                                        format_meta_properties(meta));
}

}  // namespace dohle::storage
