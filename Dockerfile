# Dohle, with the scripts, paths and variables of other images of Kafka: docs/DOCKER.md
#
#   make image                 on Debian 12, takes the binary that `make build` makes
#   docker build -t dohle .    compiles this checkout; needs nothing but Docker

FROM debian:12-slim AS runtime
# The server's libraries, and the programs that health checks call.
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates libcurl4 libisal2 libldap-2.5-0 libmariadb3 libmimalloc2.0 libodbc2 libpq5 libspdlog1.10 libsqlite3-0 libssl3 \
    busybox curl netcat-openbsd procps \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/*
# A named volume takes its owner from the image, so the data directories of other images exist too.
# They also belong to the group root, in which a container with any other user runs.
RUN useradd --uid 1000 --create-home --shell /bin/bash appuser \
 && install -d -o appuser -g root -m 775 /opt/kafka /opt/kafka/config /etc/kafka /etc/kafka/docker /etc/kafka/secrets /mnt/shared/config \
    /var/lib/kafka /var/lib/kafka/data /var/lib/kafka/cluster /var/log/kafka /bitnami /bitnami/kafka /bitnami/kafka/data /kafka /kafka/data /data \
    /tmp/kafka-logs /tmp/kraft-combined-logs
ENV KAFKA_HOME=/opt/kafka
EXPOSE 9092 8081 8082 8083 9000
VOLUME /var/lib/kafka/data
CMD ["/etc/kafka/docker/run"]
COPY LICENSE /opt/kafka/
COPY bin /opt/kafka/bin
COPY --chown=appuser:root config /opt/kafka/config
COPY --chown=appuser:root docker /etc/kafka/docker
RUN /etc/kafka/docker/install-commands /usr/local/bin /usr/bin /bin
USER appuser
# A published port reaches the container's own address, so a node that is started with an example file must listen there.
RUN sed -i '/^listeners=/s|//localhost:|//:|g' /opt/kafka/config/server.properties /opt/kafka/config/controller.properties

FROM runtime AS prebuilt
COPY build/image /opt/kafka
RUN ["dohle", "--version"]

FROM debian:12-slim AS build
WORKDIR /dohle
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY tools/dev/packages.sh tools/dev/debian-packages.txt tools/dev/toolchain.yml tools/dev/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates \
 && micromamba create --yes --prefix /opt/toolchain --file tools/dev/toolchain.yml \
 && cd /opt/toolchain/bin && ln -s "$PWD/cmake" "$PWD/node" "$PWD/npm" "$PWD/python3" /usr/local/bin
RUN tools/dev/packages.sh tools/dev/debian-packages.txt
COPY . .
# The number of compilers; by default it follows the cores and the memory, of which a virtual machine may have little.
ARG JOBS
RUN --mount=type=cache,target=/ccache CCACHE_DIR=/ccache cmake --preset release -DDOHLE_TESTS=OFF \
 && CCACHE_DIR=/ccache tools/dev/build.py dohle && strip build/release/dohle

FROM runtime
COPY --from=build /dohle/build/release/dohle /opt/kafka/bin/dohle
RUN ["dohle", "--version"]
