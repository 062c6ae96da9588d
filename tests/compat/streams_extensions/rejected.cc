// Calls that must not compile. The test defines CASE, and expects the words after `expect:` in the only error.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <dohle/streams/builder.h>
#include <dohle/streams/registry_serde.h>

using namespace dohle::streams;
using std::string;

void define(StreamsBuilder& builder) {
  const auto prices = builder.stream<string, double>("prices");
  const auto sizes = builder.stream<string, std::int64_t>("sizes");
  const auto table = builder.table<string, string>("table");
#if CASE == 1  // expect: the aggregate's type is narrower
  prices.group_by_key().aggregate([] { return 0; }, [](double price, double sum) { return sum + price; });
#elif CASE == 2  // expect: the aggregate's type is narrower
  sizes.group_by_key().aggregate([] { return 0; }, [](auto size, auto sum) { return sum + size; });
#elif CASE == 3  // expect: the aggregate's type is narrower
  table.to_stream().group_by_key().aggregate([] { return 0; }, [](const string&, std::int64_t n) { return n + 1; });
#elif CASE == 4  // expect: a parameter of the function is narrower
  prices.map_values([](const auto& /*key*/, int price) { return price; });
#elif CASE == 5  // expect: a parameter of the function is narrower
  prices.group_by_key().aggregate([] { return std::pair(0.0, 0); },
                                  [](double, std::pair<int, int> sum) { return sum; });
#elif CASE == 6  // expect: key type is narrower
  sizes.join(
      builder.global_table<int, string>("global"), [](std::int64_t id) { return id; },
      [](std::int64_t, const string& name) { return name; });
#elif CASE == 7  // expect: would be truncated to an integer
  KeyValueStore<string, int>().put("key", 0.5);
#elif CASE == 8  // expect: JoinerMustTakeRightValueAsNullable
  prices.left_join(table, [](double, const string& name) { return name; }).to("out");
#elif CASE == 9  // expect: a view would dangle
  (void)registry_serde<std::string_view>({}, {});
#endif
}
