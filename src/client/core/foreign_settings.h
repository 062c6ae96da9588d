// The settings of librdkafka and of Java's clients that this client has under another name, or not at all.
#pragma once

#include <string>
#include <string_view>

#include <client/client_config.h>

#include "core/setting_names.h"

namespace dohle::client {

// Replaces librdkafka's names and values by ours. If both names are set, ours wins. A value that cannot be converted is
// kept, so that the reader of the setting rejects it.
[[nodiscard]] Properties translate_librdkafka(Properties properties);

// Our name for librdkafka's `name`; `name` itself if it is not an alias.
[[nodiscard]] std::string translated_name(std::string_view name, const Properties& properties);
[[nodiscard]] SettingNames librdkafka_aliases();
// A setting of `properties` that shows that they were written for librdkafka; empty if there is none.
[[nodiscard]] std::string_view librdkafka_setting_in(const Properties& properties);

// What to do instead of using a setting that is not supported; empty for any other name.
[[nodiscard]] std::string_view replacement_advice(std::string_view name);

}  // namespace dohle::client
