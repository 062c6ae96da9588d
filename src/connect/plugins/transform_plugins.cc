// The transforms and predicates that there are. A new one is a line here.
#include <connect/plugins.h>

#include "connectors/debezium/transforms/debezium_transforms.h"
#include "transforms/predicates.h"
#include "transforms/transforms.h"

namespace dohle::connect {

const std::vector<TransformPlugin>& transform_plugins() {
  using enum Part;
  static const std::vector<TransformPlugin> kPlugins{
      by_logical_table_router(),
      cast(kKey),
      cast(kValue),
      drop_headers(),
      extract_field(kKey),
      extract_field(kValue),
      extract_new_record_state(),
      filter(),
      flatten(kKey),
      flatten(kValue),
      header_from(kKey),
      header_from(kValue),
      hoist_field(kKey),
      hoist_field(kValue),
      insert_field(kKey),
      insert_field(kValue),
      insert_header(),
      mask_field(kKey),
      mask_field(kValue),
      outbox_event_router(),
      regex_router(),
      replace_field(kKey),
      replace_field(kValue),
      set_schema_metadata(kKey),
      set_schema_metadata(kValue),
      timestamp_converter(kKey),
      timestamp_converter(kValue),
      timestamp_router(),
      unwrap_from_envelope(),
      value_to_key(),
  };
  return kPlugins;
}

const std::vector<PredicatePlugin>& predicate_plugins() {
  static const std::vector<PredicatePlugin> kPlugins{has_header_key(), record_is_tombstone(), topic_name_matches()};
  return kPlugins;
}

}  // namespace dohle::connect
