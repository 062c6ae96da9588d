#include <fmt/format.h>
#include <fmt/ranges.h>

#include "rest/rest_face.h"

namespace dohle::connect {
namespace {

Value level_json(const LoggerLevel& logger) {
  return object({{"level", kLevelNames[static_cast<std::size_t>(logger.level)]},
                 {"last_modified", logger.changed_ms ? Value(*logger.changed_ms) : Value()}});
}

}  // namespace

Reply RestFace::list_loggers(const http::Request& /*request*/) {
  Value::Map out;
  for (const auto& [name, logger] : herder_.loggers().all()) out.push_back({name, level_json(logger)});
  return {.body = std::move(out)};
}

Reply RestFace::show_logger(const http::Request& request) {
  const std::string& name = request.parameters.at("logger");
  const auto loggers = herder_.loggers().all();
  const auto at = loggers.find(name);
  return at == loggers.end() ? refusal(404, "There is no logger " + name) : Reply{.body = level_json(at->second)};
}

Reply RestFace::set_logger(const http::Request& request) {
  const std::string& name = request.parameters.at("logger");
  const auto json = parse_json(request.body);
  const std::string text(json ? json->text_at("level") : "");
  if (text.empty()) return refusal(400, "\"level\" is missing: the body must be like {\"level\": \"DEBUG\"}");
  const auto level = read_level(text);
  if (!level)
    return refusal(404, fmt::format("\"level\" is '{}'; expected one of {}", text, fmt::join(kLevelNames, ", ")));
  if (request.find_query("scope") == "cluster") return outcome_reply(herder_.put_logger({name, text}), 204);
  herder_.loggers().set(name, *level, herder_.options().clock.wall_ms());
  return {.body = Value::List{name}};
}

}  // namespace dohle::connect
