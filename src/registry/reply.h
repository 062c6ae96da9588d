// What a request is answered with, and how it is refused: HTTP's status and Confluent's error codes.
#pragma once

#include <expected>
#include <string>
#include <utility>
#include <vector>

#include <base/json.h>

#include "topic_records.h"

namespace dohle::registry {

struct Refusal {
  int code = 500;       // 409, or of five digits: those of HTTP and two more
  std::string message;  // one sentence
  [[nodiscard]] int status() const { return code < 1000 ? code : code / 100; }
};

template <typename T = void>
using Checked = std::expected<T, Refusal>;

[[nodiscard]] inline std::unexpected<Refusal> refuse(int code, std::string message) {
  return std::unexpected(Refusal{code, std::move(message)});
}

inline constexpr int kIncompatible = 409;
inline constexpr int kForbidden = 40301;
inline constexpr int kSubjectNotFound = 40401;
inline constexpr int kVersionNotFound = 40402;
inline constexpr int kSchemaNotFound = 40403;
inline constexpr int kSubjectSoftDeleted = 40404;
inline constexpr int kSubjectNotSoftDeleted = 40405;
inline constexpr int kVersionSoftDeleted = 40406;
inline constexpr int kVersionNotSoftDeleted = 40407;
inline constexpr int kNoSubjectConfig = 40408;
inline constexpr int kNoSubjectMode = 40409;
inline constexpr int kInvalidSchema = 42201;
inline constexpr int kInvalidVersion = 42202;
inline constexpr int kInvalidLevel = 42203;
inline constexpr int kInvalidMode = 42204;
inline constexpr int kNotPermitted = 42205;
inline constexpr int kReferenced = 42206;
inline constexpr int kIdMismatch = 42207;
inline constexpr int kInvalidSubject = 42208;
inline constexpr int kSchemaTooLarge = 42209;
inline constexpr int kInvalidRuleSet = 42210;
inline constexpr int kContextNotEmpty = 42211;
inline constexpr int kStoreFailed = 50001;
inline constexpr int kTimedOut = 50002;

[[nodiscard]] inline std::unexpected<Refusal> subject_not_found(const std::string& subject) {
  return refuse(kSubjectNotFound, "Subject '" + subject + "' not found.");
}

// What a change does: records for the topic, and the answer once they are in it. Without records nothing has to change.
// An answer that is null has no body.
struct Decision {
  Json answer;
  std::vector<TopicRecord> records;
};

}  // namespace dohle::registry
