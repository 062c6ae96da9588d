#include "storage/metadata_shell_commands.h"

#include <algorithm>
#include <array>

#include <base/collections.h>
#include <fmt/core.h>

#include "cli/options.h"

namespace dohle::app {

namespace {

struct ShellCommand {
  std::string_view name;
  std::string_view arguments;
  std::string_view description;
  bool is_interactive;  // only there
  std::size_t least = 0;
};
constexpr std::array<ShellCommand, 10> kCommands{{
    {"cat", "targets [targets ...]", "Show the contents of metadata files.", false, 1},
    {"cd", "[target]", "Set the current working directory.", true},
    {"exit", "", "Exit the metadata shell.", true},
    {"find", "[paths [paths ...]]", "Search for nodes in the directory hierarchy.", false},
    {"help", "", "Display this help message.", true},
    {"history", "[numEntriesToShow]", "Print command history.", true},
    {"ls", "[targets [targets ...]]", "List metadata nodes.", false},
    {"man", "cmd", "Show the help text for a specific command.", true, 1},
    {"pwd", "", "Print the current working directory.", true},
    {"tree", "targets [targets ...]", "Show the contents of metadata nodes in a tree structure.", false, 1},
}};

std::string help() {
  std::string out = "Welcome to the Apache Kafka metadata shell.\n\n";
  for (const ShellCommand& each : kCommands) out += fmt::format("    {:<19}{}\n", each.name, each.description);
  return out;
}

std::string manual_of(const std::string& name) {
  const ShellCommand* const command = find_by(kCommands, &ShellCommand::name, name);
  if (command == nullptr) return fmt::format("man: unknown command {}. Type help to get a list of commands.\n", name);
  return fmt::format("{0}: {1}\n\nusage: {0} {2}\n", command->name, command->description, command->arguments);
}

void list_below(const std::string& path, const MetadataNode& node, std::string& out) {
  out += path + "\n";
  for (const auto& [name, child] : node.children) list_below(path + (path == "/" ? "" : "/") + name, child, out);
}

// The working directory where nothing is named.
std::vector<std::string> effective(std::vector<std::string> paths) {
  std::erase(paths, "");
  if (paths.empty()) paths.emplace_back(".");
  return paths;
}

}  // namespace

std::string MetadataShell::run(const Words& words, std::optional<std::size_t> screen_width) {
  Words rest = words;
  while (!rest.empty() && rest.back().empty()) rest.pop_back();
  if (rest.empty()) return "";
  const std::string name = rest.front();
  rest.erase(rest.begin());
  const ShellCommand* const command = find_by(kCommands, &ShellCommand::name, name);
  if (command == nullptr || (command->is_interactive && !is_interactive_)) {
    std::vector<std::string> known;
    for (const ShellCommand& each : kCommands) {
      if (is_interactive_ || !each.is_interactive) known.push_back(fmt::format("'{}'", each.name));
    }
    return fmt::format("invalid choice: '{}' (choose from {})\n", name, join(known, ", "));
  }
  if (rest.size() < command->least) return "too few arguments\n";
  if (name == "cat" || name == "tree") return print_nodes(name, rest);
  if (name == "cd") return cd(rest);
  if (name == "find") return find(rest);
  if (name == "help") return help();
  if (name == "history") return history(rest);
  if (name == "ls") return ls(rest, screen_width);
  if (name == "man") return manual_of(rest.front());
  if (name == "pwd") return directory_ + "\n";
  has_ended_ = true;
  return "";
}

std::string MetadataShell::print_nodes(std::string_view command, const Words& targets) {
  std::string out;
  for (const std::string& target : targets) {
    const auto found = find_nodes(root_, directory_, target);
    if (found.empty()) out += fmt::format("{}: {}: No such file or directory.\n", command, target);
    for (const FoundNode& each : found) {
      const bool is_rejected = command == "cat" && each.node->is_directory();
      out += is_rejected ? fmt::format("cat: {}: Is a directory\n", target) : printed(*each.node);
    }
  }
  return out;
}

std::string MetadataShell::cd(const Words& targets) {
  const std::string target = targets.empty() ? "/" : targets.front();
  std::string out;
  const auto found = find_nodes(root_, directory_, target);
  if (found.empty()) return fmt::format("cd: {}: no such directory.\n", target);
  for (const FoundNode& each : found) {
    if (each.node->is_directory()) {
      directory_ = each.absolute_path();
    } else {
      out += fmt::format("cd: {}: not a directory.\n", target);
    }
  }
  return out;
}

std::string MetadataShell::find(const Words& targets) {
  std::string out;
  for (const std::string& path : effective(targets)) {
    const auto found = find_nodes(root_, directory_, path);
    if (found.empty()) out += fmt::format("find: {}: no such file or directory.\n", path);
    for (const FoundNode& each : found) list_below(path, *each.node, out);
  }
  return out;
}

std::string MetadataShell::history(const Words& arguments) const {
  const auto most = arguments.empty() ? std::int64_t{INT32_MAX} : parse_number(arguments.front()).value_or(0);
  const auto count = std::min(history_.size(), static_cast<std::size_t>(std::max<std::int64_t>(most, 0)));
  std::string out;
  for (std::size_t i = history_.size() - count; i < history_.size(); ++i) {
    out += fmt::format("{:5}  {}\n", i, history_[i]);
  }
  return out;
}

std::string MetadataShell::ls(const Words& targets, std::optional<std::size_t> screen_width) {
  std::string out;
  std::vector<std::string> files;
  std::vector<FoundNode> directories;
  for (const std::string& target : effective(targets)) {
    const auto found = find_nodes(root_, directory_, target);
    if (found.empty()) out += fmt::format("ls: {}: no such file or directory.\n", target);
    for (const FoundNode& each : found) {
      if (each.node->is_directory()) {
        directories.push_back(each);
      } else {
        files.push_back(each.name());
      }
    }
  }
  out += in_columns(files, screen_width);
  const bool needs_titles = !files.empty() || directories.size() > 1;
  bool is_first = files.empty();
  for (const FoundNode& each : directories) {
    if (needs_titles && !each.node->children.empty()) out += fmt::format("{}{}:\n", is_first ? "" : "\n", each.name());
    if (needs_titles) is_first = false;
    out += in_columns(map_keys(each.node->children), screen_width);
  }
  return out;
}

std::vector<std::string> words_of(std::string_view line) {
  std::vector<std::string> out;
  std::optional<std::string> word;
  char quote = 0;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '\\' && i + 1 < line.size()) {
      word = word.value_or("") + line[++i];
    } else if (quote != 0 ? c == quote : c == '\'' || c == '"') {
      quote = quote == 0 ? c : '\0';
      if (!word) word.emplace();
    } else if (quote == 0 && (c == ' ' || c == '\t')) {
      if (word) out.push_back(*std::exchange(word, std::nullopt));
    } else {
      word = word.value_or("") + c;
    }
  }
  if (word) out.push_back(*word);
  return out;
}

std::string in_columns(const std::vector<std::string>& names, std::optional<std::size_t> screen_width) {
  constexpr std::size_t kLeastWidth = 4;
  constexpr std::size_t kGap = 2;
  std::size_t rows = names.size();
  std::vector<std::size_t> widths(1);
  for (std::size_t columns = screen_width.value_or(0) / kLeastWidth; columns > 1; --columns) {
    const std::size_t tried = (names.size() + columns - 1) / columns;
    std::vector<std::size_t> needed(columns);
    for (std::size_t i = 0; i < names.size(); ++i)
      needed[i / tried] = std::max(needed[i / tried], names[i].size() + kGap);
    std::size_t total = 0;
    for (const std::size_t each : needed) total += each;
    if (needed.back() == 0 || total > *screen_width) continue;
    rows = tried;
    widths = needed;
    break;
  }
  std::string out;
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t column = 0; column < widths.size(); ++column) {
      const std::size_t i = row + column * rows;
      if (i >= names.size()) continue;
      out += names[i];
      if (column + 1 < widths.size()) out.append(widths[column] - names[i].size(), ' ');
    }
    out += '\n';
  }
  return out;
}

}  // namespace dohle::app
