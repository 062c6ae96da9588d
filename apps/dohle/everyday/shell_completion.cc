// dohle completion: prints the script for a shell. That script calls `dohle completion -- WORD...` with the words up to
// the cursor, and gets one candidate on each line.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <completion_scripts.h>
#include <console/terminal_text.h>
#include <fmt/core.h>
#include <mirror/describing/cluster_admin.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "tools/cli/closing.h"
#include "tools/cli/completion.h"
#include "tools/cli/invocation.h"
#include "tools/cli/profile_store.h"
#include "tools/groups/group_queries.h"

namespace dohle::app {
namespace {

constexpr int kExitCompleteFiles = 2;  // the shell completes a file name itself
constexpr std::chrono::seconds kCompletionTimeout{3};

// The word at the cursor, such as --topic=or.
struct PartialWord {
  std::string option;  // "--topic=", or empty
  std::string text;

  int print_matches(const Names& candidates) const {
    for (const std::string& candidate : candidates) {
      if (candidate.starts_with(text) && !candidate.contains('\t') && console::printable(candidate) == candidate)
        fmt::print("{}{}\n", option, candidate);
    }
    return 0;
  }
};

Task<Checked<>> complete_from_brokers(Admin& admin, Completion::Kind kind, const PartialWord& word) {
  end_within(kCompletionTimeout, 1);
  if (kind == Completion::Kind::kGroups) {
    DOHLE_CO_ASSIGN(const auto groups, co_await list_groups(admin, {}, {}));
    word.print_matches(to_vector(groups, &ListRow::group));
    co_return Checked<>{};
  }
  if (kind == Completion::Kind::kUsers) {
    DOHLE_CO_ASSIGN(const auto users, co_await mirror::list_scram_users(admin));
    word.print_matches(to_vector(users, &mirror::ScramUsers::value_type::first));
    co_return Checked<>{};
  }
  if (kind == Completion::Kind::kBrokers) {
    DOHLE_CO_ASSIGN(const auto brokers, co_await admin.brokers());
    word.print_matches(to_vector(brokers, [](std::int32_t id) { return std::to_string(id); }));
    co_return Checked<>{};
  }
  DOHLE_CO_TRY(co_await admin.refresh_metadata());
  Names topics = map_keys(admin.cluster().metadata().topics);
  if (word.text.empty()) std::erase_if(topics, [](const std::string& topic) { return topic.starts_with('_'); });
  word.print_matches(topics);
  co_return Checked<>{};
}

Task<Checked<>> complete_from_api(RestApi& api, std::string target, const PartialWord& word) {
  end_within(kCompletionTimeout, 1);
  DOHLE_CO_ASSIGN(const Json names, co_await api.call("GET", std::move(target)));
  word.print_matches(to_vector(names.items(), &Json::as_string));
  co_return Checked<>{};
}

int complete_from_cluster(const Completion& completion, const PartialWord& word) {
  using enum Completion::Kind;
  OptionParser parser("", connection_options({"bootstrap-server", "registry", "connect"}));
  return run_tool(
      parser.with_forms("completion", {{}}), completion.connection, [&](const ParsedOptions& options) -> Checked<int> {
        if (completion.kind == kSubjects || completion.kind == kConnectors) {
          const bool is_registry = completion.kind == kSubjects;
          return run_with_api(is_registry ? kRegistryService : kConnectService, options, [&](RestApi& api) {
            return complete_from_api(api, is_registry ? "/subjects" : "/connectors", word);
          });
        }
        DOHLE_ASSIGN(const PropertyMap settings, cluster_settings(options));
        return run_admin(settings, [&](Admin& admin) { return complete_from_brokers(admin, completion.kind, word); });
      });
}

int complete_words(Arguments words, std::span<const Command> commands) {
  PartialWord word{.text = words.back()};
  words.pop_back();
  if (const auto equals = word.text.find('='); word.text.starts_with("--") && equals != std::string::npos) {
    words.push_back(word.text.substr(0, equals));
    word = {words.back() + "=", word.text.substr(equals + 1)};
  }
  if (words == Names{"--profile"}) return word.print_matches(list_profiles().value_or(Names()));
  Arguments arguments = take_leading_profile(words);
  if (words.empty() || words == Names{"help"})
    return word.print_matches(to_vector(commands, [](const Command& one) { return std::string(one.name); }));
  const Command* command = find_by(commands, &Command::name, words.front());
  if (command == nullptr) return 1;
  arguments.insert(arguments.end(), words.begin() + 1, words.end());
  const Arguments typed = arguments;
  arguments.push_back(word.text);

  Completion completion;
  const auto on_syntax = [&](const CommandSyntax& syntax) { completion = complete_arguments(syntax, arguments); };
  Invocation own = std::exchange(invocation(), {.command = command->name, .on_syntax = on_syntax, .typed = typed});
  command->run({"--help"});
  invocation() = std::move(own);
  if (completion.kind == Completion::Kind::kFiles) return kExitCompleteFiles;
  if (completion.kind == Completion::Kind::kWords) return word.print_matches(completion.words);
  if (completion.kind == Completion::Kind::kProfiles) return word.print_matches(list_profiles().value_or(Names()));
  return complete_from_cluster(completion, word);
}

}  // namespace

int run_completion(const Arguments& arguments, std::span<const Command> commands) {
  if (arguments.size() > 1 && arguments.front() == "--")
    return complete_words({arguments.begin() + 1, arguments.end()}, commands);
  OptionParser parser("Prints the script that completes commands, options and names in a shell.", {});
  parser.with_forms("completion", {{"bash", "", "In ~/.bashrc: source <(dohle completion bash)"},
                                   {"zsh", "", "In ~/.zshrc, after compinit: source <(dohle completion zsh)"},
                                   {"fish", "", "In config.fish: dohle completion fish | source"}});
  return run_dohle_tool(parser, arguments, [](const ParsedOptions& options) {
    const std::string_view other = options.verb() == "zsh" ? kZshCompletion : kFishCompletion;
    fmt::print("{}", options.verb() == "bash" ? kBashCompletion : other);
    return 0;
  });
}

}  // namespace dohle::app
