#include "files/yaml_tree.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/check.h>
#include <base/collections.h>
#include <base/json.h>
#include <base/result.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <yaml.h>

namespace dohle::apply {
namespace {

using YamlStatus = std::expected<void, YamlError>;

std::string c_text(const yaml_char_t* text) { return text == nullptr ? "" : reinterpret_cast<const char*>(text); }

class TreeBuilder {
 public:
  explicit TreeBuilder(const std::function<void(const YamlNode&)>& visit) : visit_(&visit) {}

  YamlStatus add(const yaml_event_t& event) {
    line_ = event.start_mark.line + 1;
    switch (event.type) {
      case YAML_DOCUMENT_START_EVENT:
        anchors_.clear();
        nodes_ = 0;
        return {};
      case YAML_SEQUENCE_START_EVENT:
        return begin_node(kSequence, event.data.sequence_start.anchor, event.data.sequence_start.tag);
      case YAML_MAPPING_START_EVENT:
        return begin_node(kMapping, event.data.mapping_start.anchor, event.data.mapping_start.tag);
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        return end_node();
      case YAML_SCALAR_EVENT:
        return add_scalar(event);
      case YAML_ALIAS_EVENT:
        return add_alias(c_text(event.data.alias.anchor));
      default:
        return {};
    }
  }

 private:
  using enum YamlNode::Kind;

  // The size and height are those with all aliases expanded.
  struct Subtree {
    std::shared_ptr<YamlNode> node;
    std::size_t bytes = 16;
    std::size_t height = 1;
  };
  struct OpenNode {
    Subtree tree;
    std::string anchor;
    std::shared_ptr<const YamlNode> key = nullptr;  // whose value comes next
  };

  [[nodiscard]] std::unexpected<YamlError> error(std::string message) const {
    return std::unexpected(YamlError{line_, std::move(message)});
  }

  [[nodiscard]] YamlStatus check_depth(std::size_t height) const {
    if (open_.size() + height <= kMaxYamlDepth) return {};
    return error(fmt::format("the document is nested more than {} levels deep", kMaxYamlDepth));
  }

  YamlStatus begin_node(YamlNode::Kind kind, const yaml_char_t* anchor, const yaml_char_t* tag) {
    DOHLE_TRY(check_depth(1));
    if (++nodes_ > kMaxYamlNodes) return error(fmt::format("the document has more than {} values", kMaxYamlNodes));
    if (tag != nullptr && (!c_text(tag).starts_with("tag:yaml.org,2002:") || c_text(tag).ends_with(":binary"))) {
      return error("this tag is not supported; put a value that begins with ! in quotes");
    }
    open_.push_back({{std::make_shared<YamlNode>(YamlNode{.kind = kind, .line = line_})}, c_text(anchor)});
    return {};
  }

  YamlStatus add_scalar(const yaml_event_t& event) {
    const auto& scalar = event.data.scalar;
    DOHLE_TRY(begin_node(kScalar, scalar.anchor, scalar.tag));
    open_.back().tree.bytes += scalar.length;
    YamlNode& node = *open_.back().tree.node;
    node.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    node.is_plain = scalar.plain_implicit != 0;
    if (node.is_plain && (node.text.empty() || node.text == "~" || ascii_lower(node.text) == "null")) node.kind = kNull;
    return end_node();
  }

  YamlStatus add_alias(const std::string& name) {
    const Subtree* tree = find_or_null(anchors_, name);
    if (tree == nullptr) return error("this alias has no anchor; put a value that begins with * in quotes");
    DOHLE_TRY(check_depth(tree->height));
    alias_bytes_ += tree->bytes;
    if (alias_bytes_ > kMaxYamlAliasBytes) {
      return error(fmt::format("the aliases expand to more than {} MiB", kMaxYamlAliasBytes >> 20U));
    }
    return attach(*tree);
  }

  YamlStatus end_node() {
    const OpenNode done = std::move(open_.back());
    open_.pop_back();
    auto& members = done.tree.node->members;
    if (const auto merge = members.extract("<<")) {
      const auto& value = merge.mapped().value;
      for (const auto& source : value->kind == kSequence ? value->items : std::vector{value}) {
        if (source->kind != kMapping) return std::unexpected(YamlError{merge.mapped().line, "<< needs a mapping"});
        members.insert(source->members.begin(), source->members.end());
      }
    }
    if (!done.anchor.empty()) anchors_[done.anchor] = done.tree;
    return attach(done.tree);
  }

  YamlStatus attach(const Subtree& child) {
    if (open_.empty()) {
      if (child.node->kind != kNull) (*visit_)(*child.node);
      return {};
    }
    OpenNode& parent = open_.back();
    parent.tree.bytes += child.bytes;
    parent.tree.height = std::max(parent.tree.height, child.height + 1);
    YamlNode& node = *parent.tree.node;
    if (node.kind == kSequence) {
      node.items.push_back(child.node);
    } else if (const auto key = std::exchange(parent.key, nullptr)) {
      node.members[key->text] = {key->line, child.node};
    } else if (child.node->kind != kScalar) {
      return error("a key must be a string; if this is a template, render it first");
    } else if (const auto* first = find_or_null(node.members, child.node->text)) {
      return error(fmt::format("this key is already set in line {}; separate resources with ---", first->line));
    } else {
      parent.key = child.node;
    }
    return {};
  }

  const std::function<void(const YamlNode&)>* visit_;
  std::vector<OpenNode> open_;
  std::map<std::string, Subtree> anchors_;
  std::size_t line_ = 0;
  std::size_t nodes_ = 0;
  std::size_t alias_bytes_ = 0;
};

YamlError syntax_error(const yaml_parser_t& parser, std::string_view text) {
  const char* const problem = parser.problem == nullptr ? "out of memory" : parser.problem;
  if (parser.error == YAML_READER_ERROR) {
    return {static_cast<std::size_t>(std::ranges::count(text.substr(0, parser.problem_offset), '\n')) + 1,
            fmt::format("{}; save the file as UTF-8", problem)};
  }
  const std::string context =
      parser.context == nullptr ? "" : fmt::format(" ({} in line {})", parser.context, parser.context_mark.line + 1);
  return {parser.problem_mark.line + 1, fmt::format("invalid YAML: {}{}", problem, context)};
}

}  // namespace

YamlStatus read_yaml(std::string_view bytes, const std::function<void(const YamlNode&)>& visit) {
  const std::string_view text = skip_byte_order_mark(bytes);
  if (text.empty()) return {};  // libyaml rejects a null pointer
  yaml_parser_t parser;
  DOHLE_CHECK(yaml_parser_initialize(&parser) == 1);
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> parser_owner(&parser, yaml_parser_delete);
  yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  TreeBuilder builder(visit);
  while (true) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) return std::unexpected(syntax_error(parser, text));
    const std::unique_ptr<yaml_event_t, decltype(&yaml_event_delete)> event_owner(&event, yaml_event_delete);
    if (event.type == YAML_STREAM_END_EVENT) return {};
    DOHLE_TRY(builder.add(event));
  }
}

std::string yaml_string(std::string_view text) {
  static constexpr std::array<std::string_view, 9> kKeywords{"null", "true", "false", "yes", "no",
                                                             "on",   "off",  "y",     "n"};
  const std::string lower = ascii_lower(text);
  const bool is_word = !lower.empty() && lower.front() >= 'a' &&
                       lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == std::string::npos;
  if (is_word && std::ranges::count(kKeywords, lower) == 0) return std::string(text);
  std::string out;
  append_quoted(out, text, JsonEscapes::kInvisible);
  return out;
}

}  // namespace dohle::apply
