// What kafka-metadata-shell shows: the metadata as directories and files, under the names and in the words of Kafka's
// own shell.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <metadata/image.h>

namespace dohle::app {

struct MetadataNode {
  std::map<std::string, MetadataNode> children;  // of a directory
  std::optional<std::string> text;               // of a file
  [[nodiscard]] bool is_directory() const { return !text.has_value(); }
  [[nodiscard]] static MetadataNode file(std::string text) { return {.children = {}, .text = std::move(text)}; }
};

// The root, with `image` and `local` in it.
[[nodiscard]] MetadataNode metadata_tree(const metadata::MetadataImage& image);
// ACLs, quotas, credentials and tokens: what the tree has of them.
[[nodiscard]] std::map<std::string, MetadataNode> security_nodes(const metadata::SecurityImage& security);

// A file's text; a directory's names with what is in them, two blanks further in.
[[nodiscard]] std::string printed(const MetadataNode& node, const std::string& indent = "");

struct FoundNode {
  std::vector<std::string> path;
  const MetadataNode* node;
  [[nodiscard]] std::string name() const { return path.empty() ? "/" : path.back(); }
  [[nodiscard]] std::string absolute_path() const;
};
// `path` from `directory` on, where `*`, `?` and `{a,b}` stand for names.
[[nodiscard]] std::vector<FoundNode> find_nodes(const MetadataNode& root, const std::string& directory,
                                                const std::string& path);

}  // namespace dohle::app
