// What every ObjectStore must do.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <base/crc32c.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <objects/object_store.h>

namespace dohle::objects {

template <typename T>
std::optional<Errc> code_of(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().code);
}

inline runtime::Task<void> check_reads_and_writes(ObjectStore& store) {
  const std::string key = "a b/c+d=é/&<1>%.log";
  EXPECT_EQ(code_of(co_await store.head(key)), Errc::kNotFound);
  EXPECT_EQ(code_of(co_await store.get(key, {0, 1})), Errc::kNotFound);
  const WriteReceipt first = (co_await store.put(key, "0123456789", WriteCondition::if_absent())).value();
  EXPECT_EQ(first.size, 10U);
  EXPECT_EQ(first.crc32c, crc32c(as_bytes("0123456789")));
  EXPECT_EQ((co_await store.head(key)).value().etag, first.etag);
  EXPECT_EQ((co_await store.head(key)).value().size, 10U);
  EXPECT_EQ(code_of(co_await store.head("a b")), Errc::kNotFound);
  EXPECT_EQ((co_await store.get(key, {2, 3})).value(), "234");
  EXPECT_EQ((co_await store.get(key, {8, 100})).value(), "89");
  EXPECT_EQ(code_of(co_await store.get(key, {10, 1})), Errc::kOffsetOutOfRange);
  EXPECT_EQ(code_of(co_await store.get(key, {1, UINT64_MAX})), Errc::kInvalidRequest);
  EXPECT_EQ(code_of(co_await store.put(key, "x", WriteCondition::if_absent())), Errc::kAlreadyExists);
  EXPECT_TRUE(co_await store.put(key, "<Error>", WriteCondition::if_match(first.etag)));
  EXPECT_EQ(code_of(co_await store.put(key, "x", WriteCondition::if_match(first.etag))), Errc::kAlreadyExists);
  EXPECT_EQ((co_await store.get(key, {0, 100})).value(), "<Error>");
  EXPECT_TRUE(co_await store.remove(key));
  EXPECT_TRUE(co_await store.remove(key));
  EXPECT_EQ(code_of(co_await store.head(key)), Errc::kNotFound);
  for (const char* bad : {"", "../x", "a/./b", "a\nb"}) {
    EXPECT_EQ(code_of(co_await store.put(bad, "x", {})), Errc::kInvalidRequest) << bad;
  }
}

inline runtime::Task<void> check_listing(ObjectStore& store) {
  const std::vector<std::string> keys{"l/a +&.b", "l/a-b", "l/a/b", "l/a/c/d", "l/a0", "l/b"};
  for (const std::string& key : keys) EXPECT_TRUE(co_await store.put(key, key, {}));
  EXPECT_TRUE(co_await store.put("l0", "", {}));
  for (const std::size_t max_keys : {1, 2, 6, 1000}) {
    std::vector<std::string> found;
    ListRequest request{.prefix = "l/", .max_keys = max_keys};
    do {
      const ListPage page = (co_await store.list(request)).value();
      EXPECT_LE(page.objects.size(), max_keys);
      for (const ObjectInfo& object : page.objects) {
        EXPECT_EQ(object.size, object.key.size());
        found.push_back(object.key);
      }
      request.page_token = page.next_page_token;
    } while (!request.page_token.empty());
    EXPECT_EQ(found, keys);
  }
  const ListRequest partial{.prefix = "l/a/c"};
  EXPECT_EQ((co_await store.list(partial)).value().objects.size(), 1U);
}

inline runtime::Task<void> check_conditional_uploads(ObjectStore& store, std::string etag) {
  auto upload = (co_await store.begin_upload("u/large")).value();
  EXPECT_TRUE(co_await upload->append("other"));
  EXPECT_EQ(code_of(co_await upload->complete(WriteCondition::if_absent())), Errc::kAlreadyExists);
  co_await upload->abort();
  EXPECT_EQ((co_await store.get("u/large", {kMinPartBytes - 1, 9})).value(), "ppend");
  for (const bool is_current : {true, false}) {
    upload = (co_await store.begin_upload("u/large")).value();
    EXPECT_TRUE(co_await upload->append(is_current ? "second" : "third"));
    EXPECT_EQ((co_await upload->complete(WriteCondition::if_match(etag))).has_value(), is_current);
    co_await upload->abort();
  }
}

inline runtime::Task<void> check_uploads(ObjectStore& store, bool has_conditions) {
  const std::string part(kMinPartBytes + 1, 'p');
  auto upload = (co_await store.begin_upload("u/large")).value();
  EXPECT_TRUE(co_await upload->append(part));
  EXPECT_TRUE(co_await upload->append("end"));
  EXPECT_EQ(code_of(co_await upload->append("more")), Errc::kInvalidRequest);
  EXPECT_EQ(code_of(co_await store.head("u/large")), Errc::kNotFound);
  auto receipt = co_await upload->complete(WriteCondition::if_absent());
  if (!has_conditions) {
    EXPECT_EQ(code_of(receipt), Errc::kUnsupported);
    receipt = co_await upload->complete({});
  }
  EXPECT_EQ(receipt.value().size, kMinPartBytes + 4);
  EXPECT_EQ(receipt.value().crc32c, crc32c(as_bytes(part + "end")));
  EXPECT_EQ((co_await store.get("u/large", {kMinPartBytes - 1, 9})).value(), "ppend");
  if (has_conditions) co_await check_conditional_uploads(store, receipt.value().etag);
  upload = (co_await store.begin_upload("u/empty")).value();
  EXPECT_TRUE(co_await upload->complete({}));
  EXPECT_EQ((co_await store.head("u/empty")).value().size, 0U);
}

// The store is empty at first, and cancelled afterwards.
inline runtime::Task<void> check_contract(ObjectStore& store, bool has_conditional_uploads = true) {
  co_await check_reads_and_writes(store);
  co_await check_listing(store);
  co_await check_uploads(store, has_conditional_uploads);
  store.cancel();
  EXPECT_EQ(code_of(co_await store.head("l0")), Errc::kCancelled);
}

}  // namespace dohle::objects
