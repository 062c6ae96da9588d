#include "cli/options.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/edit_distance.h>
#include <base/property_lists.h>
#include <base/tokens.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

namespace dohle::app {

namespace {

constexpr std::size_t kOptionColumn = 39;
constexpr std::size_t kHelpColumn = 40;
constexpr std::size_t kCompactOptionColumn = 28;

bool looks_like_option(std::string_view text) { return text.size() > 1 && text[0] == '-'; }

// Words in lines of at most `width`; all but the first are indented by two.
std::vector<std::string> wrap(std::string_view text, std::size_t width) {
  std::vector<std::string> lines{""};
  for (const std::string& word : split(text, ' ')) {
    std::string& line = lines.back();
    const bool fresh = line.find_first_not_of(' ') == std::string::npos;
    if (!fresh && line.size() + 1 + word.size() > width) {
      lines.push_back("  " + word);
    } else {
      line += (fresh ? "" : " ") + word;
    }
  }
  return lines;
}

std::string title(const Option& option) {
  if (option.takes == Takes::kNothing) return fmt::format("--{}", option.name);
  std::string argument = "String";
  if (option.takes == Takes::kInt) argument = "Integer";
  if (option.takes == Takes::kLong) argument = "Long";
  if (!option.argument.empty()) argument += fmt::format(": {}", option.argument);
  if (option.takes == Takes::kOptionalText) return fmt::format("--{} [{}]", option.name, argument);
  return fmt::format("--{} <{}>{}", option.name, argument, option.takes == Takes::kTexts ? "..." : "");
}

void add_row(std::string& out, std::string_view left, std::string_view right) {
  const auto a = wrap(left, kOptionColumn);
  const auto b = wrap(right, kHelpColumn);
  for (std::size_t i = 0; i < std::max(a.size(), b.size()); ++i) {
    out += fmt::format("{:<{}}  {:<{}}\n", i < a.size() ? a[i] : "", kOptionColumn, i < b.size() ? b[i] : "",
                       kHelpColumn - 1);
  }
}

// The advice that follows the message.
std::string what_to_write(const UsageError& error, const std::vector<Option>& options) {
  if (error.unknown_option) {
    const auto similar = similar_name(*error.unknown_option, to_vector(options, &Option::name));
    return similar ? fmt::format("; did you mean --{}?", *similar) : "; --help lists the options";
  }
  std::vector<std::string> titles;
  for (const std::string& name : error.expected_options) {
    if (const Option* option = find_by(options, &Option::name, name)) titles.push_back(title(*option));
  }
  return titles.empty() ? "" : fmt::format("; write {}", join(titles, " or "));
}

void add_compact_row(std::string& out, const std::string& left, std::string_view right, std::size_t width) {
  if (left.size() <= width) {
    out += fmt::format("  {:<{}}  {}\n", left, width, right);
  } else {
    out += fmt::format("  {}\n  {:<{}}  {}\n", left, "", width, right);
  }
}

}  // namespace

std::optional<std::string_view> similar_name(std::string_view wrong, const std::vector<std::string_view>& names) {
  constexpr std::size_t kMaxEdits = 3;
  return closest_name(wrong, names, std::min(kMaxEdits, wrong.size() / 2));
}

bool CommandSyntax::allows(const CommandForm* form, std::string_view option) const {
  const auto lists_it = [option](const CommandForm& one) { return std::ranges::count(one.options, option) > 0; };
  return (form != nullptr && lists_it(*form)) || std::ranges::none_of(forms, lists_it);
}

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string_view> fields = split_fields(text, separator);
  std::erase(fields, std::string_view());
  return {fields.begin(), fields.end()};
}

Names trimmed_items(std::string_view text) {
  return to_vector(split(text, ','), [](const std::string& item) { return std::string(trimmed_setting(item)); });
}

std::string join(const std::vector<std::string>& parts, std::string_view separator) {
  return fmt::to_string(fmt::join(parts, separator));
}

std::optional<std::int64_t> parse_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return dohle::parse_number<std::int64_t>(text);
}

bool is_valid_argument(Takes kind, std::string_view text) {
  if (kind != Takes::kInt && kind != Takes::kLong) return true;
  const auto value = parse_number(text);
  return value && (kind == Takes::kLong || std::in_range<std::int32_t>(*value));
}

