#include "cli/completion.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/trim.h>

namespace dohle::app {
namespace {

// By the name of an option or operand, or an entity type.
Completion::Kind kind_named(std::string_view name) {
  using enum Completion::Kind;
  const std::map<std::string, Completion::Kind> kinds{{"profile", kProfiles},
                                                      {"topic", kTopics},
                                                      {"topics", kTopics},
                                                      {"input-topics", kTopics},
                                                      {"group", kGroups},
                                                      {"groups", kGroups},
                                                      {"application-id", kGroups},
                                                      {"subject", kSubjects},
                                                      {"connector", kConnectors},
                                                      {"read", kTopics},
                                                      {"write", kTopics},
                                                      {"broker", kBrokers},
                                                      {"user", kUsers}};
  return find_or(kinds, ascii_lower(trimmed(name, "[].")), kFiles);
}

struct TypedArguments {
  Names operands;  // with the verb
  std::map<std::string_view, std::string> values;
  const Option* pending = nullptr;  // its value comes next
};

TypedArguments read_typed(const CommandSyntax& syntax, const Arguments& arguments) {
  TypedArguments typed;
  for (std::size_t i = 0; i + 1 < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    const Option* pending = std::exchange(typed.pending, nullptr);
    const auto equals = word.find('=');
    if (!word.starts_with("--")) {
      (pending != nullptr ? typed.values[pending->name] : typed.operands.emplace_back()) = word;
    } else if (const Option* option = syntax.find(word.substr(2, equals - 2))) {
      if (equals != std::string::npos) {
        typed.values[option->name] = word.substr(equals + 1);
      } else if (option->takes != Takes::kNothing) {
        typed.pending = option;
      }
    }
  }
  return typed;
}

void complete_value(const CommandSyntax& syntax, const TypedArguments& typed, Completion& out) {
  const std::string name(typed.pending->name);
  if (typed.pending->argument.contains('|')) {
    out.words = split(typed.pending->argument, '|');
  } else if ((name == "from" || name == "to") && syntax.find(name + "-config") != nullptr) {
    out.kind = Completion::Kind::kProfiles;
  } else if (typed.pending->takes != Takes::kInt && typed.pending->takes != Takes::kLong) {
    out.kind = kind_named(name == "entity-name" ? find_or(typed.values, "entity-type") : name);
  }
}

}  // namespace

Completion complete_arguments(const CommandSyntax& syntax, const Arguments& arguments) {
  const TypedArguments typed = read_typed(syntax, arguments);
  Completion out;
  for (const std::string name : {"profile", "bootstrap-server", "command-config", "registry", "connect"}) {
    if (const auto* value = find_or_null(typed.values, name))
      out.connection.insert(out.connection.end(), {"--" + name, *value});
  }
  const bool is_option = arguments.back().starts_with('-');
  const std::string verb = syntax.has_verbs() && !typed.operands.empty() ? typed.operands.front() : "";
  const CommandForm* form = find_by(syntax.forms, &CommandForm::verb, verb);
  const Names operands = form == nullptr ? Names() : split(form->operands, ' ');
  const std::size_t position = typed.operands.size() - (verb.empty() ? 0 : 1);
  if (!is_option && typed.pending != nullptr) {
    complete_value(syntax, typed, out);
  } else if (!is_option && syntax.has_verbs() && verb.empty()) {
    out.words = to_vector(syntax.forms, [](const CommandForm& one) { return std::string(one.verb); });
  } else if (!is_option && !operands.empty() && (position < operands.size() || operands.back().ends_with("..."))) {
    out.kind = kind_named(operands[std::min(position, operands.size() - 1)]);
  } else if (!is_option && syntax.forms.empty()) {
    out.kind = Completion::Kind::kFiles;
  } else {
    for (const Option& option : syntax.options) {
      if (syntax.allows(form, option.name)) out.words.push_back("--" + std::string(option.name));
    }
  }
  return out;
}

}  // namespace dohle::app
