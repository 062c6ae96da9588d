// Where a worker's REST API listens, and who can reach it.
#include "config/worker_settings.h"

#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

RestListeners listeners(const PropertyMap& worker) {
  const auto out = rest_listeners(worker, "machine");
  EXPECT_TRUE(out) << out.error().message;
  return out.value_or(RestListeners{.urls = {{}}});
}

TEST(RestListeners, AreForThisMachineAloneUnlessAskedOtherwise) {
  const RestListeners usual = listeners({});
  ASSERT_EQ(usual.urls.size(), 1U);
  EXPECT_EQ(usual.urls.front().endpoint().to_string(), "127.0.0.1:8083");
  EXPECT_EQ(usual.advertised, "127.0.0.1:8083");
  EXPECT_TRUE(usual.is_local_only);

  const RestListeners open = listeners({{"listeners", "http://:8084"}});
  EXPECT_EQ(open.urls.front().host, "");
  EXPECT_EQ(open.advertised, "machine:8084");
  EXPECT_FALSE(open.is_local_only);

  const RestListeners named = listeners({{"rest.advertised.host.name", "worker-1"}});
  EXPECT_EQ(named.urls.front().host, "");
  EXPECT_EQ(named.advertised, "worker-1:8083");
  EXPECT_FALSE(named.is_local_only);
  EXPECT_TRUE(named.needs_login);
  EXPECT_FALSE(listeners({{"rest.advertised.host.name", "worker-1"}, {"listeners", "http://:8083"}}).needs_login);

  const RestListeners local = listeners({{"rest.advertised.host.name", "localhost"}});
  EXPECT_EQ(local.urls.front().host, "127.0.0.1");
  EXPECT_FALSE(local.needs_login);
}

TEST(RestListeners, AreNamedWhereTheyMakeNoSense) {
  for (const char* text : {"8083", "http://", "http://host", "http://host:port", "ftp://host:1"}) {
    const auto refused = rest_listeners({{"listeners", text}}, "machine");
    ASSERT_FALSE(refused) << text;
    EXPECT_TRUE(refused.error().message.contains("listeners")) << refused.error().message;
  }
}

}  // namespace
}  // namespace dohle::connect