std::optional<std::string> ParsedOptions::text(std::string_view name) const {
  const auto found = values_.find(name);
  if (found == values_.end() || found->second.empty()) return std::nullopt;
  return found->second.back();
}

std::string ParsedOptions::text(std::string_view name, std::string_view otherwise) const {
  return text(name).value_or(std::string(otherwise));
}

std::optional<std::int64_t> ParsedOptions::number(std::string_view name) const {
  const auto value = text(name);
  return value ? parse_number(*value) : std::nullopt;
}

std::int64_t ParsedOptions::number(std::string_view name, std::int64_t otherwise) const {
  return number(name).value_or(otherwise);
}

std::size_t ParsedOptions::count(const std::vector<std::string_view>& names) const {
  return static_cast<std::size_t>(std::ranges::count_if(names, [&](auto name) { return has(name); }));
}

OptionParser::OptionParser(std::string about, std::vector<Option> options, const std::vector<Option>& more)
    : about_(std::move(about)), options_(std::move(options)) {
  options_.insert(options_.end(), more.begin(), more.end());
  std::erase_if(options_, [](const Option& option) { return option.name.empty(); });
  options_.push_back({.name = "help", .argument = "", .help = "Print usage information."});
  options_.push_back({.name = "version", .argument = "", .help = "Display Kafka version."});
  std::ranges::sort(options_, {}, &Option::name);
}

// What does not look like an option and belongs to none is passed over, as Kafka's tools do.
std::expected<ParsedOptions, UsageError> OptionParser::parse(const Arguments& arguments) const {
  ParsedOptions out;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string_view token = arguments[i];
    if (token == "--") {
      while (++i < arguments.size()) out.operands_.push_back(arguments[i]);
      break;
    }
    if (!looks_like_option(token)) {
      out.operands_.emplace_back(token);
      continue;
    }
    token.remove_prefix(token.starts_with("--") ? 2 : 1);
    const auto equals = token.find('=');
    const std::string_view name = token.substr(0, equals);
    std::string value(equals == std::string_view::npos ? std::string_view{} : token.substr(equals + 1));
    const Option* option = find_by(options_, &Option::name, name);
    if (option == nullptr)
      return std::unexpected(UsageError{.message = not_an_option(name), .unknown_option = std::string(name)});
    auto& values = out.values_[std::string(name)];
    const bool has_own_value = has_forms() && equals != std::string_view::npos;
    if (option->takes == Takes::kNothing && has_own_value)
      return std::unexpected(UsageError{fmt::format("--{} takes no value", name)});
    if (option->takes == Takes::kNothing) continue;
    const bool more = i + 1 < arguments.size();
    if (value.empty() && !has_own_value) {
      if (option->takes == Takes::kOptionalText && (!more || looks_like_option(arguments[i + 1]))) continue;
      if (!more) return std::unexpected(UsageError{without_argument(name), {std::string(name)}});
      value = arguments[++i];
    }
    if (!is_valid_argument(option->takes, value))
      return std::unexpected(UsageError{not_a_number(*option, value), {std::string(name)}});
    if (!option->repeated && !values.empty()) {
      return std::unexpected(
          UsageError{fmt::format("Found multiple arguments for option {}, but you asked for only one", name)});
    }
    values.push_back(std::move(value));
    while (option->takes == Takes::kTexts && i + 1 < arguments.size() && !looks_like_option(arguments[i + 1])) {
      values.push_back(arguments[++i]);
    }
  }
  if (has_forms()) DOHLE_TRY(match_form(out));
  return out;
}

std::string OptionParser::form_text(const CommandForm& form) const {
  return join(split(fmt::format("dohle {} {} {}", command_, form.verb, form.operands), ' '), " ");
}

