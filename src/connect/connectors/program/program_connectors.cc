#include "connectors/program/program_connectors.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <base/property_lists.h>
#include <connect/json_text.h>
#include <runtime/live/program.h>

#include "connectors/program/record_json.h"
#include "data/json_members.h"

namespace dohle::connect {
namespace {

using enum KeyType;

ConfigKeys program_keys(const ConfigKey& own) {
  return {
      {.name = "program",
       .about = "The program's file, as an absolute path; the worker's program.path has to allow it."},
      {.name = "program.arguments", .type = kList, .otherwise = "", .about = "The program's arguments."},
      own,
  };
}
const ConfigKeys& source_keys() {
  static const ConfigKeys kKeys = program_keys({.name = "poll.interval.ms",
                                                .type = kInt,
                                                .otherwise = "1000",
                                                .about = "How long to wait after a response without records.",
                                                .min = 1});
  return kKeys;
}
const ConfigKeys& sink_keys() {
  static const ConfigKeys kKeys =
      program_keys({.name = "program.schemas",
                    .type = kBoolean,
                    .otherwise = "false",
                    .about = "Whether records come with the schemas of their keys and values."});
  return kKeys;
}

// "program.path=/opt/connectors,/usr/bin/reader": programs, and folders of them.
ConfigErrors permit(const PropertyMap& worker, const Config& config) {
  const std::string& program = config.text("program");
  const std::vector<std::string> paths = list_items(setting_text(worker, "program.path"));
  const auto holds = [&](std::string_view path) {
    while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    return program == path || (program.starts_with(path) && program.substr(path.size()).starts_with('/'));
  };
  const bool is_plain = program.starts_with('/') && program.find("/../") == std::string::npos;
  if (is_plain && std::ranges::any_of(paths, holds)) return {};
  return {{"program", fmt::format("program is '{}'; the worker runs only what its program.path names", program)}};
}

// A program that has been told what it is to do.
class Conversation {
 public:
  explicit Conversation(TaskContext context) : context_(std::move(context)) {}

  Result<> start() {
    runtime::ProgramOptions options{.command = {context_.config.text("program")}};
    std::ranges::move(context_.config.list("program.arguments"), std::back_inserter(options.command));
    options.on_complaint = [name = context_.config.text("name"), task = context_.task](std::string_view line) {
      log::warn("connect", "Task {} of {} says: {}", task, name, line);
    };
    DOHLE_ASSIGN(program_, runtime::Program::start(std::move(options)));
    Value::List offsets;
    for (auto& [partition, offset] : context_.stored_offsets()) {
      offsets.emplace_back(object({{"source_partition", std::move(partition)}, {"source_offset", std::move(offset)}}));
    }
    DOHLE_TRY(ask(to_json(object({{"start", object({{"task", context_.task},
                                                    {"tasks", context_.tasks},
                                                    {"config", settings_to_json(context_.config.all())},
                                                    {"offsets", std::move(offsets)}})}}))));
    return {};
  }

  // An answer with "error" is one; "retry" and "record" say what may help.
  Result<Value> ask(const std::string& line) {
    const auto text = program_->ask(line, [this] { return !context_.interruption.is_cancelled(); });
    // One that has ended will not answer later: its task starts again.
    if (!text)
      return fail(text.error().code == Errc::kClosed ? Errc::kInternal : text.error().code, text.error().message);
    auto answer = parse_json(*text, Fractions::kExact);
    if (!answer || answer->as<Value::Map>() == nullptr) {
      return fail(Errc::kInternal,
                  fmt::format("the program returned '{}', which is not a JSON object", text->substr(0, 200)));
    }
    const Value* error = answer->find("error");
    if (error == nullptr || error->is_null()) return answer;
    return fail(json_member(*answer, "retry") == Value(true)
                    ? Errc::kTimedOut
                    : (json_member(*answer, "record") == Value(true) ? Errc::kMalformed : Errc::kInternal),
                to_text({{}, *error}));
  }

  [[nodiscard]] const TaskContext& context() const { return context_; }

 private:
  TaskContext context_;
  std::unique_ptr<runtime::Program> program_;
};

class ProgramSource final : public SourceTask {
 public:
  explicit ProgramSource(TaskContext context) : program_(std::move(context)) {}
  Result<> start() { return program_.start(); }

  Result<std::vector<SourceRecord>> poll() override {
    std::vector<SourceRecord> out;
    auto answer = program_.ask(R"({"poll":{}})");
    if (!answer && answer.error().code == Errc::kCancelled) return out;
    if (!answer) return fail(answer.error());
    const auto* list = json_member(*answer, "records").as<Value::List>();
    if (list == nullptr) return fail(Errc::kInternal, "the program's poll response has no \"records\"");
    for (const Value& record : *list) {
      auto read = read_record(record);
      if (!read) return fail(Errc::kInternal, "the program returned an invalid record: " + read.error().message);
      out.push_back(std::move(*read));
    }
    const TaskContext& context = program_.context();
    health_ = {.measure_interval = std::chrono::milliseconds(context.config.number("poll.interval.ms"))};
    health_.lag = json_integer(*answer, "lag");
    if (!health_.lag && out.empty()) health_.backlog = Backlog::kNone;
    if (out.empty()) static_cast<void>(context.interruption.wait(health_.measure_interval));
    return out;
  }

  SourceHealth health() const override { return health_; }

 private:
  Conversation program_;
  SourceHealth health_;
};

class ProgramSink final : public SinkTask {
 public:
  explicit ProgramSink(TaskContext context)
      : program_(std::move(context)), with_schemas_(program_.context().config.flag("program.schemas")) {}
  Result<> start() { return program_.start(); }

  Result<> put(const std::vector<SinkRecord>& records) override {
    std::string line = R"({"put":[)";
    for (const SinkRecord& record : records) {
      if (line.back() != '[') line += ',';
      DOHLE_TRY(append_record(line, record, with_schemas_));
      // Each record repeats its schema, which may be much larger.
      if (line.size() > kMaxRequestBytes) return fail(Errc::kMalformed, "the request to the program would exceed 1 GiB");
    }
    DOHLE_TRY(program_.ask(line + "]}"));
    return {};
  }

 private:
  static constexpr std::size_t kMaxRequestBytes = std::size_t{1} << 30U;

  Conversation program_;
  bool with_schemas_;
};

template <typename Base, typename T>
Result<std::unique_ptr<Base>> make(TaskContext context) {
  auto out = std::make_unique<T>(std::move(context));
  DOHLE_TRY(out->start());
  return out;
}

}  // namespace

Plugin program_source() {
  return {.class_name = "dohle.ProgramSourceConnector",
          .is_source = true,
          .keys = source_keys,
          .make_source = make<SourceTask, ProgramSource>,
          .permit = permit,
          .takes_any_key = true};
}

Plugin program_sink() {
  return {.class_name = "dohle.ProgramSinkConnector",
          .keys = sink_keys,
          .make_sink = make<SinkTask, ProgramSink>,
          .permit = permit,
          .takes_any_key = true};
}

}  // namespace dohle::connect
