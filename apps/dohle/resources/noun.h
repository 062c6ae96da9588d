// `dohle NOUN VERB`. A noun is a table of verbs, from which its parser, help and completion are made. A verb that reads
// builds JSON, which is also shown as text. One that changes something builds an apply::Edit for the planner.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <apply/plan.h>
#include <apply/platform.h>

#include "dohle/everyday/connection.h"

namespace dohle::app {

using Intent = apply::Edit::Intent;

// A parsed command line, connected to the noun's server.
struct VerbCall {
  const ParsedOptions& options;
  Admin* admin = nullptr;     // null for a noun with a service
  PropertyMap settings = {};  // of `admin`
  RestApi* api = nullptr;     // of the service
  apply::Platform platform = {};

  [[nodiscard]] const std::string& operand() const { return options.operands().front(); }
  // Prints `json` with --json, and otherwise `text`.
  void print(const Json& json, std::string_view text) const;
  // The text has a table for each array of objects, and a line for each other member.
  void print(const Json& json) const;
};

inline constexpr bool kPlanned = true;

struct Verb {
  CommandForm form;
  Task<Checked<>> (*run)(const VerbCall&) = nullptr;
  bool is_planned = false;  // it takes --dry-run and --yes
};

struct Noun {
  std::string about;
  std::vector<Option> options;  // besides --json and those of the connection and the planner
  std::vector<Verb> verbs;
  const ProfileService* service = nullptr;        // null: the brokers
  int (*kafka_tool)(const Arguments&) = nullptr;  // runs a command line that has its flags instead of a verb
};

int run_noun(const Noun& noun, const Arguments& arguments);

[[nodiscard]] Option unset_option();
// KEY=VALUE each. Durations and sizes may have units.
[[nodiscard]] Checked<PropertyMap> parse_assignments(std::span<const std::string> words);
// An edit with one intent for the owner of each name.
[[nodiscard]] apply::DeclaredState edit_of(const Names& names, std::string (*owner_of)(std::string_view),
                                           Intent intent);

// Plans and validates the edit, gets consent if it is harmful, calls `before_execution` if it is set, and makes the
// changes. With --dry-run it stops after the validation. Prints only warnings, errors and the question.
[[nodiscard]] Task<Checked<apply::Plan>> carry_out(const VerbCall& call, apply::DeclaredState declared,
                                                   std::function<Checked<>()> before_execution = {});
// Prints the changes that carry_out() has returned.
void print_plan(const VerbCall& call, const apply::Plan& plan);
// Both of these.
[[nodiscard]] Task<Checked<>> change(const VerbCall& call, apply::DeclaredState declared);

}  // namespace dohle::app
