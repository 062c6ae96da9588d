// orders INPUT OUTPUT APPLICATION_ID BOOTSTRAP STATE_DIR RECORDS SCHEMA REGISTRY: changes one field of each order, as
// Orders.java does, and prints the ns of CPU per record in the second half. The input `numbers` generates the orders.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <dohle/streams/builder.h>
#include <dohle/streams/kafka_streams.h>
#include <dohle/streams/registry_serde.h>

namespace {

struct Order {
  std::int64_t id = 0, created = 0, updated = 0;
  std::string customer, product, currency, country, city, street;
  std::int32_t quantity = 0, postcode = 0, warehouse = 0;
  double price = 0, discount = 0;
  bool gift = false, express = false;
  float weight = 0;
  std::optional<std::string> note;
  std::optional<std::int64_t> coupon;
  std::vector<std::string> tags;

  static void json_fields(auto& self, auto& field) {
    field("id", self.id);
    field("customer", self.customer);
    field("product", self.product);
    field("quantity", self.quantity);
    field("price", self.price);
    field("discount", self.discount);
    field("currency", self.currency);
    field("country", self.country);
    field("city", self.city);
    field("street", self.street);
    field("postcode", self.postcode);
    field("warehouse", self.warehouse);
    field("created", self.created);
    field("updated", self.updated);
    field("gift", self.gift);
    field("express", self.express);
    field("weight", self.weight);
    field("note", self.note);
    field("coupon", self.coupon);
    field("tags", self.tags);
  }
};

Order make_order(const std::string& number) {
  const std::int64_t id = std::stoll(number);
  Order order{id, 1'700'000'000'000 + id, 1'700'000'500'000 + id, "customer-" + number, "product-" + number};
  order.currency = "EUR";
  order.country = "Germany";
  order.city = "Frankfurt am Main";
  order.street = "Mainzer Landstrasse " + number;
  order.postcode = static_cast<std::int32_t>(id % 100'000);
  order.price = 19.99;
  order.tags = {"web", "returning"};
  if (id % 2 == 0) order.note = "Leave it with a neighbour";
  if (id % 3 == 0) order.coupon = id;
  return order;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace dohle::streams;
  if (argc != 9) return 2;
  const auto serde = registry_serde<Order>({{"schema.registry.url", argv[8]}}, {.text = argv[7]});
  if (!serde) return std::fprintf(stderr, "%s\n", serde.error().message.c_str()), 1;
  const std::string input = argv[1];
  const std::int64_t half = std::stoll(argv[6]) / 2;
  std::atomic<std::int64_t> count = 0;
  std::clock_t start = 0;
  StreamsBuilder builder;
  const auto orders = input == "numbers" ? builder.stream<std::string, std::string>(input).map_values(make_order)
                                         : builder.stream<std::string, Order>(input, {.value_serde = *serde});
  const auto change = [&](Order order) {
    if (++count == half) start = std::clock();
    if (count == 2 * half) {
      std::printf("%f 0\n",
                  1e9 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC / static_cast<double>(half));
    }
    ++order.quantity;
    return order;
  };
  orders.map_values(change).to(argv[2], {.value_serde = *serde});
  auto streams = KafkaStreams::open(builder.build(), {{"application.id", argv[3]},
                                                      {"bootstrap.servers", argv[4]},
                                                      {"state.dir", argv[5]},
                                                      {"processing.guarantee", "at_least_once"}});  // Java's default
  if (!streams) return std::fprintf(stderr, "%s\n", streams.error().message.c_str()), 1;
  if (!streams->start()) return 1;
  while (count < 2 * half) {
    if (streams->state() != State::kRunning && streams->state() != State::kRebalancing) return 1;
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return streams->close() ? 0 : 1;
}
