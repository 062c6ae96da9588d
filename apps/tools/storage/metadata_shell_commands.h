// The commands of kafka-metadata-shell: what each prints. No I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/metadata_tree.h"

namespace dohle::app {

class MetadataShell {
 public:
  // Interactively there are more commands: cd, exit, help, history, man, pwd.
  MetadataShell(MetadataNode root, bool is_interactive) : root_(std::move(root)), is_interactive_(is_interactive) {}

  // `screen_width`: names are listed in columns within it; without it one a line.
  [[nodiscard]] std::string run(const std::vector<std::string>& words, std::optional<std::size_t> screen_width);
  // For `history`.
  void remember(std::string line) { history_.push_back(std::move(line)); }
  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  using Words = std::vector<std::string>;
  [[nodiscard]] std::string print_nodes(std::string_view command, const Words& targets);  // cat and tree
  [[nodiscard]] std::string cd(const Words& targets);
  [[nodiscard]] std::string find(const Words& targets);
  [[nodiscard]] std::string history(const Words& arguments) const;
  [[nodiscard]] std::string ls(const Words& targets, std::optional<std::size_t> screen_width);

  MetadataNode root_;
  bool is_interactive_;
  std::string directory_ = "/";
  Words history_;
  bool has_ended_ = false;
};

// As a shell splits a line: blanks separate, quotes and backslashes keep them.
[[nodiscard]] std::vector<std::string> words_of(std::string_view line);
// Names below each other in as many columns as fit.
[[nodiscard]] std::string in_columns(const std::vector<std::string>& names, std::optional<std::size_t> screen_width);

}  // namespace dohle::app
