// Indexes the parts of unions, so that validation skips those that a value cannot match.
#pragma once

#include <deque>

#include <formats/json_schema/node.h>

namespace dohle::registry::json_schema {

// Sets Node::discriminator, after references have been resolved. The work is bounded; a union may stay without one.
void add_discriminators(std::deque<Node>& nodes);

}  // namespace dohle::registry::json_schema