std::expected<void, UsageError> OptionParser::match_form(ParsedOptions& parsed) const {
  const auto reject = [](std::string message) { return std::unexpected(UsageError{std::move(message)}); };
  const CommandSyntax own = syntax();
  Names& operands = parsed.operands_;
  if (own.has_verbs() && !operands.empty()) {
    parsed.verb_ = operands.front();
    operands.erase(operands.begin());
  } else if (find_by(forms_, &CommandForm::verb, "list") != nullptr) {
    parsed.verb_ = "list";
  }
  const CommandForm* form = find_by(forms_, &CommandForm::verb, parsed.verb_);
  if (form == nullptr) {
    const auto similar = similar_name(parsed.verb_, to_vector(forms_, &CommandForm::verb));
    if (similar) return reject(fmt::format("there is no action '{}'; did you mean {}?", parsed.verb_, *similar));
    return reject("expected one of " + join(forms_, ", ", &CommandForm::verb));
  }
  const Names expected = split(form->operands, ' ');
  if (operands.size() < expected.size() && !expected[operands.size()].starts_with('['))
    return reject(fmt::format("{} is missing; write {}", expected[operands.size()], form_text(*form)));
  if (operands.size() > expected.size() && !form->operands.contains("..."))
    return reject(fmt::format("unexpected argument '{}'; write {}", operands[expected.size()], form_text(*form)));
  for (const std::string& name : parsed.names()) {
    if (!own.allows(form, name)) return reject(fmt::format("{} does not take --{}", form->verb, name));
  }
  return {};
}

OptionParser& OptionParser::with_forms(std::string_view command, std::vector<CommandForm> forms) {
  command_ = command;
  forms_ = std::move(forms);
  std::erase_if(options_, [](const Option& option) { return option.name == "version"; });
  return *this;
}

void OptionParser::add(Option option) {
  const auto position = std::ranges::upper_bound(options_, option.name, {}, &Option::name);
  options_.insert(position, std::move(option));
}

OptionParser& OptionParser::in_argparse_words(std::string_view program) {
  program_ = program;
  return *this;
}

OptionParser& OptionParser::with_error_prefix(std::string_view prefix) {
  error_prefix_ = prefix;
  return *this;
}

std::string OptionParser::not_an_option(std::string_view name) const {
  if (has_forms()) return fmt::format("there is no option {}{}", name.size() == 1 ? "-" : "--", name);
  if (is_argparse()) return fmt::format("unrecognized arguments: '--{}'", name);
  return fmt::format("{}{} is not a recognized option", error_prefix_, name);
}

std::string OptionParser::without_argument(std::string_view name) const {
  if (is_argparse()) return fmt::format("argument --{}: expected one argument", name);
  return fmt::format("{}Option {} requires an argument", error_prefix_, name);
}

std::string OptionParser::not_a_number(const Option& option, std::string_view value) const {
  if (is_argparse()) {
    return fmt::format("argument --{}: could not convert '{}' to {} (For input string: \"{}\")", option.name, value,
                       option.takes == Takes::kLong ? "Long" : "Integer", value);
  }
  return fmt::format("{}Cannot parse argument '{}' of option {}", error_prefix_, value, option.name);
}

std::string OptionParser::usage_error(const UsageError& error) const {
  const std::string& message = error.message;
  if (has_forms()) {
    const bool shows_form = error.unknown_option && forms_.size() == 1;
    return fmt::format("dohle {}: {}{}\n{}", command_, message, what_to_write(error, options_),
                       shows_form ? fmt::format("Usage: {} [OPTIONS]\n", form_text(forms_.front())) : "");
  }
  if (!is_argparse()) return fmt::format("{}\n{}\n{}{}\n", message, usage(), message, what_to_write(error, options_));
  return fmt::format("usage: {} [-h] [OPTION]...\n{}: error: {}\n", program_, program_, message);
}

std::string OptionParser::usage() const {
  std::string out;
  if (has_forms()) {
    out = forms_.size() == 1 ? fmt::format("\nUsage: {} [OPTIONS]\n", form_text(forms_.front())) : "\nUsage:\n";
    std::size_t width = 0;
    for (const CommandForm& form : forms_) width = std::max(width, form_text(form).size());
    for (const CommandForm& form : forms_) {
      if (!form.verb.empty()) add_compact_row(out, form_text(form), form.help, width);
    }
    out += "\nOptions:\n";
    for (const Option& option : options_)
      add_compact_row(out, fmt::format("--{} {}", option.name, option.argument), option.help, kCompactOptionColumn);
    return out;
  }
  add_row(out, "Option", "Description");
  add_row(out, "------", "-----------");
  for (const Option& option : options_) add_row(out, title(option), option.help);
  return out;
}

}  // namespace dohle::app
