// An application that is linked into a shared library. It counts its input, and copies each value after padding it.
#include <cstdio>
#include <string>

#include <dohle/streams/builder.h>
#include <dohle/streams/kafka_streams.h>

// `arguments` are settings, as key=value. Returns the exit status.
extern "C" int run_application(int count, char** arguments) {
  using namespace dohle::streams;
  using std::string;
  dohle::Settings settings;
  for (int i = 1; i < count; ++i) {
    const string setting = arguments[i];
    settings[setting.substr(0, setting.find('='))] = setting.substr(setting.find('=') + 1);
  }
  StreamsBuilder builder;
  const auto input = builder.stream<string, string>("in");
  input.group_by_key().count({.name = "counts"});
  input.map_values([](const string& size) { return string(std::stoul(size), 'x'); }).to("out");
  const auto on_error = [](const dohle::Error& error) {
    std::fprintf(stderr, "on_error: %s\n", error.message.c_str());
    return ErrorResponse::kShutdownClient;
  };
  auto streams = KafkaStreams::open(builder.build(), settings, {.on_error = on_error});
  return streams && streams->start() && streams->wait() ? 0 : 1;
}
