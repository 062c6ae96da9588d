#include "api/previews.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace dohle::console {
namespace {

ChangeRequest retention_request() { return {"topic:orders", "ada PATCH retention.ms=7"}; }

Preview retention_preview(const std::string& old_value, std::int64_t lost_records) {
  return {{{.owner = "topic:orders",
            .harm = "deletes records",
            .values = {{"retention.ms", old_value, "7"}},
            .consequence = {std::to_string(lost_records), lost_records}}}};
}

std::string issue_name(PreviewNames& names, const Preview& preview) {
  return names.name_of(names.next_sequence(), retention_request(), preview);
}

TEST(PreviewNames, ACountMayMoveButNotFromZero) {
  PreviewNames names("key");
  const std::string some = issue_name(names, retention_preview("-1", 5));
  EXPECT_TRUE(names.is_current(some, retention_request(), retention_preview("-1", 900)));
  const std::string none = issue_name(names, retention_preview("-1", 0));
  EXPECT_FALSE(names.is_current(none, retention_request(), retention_preview("-1", 1)));
}

TEST(PreviewNames, RejectsAnotherRequestStateOrProcess) {
  PreviewNames names("key");
  const Preview preview = retention_preview("-1", 5);
  const std::string name = issue_name(names, preview);
  EXPECT_FALSE(names.is_current(name, {"topic:orders", "bob PATCH retention.ms=7"}, preview));
  EXPECT_FALSE(names.is_current(name, retention_request(), retention_preview("1000", 5)));
  EXPECT_FALSE(names.is_current(name, retention_request(), {preview.changes, "another topic id"}));
  EXPECT_FALSE(PreviewNames("other key").is_current(name, retention_request(), preview));
  EXPECT_FALSE(names.is_current("", retention_request(), preview));
}

TEST(PreviewNames, ASecondEditorConflictsEvenIfItsBrokerLags) {
  PreviewNames names("key");
  const Preview preview = retention_preview("-1", 5);
  const std::string first = issue_name(names, preview);
  const std::string second = issue_name(names, preview);
  names.remember("1.a", retention_request(), {.has_old_state = false}, {});
  EXPECT_TRUE(names.is_current(second, retention_request(), preview));
  names.remember(first, retention_request(), preview, {});
  EXPECT_FALSE(names.is_current(second, retention_request(), preview));
  EXPECT_TRUE(names.is_current(issue_name(names, preview), retention_request(), preview));
}

TEST(PreviewNames, AForgottenChangeCannotBeAppliedAgain) {
  PreviewNames names("key");
  const Preview sending{.has_old_state = false};
  const std::string name = issue_name(names, sending);
  names.remember(name, retention_request(), sending, {201, "sent"});
  EXPECT_EQ(names.find_applied(name, retention_request()).value_or(AppliedChange{}).response, "sent");
  EXPECT_FALSE(names.find_applied(name, {"topic:orders", "another record"}));
  for (std::size_t i = 0; i < PreviewNames::kMaxApplied; ++i)
    names.remember(issue_name(names, sending), retention_request(), sending, {});
  EXPECT_FALSE(names.find_applied(name, retention_request()));
  EXPECT_FALSE(names.is_current(name, retention_request(), sending));
}

}  // namespace
}  // namespace dohle::console
