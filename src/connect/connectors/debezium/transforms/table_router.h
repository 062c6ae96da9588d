// Debezium's ByLogicalTableRouter: sends the changes of several tables to one topic, and keeps their keys apart.
#pragma once

#include <connect/transform.h>

namespace dohle::connect {

[[nodiscard]] TransformPlugin by_logical_table_router();

}  // namespace dohle::connect
