#include "dohle/mirror_promote.h"

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dohle/server_process.h"

namespace dohle::app {
namespace {

// A topic that fails does not stop the others.
runtime::Task<int> promote_selected(client::Admin& admin, connect::MirrorTopicSelection selection, std::int64_t gap) {
  int status = 0;
  const auto report = [&status](const std::string& message) {
    fmt::print(stderr, "{}\n", message);
    status = kExitFailure;
  };
  const auto topics = co_await connect::list_mirror_topics(admin, selection);
  if (!topics || (topics->mirrored.empty() && topics->promoted.empty())) {
    report(topics ? "No mirror topic matches. Only copies made with --keep-offsets are promoted."
                  : topics.error().message);
    co_return status;
  }
  std::vector<std::string> promoted = topics->promoted;
  for (const std::string& topic : promoted) fmt::print("The topic {} was already promoted.\n", topic);
  for (const std::string& topic : topics->mirrored) {
    if (selection.verified && !selection.verified->contains(topic)) {
      report(
          fmt::format("The topic {} was not promoted, because the source no longer has it. Delete the copy, or "
                      "promote it without verification by --fail-over.",
                      topic));
      continue;
    }
    if (const auto done = co_await connect::promote_mirror_topic(admin, topic, gap); !done) {
      report(done.error().message);
      continue;
    }
    promoted.push_back(topic);
    fmt::print("Promoted the topic {}{}.\n", topic,
               gap > 0 ? fmt::format(", without verification and after a gap of {} offsets", gap) : "");
  }
  if (const auto seen = co_await connect::await_promotion(admin, std::move(promoted)); !seen)
    report(seen.error().message);
  if (status == 0) fmt::print("Producers can write to these topics now.\n");
  co_return status;
}

runtime::Task<int> find_mirror_topics(client::Admin& admin, connect::MirrorTopicSelection selection,
                                      Result<bool>* found) {
  const auto topics = co_await connect::list_mirror_topics(admin, std::move(selection));
  *found = topics ? Result<bool>(!topics->mirrored.empty() || !topics->promoted.empty()) : fail(topics.error());
  co_return 0;
}

runtime::Task<int> apply_and_print(client::Admin& admin, connect::DeferredSettings settings) {
  if (const auto applied = co_await connect::apply_deferred_settings(admin, settings); !applied) {
    fmt::print(stderr, "{}\n", applied.error().message);
    co_return kExitFailure;
  }
  for (const auto& [topic, changes] : settings) {
    for (const auto& [key, value] : changes) fmt::print("Set {}={} on the topic {}.\n", key, *value, topic);
  }
  fmt::print("The copies are complete: it is safe to switch clients.\n");
  co_return 0;
}

}  // namespace

Checked<bool> has_mirror_topics(const PropertyMap& target, const connect::MirrorTopicSelection& selection) {
  Result<bool> found = false;
  DOHLE_TRY(with_admin(target, [&](client::Admin& admin) { return find_mirror_topics(admin, selection, &found); }));
  if (!found) return complain(found.error());
  return *found;
}

Checked<int> promote_ordinary_copies(const PropertyMap& target, const connect::DeferredSettings& settings) {
  return with_admin(target, [&](client::Admin& admin) { return apply_and_print(admin, settings); });
}

Checked<int> promote_topics(const PropertyMap& target, const connect::MirrorTopicSelection& selection,
                            std::int64_t gap) {
  return with_admin(target, [&](client::Admin& admin) { return promote_selected(admin, selection, gap); });
}

}  // namespace dohle::app
