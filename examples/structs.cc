// Writes a struct as Avro with a Schema Registry, and reads it back: structs [HOST:PORT] [REGISTRY].
#include <chrono>
#include <cstdio>
#include <string>

#include <dohle/consumer.h>
#include <dohle/decimal.h>
#include <dohle/producer.h>
#include <dohle/registry_serde.h>

namespace {

constexpr const char* kSchema = R"({"type": "record", "name": "Payment", "fields": [
    {"name": "customer", "type": "string"},
    {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
    {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ["OPEN", "PAID"]}}]})";

enum class Status { kOpen, kPaid };  // in the order of the schema's symbols

struct Payment {
  std::string customer;
  dohle::Decimal amount;
  Status status = Status::kOpen;

  static void json_fields(auto& self, auto& field) {
    field("customer", self.customer);
    field("amount", self.amount);
    field("status", self.status);
  }
};

int fail(const dohle::Error& error) {
  std::fprintf(stderr, "%s\n", error.message.c_str());
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  const char* servers = argc > 1 ? argv[1] : "localhost:9092";
  const char* registry = argc > 2 ? argv[2] : "http://localhost:8081";
  const auto payments = dohle::RegistrySerde<Payment>::open({{"schema.registry.url", registry}}, {.text = kSchema});
  if (!payments) return fail(payments.error());

  auto producer = dohle::Producer::open({{"bootstrap.servers", servers}});
  if (!producer) return fail(producer.error());
  const auto value = payments->serialize("payments", {"anna", {1999, 2}, Status::kPaid});
  if (!value) return fail(value.error());
  const auto stored = producer->send({.topic = "payments", .value = *value}).get();
  if (!stored) return fail(stored.error());

  auto consumer = dohle::Consumer::open({{"bootstrap.servers", servers}});
  if (!consumer) return fail(consumer.error());
  consumer->assign({stored->partition});
  consumer->seek(stored->partition, stored->offset);
  const auto records = consumer->poll(std::chrono::seconds(30)).get();
  if (!records) return fail(records.error());
  for (const dohle::ConsumerRecord& record : *records) {
    const auto payment = payments->deserialize(record);
    if (!payment) return fail(payment.error());
    std::printf("%s %s %s\n", payment->customer.c_str(), payment->status == Status::kPaid ? "has paid" : "owes",
                payment->amount.to_string().c_str());
  }
}
