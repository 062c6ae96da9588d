// <module>_fuzz_replay TARGET FOLDER...
//
// Replays a corpus, and a fixed set of mutations of it, through one of the program's fuzz targets. Every run tries the
// same inputs; `make fuzz` searches for new ones.
#include <dlfcn.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <vector>

namespace {

using FuzzTarget = int (*)(const std::uint8_t* data, std::size_t size);
using Input = std::vector<std::uint8_t>;
constexpr int kFixedRounds = 500;  // with each input

Input read_file(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::vector<Input> read_corpora(int count, char** folders) {
  std::vector<Input> inputs{{}};
  for (int i = 0; i < count; ++i) {
    if (!std::filesystem::is_directory(folders[i])) continue;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folders[i])) {
      if (entry.is_regular_file()) inputs.push_back(read_file(entry.path()));
    }
  }
  std::ranges::sort(inputs);  // directories list their files in any order
  return inputs;
}

Input changed(Input input, std::mt19937& random) {
  if (input.empty()) input.resize(random() % 256);
  for (auto flips = random() % 8; !input.empty() && flips-- > 0;) {
    input[random() % input.size()] = static_cast<std::uint8_t>(random());
  }
  if (random() % 4 == 0) input.resize(random() % (input.size() + 1));
  return input;
}

}  // namespace

int main(int argc, char** argv) {
  const auto target = reinterpret_cast<FuzzTarget>(argc > 1 ? dlsym(RTLD_DEFAULT, argv[1]) : nullptr);
  if (target == nullptr) {
    std::fprintf(stderr, "Usage: %s TARGET FOLDER...\nTARGET is the name of a fuzz source without .cc.\n", argv[0]);
    return 2;
  }
  const std::vector<Input> inputs = read_corpora(argc - 2, argv + 2);
  std::size_t runs = 0;
  const auto run = [&](const Input& input) {
    target(input.data(), input.size());
    ++runs;
  };
  std::mt19937 fixed(4711);
  for (const auto& input : inputs) {
    run(input);
    for (int round = 1; round < kFixedRounds; ++round) run(changed(input, fixed));
  }
  std::fprintf(stderr, "%zu inputs from %zu corpus files\n", runs, inputs.size() - 1);
  return 0;
}
