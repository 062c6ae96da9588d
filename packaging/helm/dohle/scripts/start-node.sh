#!/bin/bash
# Starts a broker or controller. Adds what differs between the pods of a StatefulSet to the variables that the image reads.
# shellcheck source=/dev/null
. /etc/kafka/chart/credentials.sh

# Helm's own check needs a running release, so it misses a reinstallation, a rollback and tools that only render the chart.
# With another quorum, a node could follow an empty or outdated metadata log, and delete the partitions that it does not list.
layout=$(</etc/kafka/chart/layout)
recorded=/var/lib/kafka/data/chart-layout
if [ ! -s "$recorded" ]; then
  echo "$layout" >"$recorded"
elif [ "$(<"$recorded")" != "$layout" ]; then
  die "This volume belongs to a cluster with $(<"$recorded"), but the release has $layout. Restore those values, or delete all volume claims to start an empty cluster."
fi

ordinal=${POD_NAME##*-}
export KAFKA_NODE_ID=$((FIRST_NODE_ID + ordinal))

roles=() listeners=() advertised=()
if [ -n "${BROKER_LISTENERS:-}" ]; then
  roles+=(broker) listeners+=("$BROKER_LISTENERS") advertised+=("$BROKER_ADVERTISED_LISTENERS")
fi
if [ -n "${EXTERNAL_HOST:-}" ]; then
  host=${EXTERNAL_HOST//"{id}"/$KAFKA_NODE_ID}
  [[ $host != *:* ]] || host=[$host]
  advertised+=("EXTERNAL://$host:${EXTERNAL_PORT:-$((EXTERNAL_FIRST_PORT + ordinal))}")
fi
if [ "$ordinal" -lt "$CONTROLLERS" ]; then
  roles+=(controller) listeners+=("$CONTROLLER_LISTENER") advertised+=("$CONTROLLER_ADVERTISED_LISTENER")
fi
IFS=,
export KAFKA_PROCESS_ROLES="${roles[*]}" KAFKA_LISTENERS="${listeners[*]}" KAFKA_ADVERTISED_LISTENERS="${advertised[*]}"
unset IFS

# A broker without a rack would silently break the placement of replicas.
[ -n "${KAFKA_BROKER_RACK-unused}" ] || die "rack.enabled is set, but this pod does not have the label that rack.label names."

first_users=()
if [ -d "$USERS" ]; then
  jaas=$(jaas_of node)
  for listener in CLIENT REPLICATION CONTROLLER EXTERNAL; do
    [[ $listener != EXTERNAL || -n ${EXTERNAL_HOST:-} ]] || continue
    export "KAFKA_LISTENER_NAME_${listener}_SCRAM___SHA___512_SASL_JAAS_CONFIG=$jaas"
  done
  # The provisioning Job creates the other users, so that a mistake in one of them cannot keep a node from starting.
  # All nodes use one salt: a handshake would fail if the first leader's credential replaced a different one in the middle of it.
  first_users=(--add-scram "SCRAM-SHA-512=[name=node,salt=$(printf %s "$CLUSTER_ID" | base64),password=$(password_of node)]")
fi
write_admin_properties
if [ -n "${TLS_KEY_ENTRIES:-}" ]; then
  read -ra entries <<<"$TLS_KEY_ENTRIES"
  bash /etc/kafka/chart/renew-stores.sh /etc/kafka/secrets/tls /opt/kafka/config "$TLS_CA_OVERLAP_SECONDS" "${entries[@]}"
fi

/etc/kafka/docker/configure
if [ ! -e "$KAFKA_LOG_DIRS/meta.properties" ]; then
  dohle storage format --cluster-id "$CLUSTER_ID" --config /opt/kafka/config/server.properties "${first_users[@]}"
fi
exec /etc/kafka/docker/launch
