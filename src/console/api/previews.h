// The names of previews, by which a request confirms the change that its user has seen. No I/O.
//
// A name is "SEQUENCE.DIGEST". The digest covers the user, the request and what the preview showed, so no preview is
// stored: the confirming request computes its preview again, and must arrive at the same name. Its key is random, so a
// name reveals nothing about a password, and is valid only in the process that has issued it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <apply/plan.h>
#include <base/json.h>

namespace dohle::console {

struct Preview {
  std::vector<apply::Change> changes;
  // Old state that the change depends on, and that `changes` do not show. It is never sent, so it may have secrets.
  std::string basis = {};
  // False for a change such as sending a record, which never conflicts with another one.
  bool has_old_state = true;
  // Whether the same request has no `changes` once a broker has learned of the change.
  bool can_be_read_back = false;

  // "topic:orders: all its records are deleted" for the first change that needs a confirmation; otherwise empty.
  [[nodiscard]] std::string harm() const;
};

struct ChangeRequest {
  std::string resource;  // changes of one resource are made one after another
  std::string text;      // the user and everything that the request says
};

struct AppliedChange {
  int status = 200;
  std::string response;
};

class PreviewNames {
 public:
  // An applied change is remembered until this many others have followed. Then all older previews expire.
  static constexpr std::size_t kMaxApplied = 1'000;

  explicit PreviewNames(std::string key) : key_(std::move(key)) {}

  // Taken before the old state is read.
  [[nodiscard]] std::uint64_t next_sequence() { return ++sequence_; }
  [[nodiscard]] std::string name_of(std::uint64_t sequence, const ChangeRequest& request, const Preview& preview) const;
  // Whether `name` stands for `preview`, and no other change of the resource has been applied since it was issued. The
  // broker that was asked for `preview` may not have learned of that change yet.
  [[nodiscard]] bool is_current(std::string_view name, const ChangeRequest& request, const Preview& preview) const;

  void remember(std::string_view name, const ChangeRequest& request, const Preview& preview, AppliedChange change);
  [[nodiscard]] std::optional<AppliedChange> find_applied(std::string_view name, const ChangeRequest& request) const;

 private:
  struct Entry {
    std::string digest;    // of the name and the request
    std::string resource;  // empty if the change had no old state
    std::uint64_t sequence = 0;
    AppliedChange change;
  };

  [[nodiscard]] std::string digest_of(const Json& parts) const;

  std::string key_;
  std::uint64_t sequence_ = 0;
  std::uint64_t expired_up_to_ = 0;
  std::deque<Entry> applied_;
};

}  // namespace dohle::console
