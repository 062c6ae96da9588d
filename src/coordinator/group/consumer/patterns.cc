// Subscriptions by regular expression: which topics an expression stands for is looked up by the coordinator, written
// down, and looked up again when there are new topics, or from time to time.
#include <functional>
#include <optional>

#include <re2/re2.h>

#include <base/log.h>
#include <coordinator/group/subscription_pattern.h>

#include "group/consumer/consumer_groups.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

// Expressions of one group are not looked up more often than this.
constexpr std::int64_t kShortestRefreshMs = 10'000;

// The words of re2j, which Kafka uses.
std::string_view words_for(re2::RE2::ErrorCode code) {
  switch (code) {
    case re2::RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case re2::RE2::ErrorBadCharClass:
    case re2::RE2::ErrorBadCharRange:
      return "invalid character class range";
    case re2::RE2::ErrorMissingBracket:
      return "missing closing ]";
    case re2::RE2::ErrorMissingParen:
      return "missing closing )";
    case re2::RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case re2::RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case re2::RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case re2::RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    case re2::RE2::ErrorBadPerlOp:
      return "invalid or unsupported Perl syntax";
    case re2::RE2::ErrorBadNamedCapture:
      return "invalid named capture";
    default:
      return "regexp/syntax: internal error";
  }
}

// re2j takes a named group as (?<name>...) too, which not every release of RE2 does.
std::string as_re2_has_it(std::string_view pattern) {
  constexpr std::string_view kNamed = "(?<";
  std::string out;
  bool in_class = false;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    out += pattern[i];
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      out += pattern[++i];
    } else if (pattern[i] == '[') {
      in_class = true;
    } else if (pattern[i] == ']') {
      in_class = false;
    } else if (!in_class && pattern.substr(i).starts_with(kNamed) && pattern.substr(i + kNamed.size(), 1) != "=" &&
               pattern.substr(i + kNamed.size(), 1) != "!") {
      out += "?P<";
      i += kNamed.size() - 1;
    }
  }
  return out;
}

// What `pattern` stands for among the topics there are.
std::set<std::string, std::less<>> matches(const std::string& pattern, const MetadataView& metadata) {
  std::set<std::string, std::less<>> topics;
  const re2::RE2 expression(as_re2_has_it(pattern), re2::RE2::Quiet);
  if (!expression.ok()) return topics;  // written by somebody whose library takes more
  metadata.for_each_topic([&](std::string_view name) {
    if (re2::RE2::FullMatch({name.data(), name.size()}, expression)) topics.emplace(name);
  });
  return topics;
}

}  // namespace

std::optional<std::string_view> subscription_pattern_error(std::string_view pattern) {
  const re2::RE2 expression(as_re2_has_it(pattern), re2::RE2::Quiet);
  return expression.ok() ? std::nullopt : std::optional(words_for(expression.error_code()));
}

GroupResult<ConsumerGroups::PatternChange> ConsumerGroups::update_pattern(Turn& turn, const RequestContext& context,
                                                                          Change& change) {
  const ConsumerGroup& group = *change.group;
  const Subscriptions& present = group.subscriptions();
  const std::string& before = change.before->pattern;
  const std::string& after = change.after->pattern;
  PatternChange result = PatternChange::kNone;
  bool is_new = false;
  if (before != after) {
    result = PatternChange::kUnresolved;
    if (!before.empty() && present.members_with(before) == 1) {
      change.records.push_back(pattern_tombstone(group.id(), before));
    }
    if (after.empty() || group.find_pattern(after) != nullptr) {
      result = PatternChange::kResolved;
    } else if (present.members_with(after) == 0) {
      if (const auto error = subscription_pattern_error(after)) {
        return refuse(ErrorCode::kInvalidRegularExpression,
                      fmt::format("SubscribedTopicRegex `{}` is not a valid regular expression: {}.", after, *error));
      }
      is_new = true;
    }
  }
  if (!is_new && present.patterns.empty()) return result;
  const std::int64_t now = turn.wall_ms();
  const ResolvedPattern* last = group.patterns().empty() ? nullptr : &group.patterns().begin()->second;
  if (last != nullptr && last->timestamp_ms <= now && now - last->timestamp_ms <= kShortestRefreshMs) return result;
  const bool due = is_new || last == nullptr || present.patterns.size() != group.patterns().size() ||
                   last->version < metadata_.topics_created_at() ||
                   now - last->timestamp_ms > config_.consumer.regex_refresh_interval_ms;
  if (due) {
    turn.timers().schedule(std::string("consumer-patterns").append(1, '\0').append(group.id()), 0,
                           [this, context, id = group.id()](Turn& later) { resolve_patterns(later, context, id); });
  }
  return result;
}

void ConsumerGroups::resolve_patterns(Turn& turn, const RequestContext& context, const std::string& group_id) {
  const ConsumerGroup* group = groups_.find_as<ConsumerGroup>(group_id);
  if (group == nullptr) return;
  Subscriptions subscriptions = group->subscriptions();
  bool changed = false;
  for (const auto& [pattern, members] : group->subscriptions().patterns) {
    ResolvedPattern resolved{
        .topics = matches(pattern, metadata_), .version = metadata_.version(), .timestamp_ms = turn.wall_ms()};
    if (context.may_describe_topic) std::erase_if(resolved.topics, std::not_fn(context.may_describe_topic));
    const ResolvedPattern* before = group->find_pattern(pattern);
    if (before == nullptr ? !resolved.topics.empty() : before->topics != resolved.topics) {
      changed = true;
      if (before != nullptr) subscriptions.count(*before, -1);
      subscriptions.count(resolved, 1);
    }
    turn.add(pattern_record(group_id, pattern, resolved));
  }
  const std::int64_t hash = metadata_hash(subscriptions, metadata_);
  if (!changed && hash == group->metadata_hash()) return;
  const std::int32_t epoch = epoch_after(group->epoch());
  log::info("coordinator",
            "group {}: epoch {}: the topics that match its regular expressions changed", group_id, epoch);
  turn.add(epoch_record(group_id, epoch, hash));
  ++rebalances_;
}

}  // namespace dohle::coordinator
