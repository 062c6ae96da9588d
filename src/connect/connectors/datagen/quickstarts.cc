#include "connectors/datagen/quickstarts.h"

#include <cstdint>
#include <initializer_list>
#include <tuple>
#include <utility>

#include <base/json.h>
#include <fmt/format.h>

namespace dohle::connect::datagen {
namespace {

// Builders of annotated Avro types.

Json with_annotation(Json type, std::string annotation, Json value) {
  return type.add("arg.properties", Json::object().add(std::move(annotation), std::move(value)));
}
Json annotated(std::string_view type, std::string annotation, Json value) {
  return with_annotation(Json::object().add("type", type), std::move(annotation), std::move(value));
}
Json bounds(Json min, Json max) { return Json::object().add("min", std::move(min)).add("max", std::move(max)); }
Json ints(int min, int max) { return annotated("int", "range", bounds(min, max)); }
Json longs(std::int64_t min, std::int64_t max) { return annotated("long", "range", bounds(min, max)); }
Json doubles(int min, int max) { return annotated("double", "range", bounds(min, max)); }
Json counter(std::string_view type, std::int64_t start, int step = 1) {
  return annotated(type, "iteration", Json::object().add("start", start).add("step", step));
}
Json like(std::string_view regex) { return annotated("string", "regex", regex); }
Json logical(Json type, std::string_view name) { return type.add("logicalType", name); }

using FieldList = std::initializer_list<std::pair<std::string_view, Json>>;
Json record_type(std::string_view name, FieldList fields) {
  Json list = Json::array();
  for (const auto& [field, type] : fields) list.add(Json::object().add("name", field).add("type", type));
  return Json::object().add("type", "record").add("name", name).add("fields", std::move(list));
}
Json array_of(Json items, int min, int max) {
  return with_annotation(Json::object().add("type", "array").add("items", std::move(items)), "length",
                         bounds(min, max));
}
Quickstart quickstart(std::string_view name, std::string_view key, std::string_view record, FieldList fields) {
  return {name, key, record_type(record, fields).dump()};
}

// Values that several quickstarts share.

constexpr std::int64_t kFirstMs = 1'704'067'200'000;  // 2024-01-01
constexpr std::int64_t kLastMs = 1'735'689'600'000;   // 2025-01-01
constexpr std::string_view kFirstNames = "(Ada|Bruno|Chiara|Dmitri|Esme|Farid|Greta|Hugo|Imani|Jonas|Keiko|Luis)";
constexpr std::string_view kLastNames = "(Alder|Birch|Cedar|Elm|Hazel|Juniper|Larch|Maple|Olive|Rowan|Spruce|Willow)";
constexpr std::string_view kCities = "Albany|Boise|Dayton|Eugene|Fargo|Mobile|Reno|Tulsa";
constexpr std::string_view kStates = "AL|ID|ND|NV|NY|OH|OK|OR";

Json some_time() { return longs(kFirstMs, kLastMs); }
Json timestamps(int step_ms) { return logical(counter("long", kFirstMs, step_ms), "timestamp-millis"); }
Json some_date() { return logical(ints(19'723, 20'089), "date"); }
Json full_name() { return like(fmt::format("{} {}", kFirstNames, kLastNames)); }
Json email() { return like(R"([a-z]{4,8}@example\.(com|org|net))"); }
Json ip_address() { return like(R"(203\.0\.113\.[1-9][0-9]?)"); }
Json user_id() { return like("User_[1-9]"); }
Json gender() { return like("MALE|FEMALE|OTHER"); }
Json shoe_id() { return like("5a0e0000-0000-4000-8000-0000000000[0-9a-f]{2}"); }
Json shoe_customer_id() { return like("c0570000-0000-4000-8000-0000000000[0-9a-f]{2}"); }

Json status_codes() {
  Json options = Json::array();
  for (const auto& [code, text] : {std::pair{200, "OK"},
                                   {302, "Found"},
                                   {404, "Not Found"},
                                   {405, "Method Not Allowed"},
                                   {406, "Not Acceptable"},
                                   {407, "Proxy Authentication Required"}}) {
    options.add(Json::object().add("code", code).add("definition", text));
  }
  return with_annotation(record_type("clickstream.codes", {{"code", "int"}, {"definition", "string"}}), "options",
                         options);
}

Json contact_info() {
  Json options = Json::array();
  for (const auto& [city, state, zip] :
       {std::tuple{"Boise", "ID", "83702"}, {"Reno", "NV", "89501"}, {"Tulsa", "OK", "74103"}}) {
    const std::string phone = fmt::format("555010{}", options.items().size());
    options.add(Json::object().add("phone", phone).add("city", city).add("state", state).add("zipcode", zip));
  }
  return with_annotation(Json::object().add("type", "map").add("values", "string"), "options", options);
}

std::vector<Quickstart> web_quickstarts() {
  return {
      quickstart("users", "userid", "ksql.users",
                 {{"registertime", some_time()},
                  {"userid", user_id()},
                  {"regionid", like("Region_[1-9]")},
                  {"gender", gender()}}),
      quickstart("users_", "userid", "ksql.users",
                 {{"registertime", some_time()},
                  {"userid", user_id()},
                  {"regionid", like("Region_[1-9]")},
                  {"gender", gender()},
                  {"interests", array_of(like("Game|Sport|News|Movies|Travel"), 2, 3)},
                  {"contactinfo", contact_info()}}),
      quickstart("pageviews", "viewtime", "ksql.pageviews",
                 {{"viewtime", counter("long", 1, 10)}, {"userid", user_id()}, {"pageid", like("Page_[1-9][0-9]")}}),
      quickstart("ratings", "rating_id", "ksql.ratings",
                 {{"rating_id", counter("long", 1)},
                  {"user_id", ints(-1, 20)},
                  {"stars", ints(1, 5)},
                  {"route_id", ints(1, 9999)},
                  {"rating_time", counter("long", 1, 12)},
                  {"channel", like("web|android|ios|iOS|iOS-test")},
                  {"message", like("(the seat|the crew|boarding|the coffee) was (great|fine|slow|awful)")}}),
      quickstart("clickstream", "ip", "clickstream.events",
                 {{"ip", ip_address()},
                  {"userid", ints(-1, 40)},
                  {"remote_user", like("-")},
                  {"time", counter("string", 1, 10)},
                  {"_time", counter("long", 1, 10)},
                  {"request", like(R"(GET /(index|cart|search|help)\.html HTTP/1\.1)")},
                  {"status", like("200|302|404|405|406|407")},
                  {"bytes", like("[1-9][0-9]{2,4}")},
                  {"referrer", like("-")},
                  {"agent", like(R"(Mozilla/5\.0 \((X11; Linux|Macintosh|Windows NT 10\.0)\))")}}),
      {"clickstream_codes", "code", status_codes().dump()},
      quickstart("clickstream_users", "user_id", "clickstream.users",
                 {{"user_id", counter("int", 1)},
                  {"username", like("[a-z]{5,8}[0-9]{2}")},
                  {"registered_at", some_time()},
                  {"first_name", like(kFirstNames)},
                  {"last_name", like(kLastNames)},
                  {"city", like(kCities)},
                  {"level", like("Gold|Silver|Platinum")}})};
}

std::vector<Quickstart> shop_quickstarts() {
  const Json address = record_type(
      "address",
      {{"city", like("City_[1-9]{1,2}")}, {"state", like("State_[1-9]{1,2}")}, {"zipcode", longs(10'000, 99'999)}});
  const Json price =
      logical(annotated("bytes", "range", bounds(10, 50)), "decimal").add("precision", 4).add("scale", 2);
  return {quickstart("orders", "orderid", "ksql.orders",
                     {{"ordertime", some_time()},
                      {"orderid", counter("int", 0)},
                      {"itemid", like("Item_[1-9][0-9]{0,2}")},
                      {"orderunits", doubles(1, 10)},
                      {"address", address}}),
          quickstart("stock_trades", "symbol", "ksql.StockTrade",
                     {{"side", like("BUY|SELL")},
                      {"quantity", ints(1, 5000)},
                      {"symbol", like("Z(ALD|BIR|CED|ELM|HAZ|OAK|YEW)")},
                      {"price", ints(5, 1000)},
                      {"account", like("ACC(100|200|300)")},
                      {"userid", user_id()}}),
          quickstart("inventory", "id", "ksql.inventory",
                     {{"id", counter("long", 0)}, {"quantity", counter("long", 0)}, {"productid", counter("long", 0)}}),
          quickstart("product", "id", "ksql.product",
                     {{"id", counter("long", 0)},
                      {"name", counter("string", 0)},
                      {"description", counter("string", 0)},
                      {"price", counter("double", 0)}}),
          quickstart("purchases", "id", "datagen.example.purchase",
                     {{"id", counter("long", 0)},
                      {"item_type", like("kettle|lamp|notebook|scarf|teapot|umbrella")},
                      {"quantity", longs(1, 10)},
                      {"price_per_unit", price}}),
          quickstart("transactions", "transaction_id", "datagen.example.transactions",
                     {{"transaction_id", counter("long", 1)},
                      {"card_id", longs(1, 25)},
                      {"user_id", user_id()},
                      {"purchase_id", counter("long", 0)},
                      {"store_id", ints(1, 8)}}),
          quickstart("stores", "store_id", "datagen.example.stores",
                     {{"store_id", ints(1, 8)}, {"city", like(kCities)}, {"state", like(kStates)}}),
          quickstart("credit_cards", "card_id", "datagen.example.users",
                     {{"card_id", ints(1, 25)},
                      {"card_number", longs(9'000'000'000'000'000, 9'000'000'099'999'999)},
                      {"cvv", ints(100, 1000)},
                      {"expiration_date", like("0[1-9]/3[0-5]")}})};
}

std::vector<Quickstart> shoe_and_pizza_quickstarts() {
  const Json line = record_type("order_line", {{"product_id", ints(1, 100)},
                                               {"category", like("pizza|salad|dessert|drink")},
                                               {"quantity", ints(1, 6)},
                                               {"unit_price", doubles(2, 25)},
                                               {"net_price", doubles(2, 100)}});
  return {quickstart("shoes", "id", "shoes.shoe_product",
                     {{"id", shoe_id()},
                      {"brand", like(fmt::format("{} Footwear", kLastNames))},
                      {"name", like("(Trail|Street|Court|Track) (Runner|Walker|Classic) [1-9][0-9]{2}")},
                      {"sale_price", ints(2995, 19'995)},
                      {"rating", doubles(0, 5)}}),
          quickstart("shoe_customers", "id", "shoes.shoe_customers",
                     {{"id", shoe_customer_id()},
                      {"first_name", like(kFirstNames)},
                      {"last_name", like(kLastNames)},
                      {"email", email()},
                      {"phone", like("[2-9][0-9]{2}-555-01[0-9]{2}")},
                      {"street_address", like(fmt::format("[1-9][0-9]? {} Street", kLastNames))},
                      {"state", like(kStates)},
                      {"zip_code", like("[1-9][0-9]{4}")},
                      {"country", like("United States")},
                      {"country_code", like("US")}}),
          quickstart("shoe_orders", "order_id", "shoes.shoe_orders",
                     {{"order_id", counter("int", 1000)},
                      {"product_id", shoe_id()},
                      {"customer_id", shoe_customer_id()},
                      {"ts", timestamps(100'000)}}),
          quickstart("shoe_clickstream", "product_id", "shoes.shoe_clickstream",
                     {{"product_id", shoe_id()},
                      {"user_id", shoe_customer_id()},
                      {"view_time", ints(10, 120)},
                      {"page_url", like(R"(https://shop\.example/product/[a-z]{5})")},
                      {"ip", ip_address()},
                      {"ts", timestamps(10'000)}}),
          quickstart("pizza_orders", "store_id", "pizza_orders.pizza_orders",
                     {{"store_id", ints(1, 10)},
                      {"store_order_id", counter("int", 1000)},
                      {"coupon_code", ints(1000, 2000)},
                      {"date", some_date()},
                      {"status", like("accepted")},
                      {"order_lines", array_of(line, 1, 5)}}),
          quickstart("pizza_orders_completed", "store_id", "pizza_orders.pizza_orders_completed",
                     {{"store_id", ints(1, 10)},
                      {"store_order_id", counter("int", 1000, 2)},
                      {"date", some_date()},
                      {"status", like("completed")},
                      {"rack_time_secs", ints(120, 240)},
                      {"order_delivery_time_secs", ints(900, 2400)}}),
          quickstart("pizza_orders_cancelled", "store_id", "pizza_orders.pizza_orders_cancelled",
                     {{"store_id", ints(1, 10)},
                      {"store_order_id", counter("int", 1001, 2)},
                      {"date", some_date()},
                      {"status", like("cancelled")}})};
}

std::vector<Quickstart> business_quickstarts() {
  return {quickstart("campaign_finance", "candidate_id", "datagen.campaign_finance",
                     {{"time", some_time()},
                      {"candidate_id", like("[A-Z][0-9]{8}")},
                      {"party_affiliation", like("DEM|REP|IND")},
                      {"contribution", ints(10, 3000)}}),
          quickstart("insurance_offers", "offer_id", "insurance.insurance_offers",
                     {{"offer_id", ints(1, 6)},
                      {"offer_name", like("(home|car|travel|pet)_(discount|upgrade)")},
                      {"offer_url", like(R"(https://insurer\.example/offers/[a-z]{6})")}}),
          quickstart("insurance_customers", "customer_id", "insurance.insurance_customers",
                     {{"customer_id", ints(1, 151)},
                      {"first_name", like(kFirstNames)},
                      {"last_name", like(kLastNames)},
                      {"email", email()},
                      {"gender", gender()},
                      {"income", ints(20'000, 400'000)},
                      {"fico", ints(300, 851)},
                      {"years_active", ints(0, 40)}}),
          quickstart("insurance_customer_activity", "activity_id", "insurance.insurance_customer_activity",
                     {{"activity_id", counter("int", 1)},
                      {"customer_id", ints(1, 151)},
                      {"activity_type", like("web_open|mobile_open|new_account")},
                      {"propensity_to_churn", doubles(0, 1)},
                      {"ip_address", ip_address()}}),
          quickstart("payroll_employee", "employee_id", "payroll.payroll_employee",
                     {{"employee_id", ints(1000, 1100)},
                      {"first_name", like(kFirstNames)},
                      {"last_name", like(kLastNames)},
                      {"age", ints(18, 68)},
                      {"ssn", like("000-[0-9]{2}-[0-9]{4}")},
                      {"hourly_rate", ints(12, 80)},
                      {"gender", gender()},
                      {"email", email()}}),
          quickstart("payroll_employee_location", "employee_id", "payroll.payroll_employee_location",
                     {{"employee_id", ints(1000, 1100)},
                      {"lab", like("lab-[0-9]")},
                      {"department_id", ints(1, 10)},
                      {"arrival_date", some_date()}}),
          quickstart("payroll_bonus", "employee_id", "payroll.payroll_bonus",
                     {{"employee_id", ints(1000, 1100)},
                      {"bonus", ints(10, 100)},
                      {"ts", logical(some_time(), "timestamp-millis")}}),
          quickstart("gaming_games", "id", "gaming.gaming_games",
                     {{"id", ints(1000, 5000)},
                      {"room_name", like("(Puzzle|Racing|Strategy) -- (Novice|Regular|Master)")},
                      {"created_date", timestamps(100'000)}}),
          quickstart("gaming_players", "player_id", "gaming.gaming_players",
                     {{"player_id", ints(1001, 1101)}, {"player_name", full_name()}, {"ip", ip_address()}}),
          quickstart("gaming_player_activity", "player_id", "gaming.gaming_player_activity",
                     {{"player_id", ints(1001, 1101)},
                      {"game_room_id", ints(1000, 5000)},
                      {"points", ints(10, 500)},
                      {"coordinates", like(R"(\[[0-9]{2},[0-9]{2}\])")}})};
}

std::vector<Quickstart> device_quickstarts() {
  const Json location = record_type("location", {{"latitude", doubles(36, 42)}, {"longitude", doubles(-120, -110)}});
  const auto endpoint = [](std::string_view name) {
    return record_type(name, {{"ip", ip_address()}, {"port", ints(1024, 65'536)}});
  };
  return {
      quickstart("fleet_mgmt_description", "vehicle_id", "fleet_mgmt.fleet_mgmt_description",
                 {{"vehicle_id", ints(1000, 9999)},
                  {"driver_name", full_name()},
                  {"license_plate", like("[A-Z]{3}-[0-9]{4}")}}),
      quickstart("fleet_mgmt_location", "vehicle_id", "fleet_mgmt.fleet_mgmt_location",
                 {{"vehicle_id", ints(1000, 9999)}, {"location", location}, {"ts", timestamps(100'000)}}),
      quickstart("fleet_mgmt_sensors", "vehicle_id", "fleet_mgmt.fleet_mgmt_sensors",
                 {{"vehicle_id", ints(1000, 9999)},
                  {"engine_temperature", ints(150, 250)},
                  {"average_rpm", ints(1500, 5000)}}),
      quickstart("device_information", "device_ip", "device_information.device_information",
                 {{"device_ip", ip_address()}, {"mac_address", like("02(-[0-9A-F]{2}){5}")}, {"owner", full_name()}}),
      quickstart("siem_logs", "hostname", "siem_logs.siem_logs",
                 {{"hostname", ip_address()},
                  {"action", like("allow|deny")},
                  {"l4", like("tcp")},
                  {"access_group", like("group-[1-5]")},
                  {"source", endpoint("source")},
                  {"destination", endpoint("destination")}}),
      quickstart("syslog_logs", "host", "syslogs.syslog_logs",
                 {{"name", like("[a-z]{6}")},
                  {"type", like("RFC5424|RFC3164|CEF|UNKNOWN")},
                  {"message", like("(link|session|job) (opened|closed|failed)")},
                  {"host", ip_address()},
                  {"version", like("1")},
                  {"tag", like("kern|cron|sshd")},
                  {"level", ints(0, 191)},
                  {"facility", like("syslog|authpriv|cron")},
                  {"severity", ints(0, 8)},
                  {"appName", like("[A-Z]{6}")},
                  {"remoteAddress", ip_address()},
                  {"rawMessage", like("<[0-9]{2}>[a-z]{12}")},
                  {"processId", like("[1-9][0-9]{4}")},
                  {"messageId", like("[1-9][0-9]{2}")},
                  {"deviceVendor", like(kLastNames)},
                  {"deviceProduct", like("router|switch|gateway")},
                  {"deviceVersion", like(R"([1-5]\.0)")},
                  {"ts", counter("long", kFirstMs, 100)}})};
}

}  // namespace

const std::vector<Quickstart>& quickstarts() {
  static const std::vector<Quickstart> kAll = [] {
    std::vector<Quickstart> out;
    for (const auto group :
         {web_quickstarts, shop_quickstarts, shoe_and_pizza_quickstarts, business_quickstarts, device_quickstarts}) {
      for (Quickstart& one : group()) out.push_back(std::move(one));
    }
    return out;
  }();
  return kAll;
}

}  // namespace dohle::connect::datagen
