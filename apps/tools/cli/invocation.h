// How this process was called. The dispatcher sets it before it runs a command.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "cli/options.h"

namespace dohle::app {

struct Invocation {
  std::string_view command;     // "topics"
  bool has_kafka_name = false;  // as kafka-topics.sh, whose flags and output are Kafka's
  // Set for shell completion: a command passes its syntax to it instead of printing its help.
  std::function<void(const CommandSyntax&)> on_syntax;
  Arguments typed;  // for shell completion: the complete words after the command's name
};

[[nodiscard]] Invocation& invocation();

// The options that a help text mentions, for a command without an option table. The names view `help`.
[[nodiscard]] CommandSyntax syntax_in_help(std::string_view help);
// Prints the help of such a command, and returns the exit code.
int print_help_text(std::string_view help);
// The end of a message about an unknown `argument` of such a command: a similar option, or where to find them all.
[[nodiscard]] std::string option_advice(std::string_view argument, std::string_view help);

}  // namespace dohle::app
