// read_schemas URLS DIRECTORY: deserializes the files 0.in, 1.in, ... as they appear, with one SchemaRegistry, and
// writes each value or error to N.out.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <thread>

#include <dohle/schema_registry.h>

int main(int count, char** arguments) {
  if (count != 3) return 2;
  auto registry = dohle::SchemaRegistry::open({{"schema.registry.url", arguments[1]}});
  if (!registry) return 1;
  for (int number = 0;; ++number) {
    const std::string path = std::string(arguments[2]) + "/" + std::to_string(number);
    while (!std::filesystem::exists(path + ".in")) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    std::ifstream input(path + ".in", std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(input), {});
    const auto value = registry->deserialize({.value = std::string_view(bytes)});
    const bool is_retriable = !value && value.error().code == dohle::ErrorCode::kNetworkException;
    std::ofstream(path + ".out") << (is_retriable ? "retriable: " : "") << (value ? *value : value.error().message);
  }
}
