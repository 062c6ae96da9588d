#!/bin/sh
# Fetches the jars of the tiers before they start. Otherwise tiers would spend their time limits waiting in turn for Maven.
# A tier reports the jars that could not be fetched.
for jars in libs tools connect jdbc-sink binlog h2 opensearch logging 3.9.1; do
  "$(dirname "$0")/../../tests/java/libs.sh" $jars >/dev/null || true
done
