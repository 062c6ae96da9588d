// The type, length and scale of a PostgreSQL column as its JDBC driver reports them, for column.propagate.source.type.
#pragma once

#include "connectors/debezium/postgres/column_codec.h"
#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/table_layout.h"

namespace dohle::connect::debezium {

// Sets type_name, length and scale. Arrays and domains have the length and scale of their underlying type.
void describe_type(const Relation::Column& column, const TypeCatalog& types, SourceColumn& out);

}  // namespace dohle::connect::debezium
