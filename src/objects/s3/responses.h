// Interprets S3's responses, which are untrusted. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <http/client.h>
#include <objects/object_store.h>

namespace dohle::objects {

// In each function, `name` is "s3://bucket/key", for messages.

// Nothing for a success. If `has_xml_body`, an error inside a response with status 200 counts.
[[nodiscard]] std::optional<Error> error_in(const http::ClientResponse& response, bool has_xml_body,
                                            std::string_view name);
// Of ListObjectsV2.
[[nodiscard]] Result<ListPage> parse_listing(std::string_view xml, std::string_view name);

}  // namespace dohle::objects
