# Images that cannot be fetched where there is no container registry.  The context is the folder of Apache Kafka's jars.
ARG BASE

# The first process of each pod.
FROM ${BASE} AS pause
USER 65535
ENTRYPOINT ["sleep", "infinity"]

# Stands in for apache/kafka.  It has the same user, a command and no entry point, and Kafka's own wrapper for the variables.
FROM ${BASE} AS kafka
RUN apt-get update \
 && apt-get install --yes --no-install-recommends openjdk-17-jre-headless \
 && useradd --uid 1000 appuser \
 && install --directory --owner=1000 /opt/kafka/config /etc/kafka/docker /mnt/shared/config \
 && touch /etc/kafka/docker/server.properties /etc/kafka/docker/log4j2.yaml /etc/kafka/docker/tools-log4j2.yaml
COPY --chown=1000 *.jar /opt/kafka/libs/
USER 1000
ENV CLASSPATH=/opt/kafka/libs/* JDK_JAVA_OPTIONS="-Xmx512m -XX:TieredStopAtLevel=1 -Dlog4j2.level=INFO"
CMD ["sh", "-c", "java kafka.docker.KafkaDockerWrapper setup --default-configs-dir /etc/kafka/docker --mounted-configs-dir /mnt/shared/config --final-configs-dir /opt/kafka/config; exec java kafka.Kafka /opt/kafka/config/server.properties"]

# Stands in for Strimzi's image of Apache Kafka.  It has the same user, and the real jar of the config providers.
FROM kafka AS kafka-strimzi
USER 0
COPY --from=providers *.jar /opt/kafka/providers/
COPY --from=scripts *.sh /opt/kafka/
RUN useradd --uid 1001 --gid 0 kafka && ln -s /bin/true /opt/kafka/kafka_liveness.sh
USER 1001
ENV CLASSPATH=/opt/kafka/libs/*:/opt/kafka/providers/*
