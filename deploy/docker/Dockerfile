# One node in a container, where what is written for apache/kafka and confluentinc/cp-kafka finds its variables, paths and scripts
# (deploy/README.md). From the root of the repository: docker build -f deploy/docker/Dockerfile -t milena .
#   docker run -p 9092:9092 -v milena:/var/lib/kafka/data milena
FROM maven:3-eclipse-temurin-25 AS build
WORKDIR /src
COPY pom.xml .
COPY src/main src/main
RUN mvn -B -ntp -Dmaven.test.skip=true package

FROM eclipse-temurin:25-jdk
# Health checks of compose files call nc.
RUN apt-get update && apt-get install -y --no-install-recommends netcat-openbsd && rm -rf /var/lib/apt/lists/*
WORKDIR /opt/milena
COPY --from=build /src/target/milena-*.jar target/
COPY --from=build /src/target/lib target/lib
COPY --from=build /src/target/connect target/connect
COPY config config
COPY bin bin
COPY deploy/docker deploy/docker
COPY deploy/kubernetes/start-pod.sh deploy/kubernetes/
ENV MILENA_BUILD=off MILENA_DATA=/var/lib/kafka/data PATH=/opt/milena/bin:/opt/kafka/bin:$PATH
# The caches for fast starts; a node runs without them too.
RUN deploy/docker/install.sh && bin/milena prepare
# Testcontainers writes files where it is.
WORKDIR /opt/kafka
USER 1000
VOLUME /var/lib/kafka/data
EXPOSE 9092 19092 8080
# No entry point: what follows the image's name is a command, such as milena topics list. Each script becomes the next one's process
# and in the end the node's, so SIGTERM reaches it.
CMD ["/etc/kafka/docker/run"]
