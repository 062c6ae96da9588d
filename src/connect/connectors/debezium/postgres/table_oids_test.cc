#include "connectors/debezium/postgres/table_oids.h"

#include <cstdint>
#include <string>

#include <connect/json_text.h>
#include <gtest/gtest.h>

#include "api/source_identity.h"
#include "data/json_members.h"

namespace dohle::connect::debezium {
namespace {

TEST(TableOids, KeepsTheNewestTablesInABoundedOffset) {
  constexpr std::uint32_t kTables = 50'000;
  TableOids oids;
  for (std::uint32_t oid = 1; oid <= kTables; ++oid) {
    oids.note("public.t" + std::to_string(oid), oid);
    oids.set_has_records("public.t" + std::to_string(oid), true);
  }
  Value offset = object({{kSourceIdentity, "1"}});
  oids.save(offset);
  EXPECT_LT(to_json(offset).size(), 300'000U);
  TableOids restored(offset);
  EXPECT_FALSE(restored.is_replaced("public.t50000", kTables));
  EXPECT_TRUE(restored.replace("public.t50000", 7));
  EXPECT_FALSE(restored.replace("public.t50000", 7));
  EXPECT_FALSE(restored.replace("public.t1", 7));
}

TEST(TableOids, IgnoresAnOffsetThatAnOperatorHasSet) {
  TableOids oids;
  oids.note("public.t", 1);
  Value offset = object({});
  oids.save(offset);
  EXPECT_FALSE(TableOids(offset).is_replaced("public.t", 2));
}

}  // namespace
}  // namespace dohle::connect::debezium
