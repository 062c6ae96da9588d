# The image with a JRE and Apache's Connect runtime: docs/JAVA-PLUGINS.md
ARG IMAGE=dohle

FROM $IMAGE AS jre
USER root
RUN apt-get update && apt-get install -y --no-install-recommends default-jre-headless && rm -rf /var/lib/apt/lists/*

FROM jre AS jars
RUN apt-get update && apt-get install -y --no-install-recommends maven && /opt/kafka/bin/connect-get-jars.sh /opt/kafka/libs

FROM jre
COPY --from=jars /opt/kafka/libs /opt/kafka/libs
# A default, because a variable would override the plugin.path of a mounted file.
RUN echo plugin.path=/opt/kafka/plugins >>/etc/kafka/docker/connect-distributed.properties
ENV CONNECT_JAVA_LIBS=/opt/kafka/libs
USER appuser
