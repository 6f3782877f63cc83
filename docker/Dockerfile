# docker build -f docker/Dockerfile -t muir .
# With --build-arg PROGRAM=given the image gets the build/muir that `./dev build` has made, on Debian 12 too.
# With --target strimzi it is the image for Strimzi's operator (docs/start/strimzi.md).
# With --target tools it also has Java and Apache Kafka's own tools (docs/start/containers.md).
ARG PROGRAM=compiled

FROM scratch AS given
COPY build/muir /src/build/muir

FROM debian:12-slim AS compiled
WORKDIR /src
COPY compat-tests/harness/packages.sh .
RUN bash -euc '. ./packages.sh; install_packages build'
COPY . .
# The context has no .git, so `muir --version` names the commit of this argument.
ARG COMMIT=
RUN cmake --preset release -DMUIR_COMMIT="$COMMIT" \
 && cmake --build --preset release --target muir \
 && strip build/muir

FROM ${PROGRAM} AS program

FROM debian:12-slim AS base
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates libboost-json1.81.0 libboost-url1.81.0 libfmt9 \
    libcurl4 libgssapi-krb5-2 liblz4-1 libpugixml1v5 libre2-9 libsasl2-2 libsasl2-modules libsasl2-modules-db \
    libsnappy1v5 libspdlog1.10 libssl3 libzstd1 zlib1g \
    curl jq net-tools netcat-openbsd openssl procps wget \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 1000 --gid 0 --home-dir /var/lib/kafka --no-create-home --shell /usr/sbin/nologin kafka \
 # The user of Apache's and Confluent's images, whom compose files name.
 && groupadd --gid 1000 appuser \
 && useradd --non-unique --uid 1000 --gid 0 --groups appuser --no-create-home --shell /bin/bash appuser \
 # Group 0 may write there too: platforms that choose a user of their own give it that group.
 && install --directory --owner=1000 --group=0 --mode=0775 /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka \
    /bitnami/kafka/data /etc/kafka /etc/kafka/secrets /mnt/shared/config /tmp/kafka-logs /tmp/kraft-combined-logs
COPY --from=program /src/build/muir /usr/local/bin/muir

# The operator passes its start script as the argument, so this image has no entry point.
FROM base AS strimzi
RUN usermod --uid 1001 kafka
COPY docker/strimzi/ /opt/kafka/
ENV KAFKA_HOME=/opt/kafka
USER 1001:0
WORKDIR /opt/kafka
CMD ["/opt/kafka/kafka_run.sh"]

FROM base AS muir
COPY docker/scripts cmake/package/kafka-scripts /usr/local/lib/muir/
RUN bash /usr/local/lib/muir/install
USER 1000:0
WORKDIR /var/lib/kafka
VOLUME /var/lib/kafka/data
EXPOSE 9092
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s CMD ["muir", "health", "--env-config=auto"]
ENTRYPOINT ["muir-entrypoint"]
CMD ["broker", "--env-config=auto", "--format-if-needed"]

# kafka-jars fetches the jars from Maven Central, and compares them with jars.sha256.
FROM debian:12-slim AS jars
RUN apt-get update && apt-get install --yes --no-install-recommends maven
COPY compat-tests/harness/kafka-jars compat-tests/harness/java/pom.xml compat-tests/harness/java/jars.sha256 /src/
RUN jars=$(/src/kafka-jars /src) \
 && mkdir /libs \
 && cd "$jars" \
 && sha256sum --check --quiet --strict /src/jars.sha256 \
 && install --mode=0644 $(cut --characters=67- /src/jars.sha256) /libs

FROM muir AS tools
USER 0:0
RUN apt-get update \
 && apt-get install --yes --no-install-recommends openjdk-17-jre-headless \
 && rm -rf /var/lib/apt/lists/*
COPY --from=jars /libs /opt/kafka/libs
COPY docker/tools /opt/kafka/tools
RUN bash /opt/kafka/tools/install-tools
USER 1000:0

# Without --target, the last stage is built.  buildah leaves containers behind if it has no instruction.
FROM muir
LABEL org.opencontainers.image.title=Muir
