#include "aws/xml.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "s3/responses.h"

namespace dohle::objects {
namespace {

TEST(Xml, RoundTripsEveryPairOfBytes) {
  for (int first = 1; first < 256; ++first) {
    for (int second = 1; second < 256; ++second) {
      const std::string text{static_cast<char>(first), static_cast<char>(second)};
      ASSERT_EQ(xml_text(fmt::format("<r><a>{}</a></r>", xml_escaped(text)), "a"), text);
    }
  }
}

TEST(Xml, ReadsEquivalentFormsAlike) {
  for (const char* start : {"", " \n<?xml version=\"1.0\"?>\n", "\xEF\xBB\xBF", "<!-- <a>no</a> -->"}) {
    for (const char* text : {"ä&lt;", "&#228;&#x3C;", "<![CDATA[ä<]]>", "ä<!-- c --><![CDATA[<]]>"}) {
      const std::string xml = fmt::format("{}<r xmlns='x'><ab/><a b='>'>{}</a ></r>\n", start, text);
      EXPECT_EQ(xml_text(xml, "a"), "ä<") << xml;
    }
  }
}

TEST(Xml, ReturnsNoTruncatedValue) {
  const std::string xml =
      "<ListBucketResult><IsTruncated>false</IsTruncated>\n<Contents><Key>key</Key><Size>12</Size>"
      "<LastModified>2020-01-01T00:00:00Z</LastModified></Contents></ListBucketResult>";
  EXPECT_EQ(parse_listing(xml).value().objects.at(0).size, 12U);
  for (std::size_t size = 0; size < xml.size(); ++size) {
    const std::string part = xml.substr(0, size);
    EXPECT_FALSE(parse_listing(part)) << part;
    const std::string key = xml_text(part, "Key");
    EXPECT_TRUE(key == "key" || (key.empty() && !part.contains("<Size>"))) << part;
  }
}

TEST(Xml, DoesNotExpandDeclaredEntities) {
  EXPECT_EQ(xml_text("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>", "a"), "&e;");
}

TEST(Xml, SearchesDeepNestingWithoutRecursion) {
  std::string xml;
  for (int i = 0; i < 200'000; ++i) xml += "<a>";
  EXPECT_EQ(xml_text(xml + "<b>x</b><c/>", "b"), "x");
}

}  // namespace
}  // namespace dohle::objects
