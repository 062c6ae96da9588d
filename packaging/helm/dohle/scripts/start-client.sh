#!/bin/bash
# Starts Connect, the registry or the REST proxy as a SCRAM user: start-client.sh USER JAAS_VARIABLE
# shellcheck source=/dev/null
. /etc/kafka/chart/credentials.sh
jaas=$(jaas_of "$1")
export "$2=$jaas"
exec /etc/kafka/docker/run
