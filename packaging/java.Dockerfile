# The image with a JRE and Apache's Connect runtime: docs/JAVA-PLUGINS.md
ARG IMAGE=dohle

FROM $IMAGE AS jre
USER root
RUN apt-get update && apt-get install -y --no-install-recommends default-jre-headless && rm -rf /var/lib/apt/lists/*

FROM jre AS jars
RUN apt-get update && apt-get install -y --no-install-recommends maven && /opt/kafka/bin/connect-get-jars.sh /opt/kafka/libs

FROM jre
COPY --from=jars /opt/kafka/libs /opt/kafka/libs
ENV CONNECT_JAVA_LIBS=/opt/kafka/libs CONNECT_PLUGIN_PATH=/opt/kafka/plugins
USER appuser
