// Interprets S3's responses, which are untrusted. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <http/client.h>
#include <objects/object_store.h>

namespace dohle::objects {

// Nothing for a success. If `has_xml_body`, an error inside a response with status 200 counts. `name` is
// "s3://bucket/key", for messages.
[[nodiscard]] std::optional<Error> error_in(const http::ClientResponse& response, bool has_xml_body,
                                            std::string_view name);
// The code of an error response, such as "NoSuchKey"; empty if it has none.
[[nodiscard]] std::string error_code_in(const http::ClientResponse& response);
// Of ListObjectsV2. Nothing if the listing is incomplete or not valid.
[[nodiscard]] std::optional<ListPage> parse_listing(std::string_view xml);
// The same of ListObjectVersions: all versions, each with its id as the ETag. The token has the version's
// marker, a line break, and the key's marker.
[[nodiscard]] std::optional<ListPage> parse_versions(std::string_view xml);

}  // namespace dohle::objects
