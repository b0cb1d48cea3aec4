# An image that runs one node. It supports the environment variables, paths and scripts of apache/kafka and confluentinc/cp-kafka
# (deploy/README.md). Build it from the repository root: docker build -f deploy/docker/Dockerfile -t milena .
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
# 'prepare' creates the startup caches. They are optional, but make the node start faster.
RUN deploy/docker/install.sh && bin/milena prepare
# Testcontainers writes files to the working directory.
WORKDIR /opt/kafka
USER 1000
VOLUME /var/lib/kafka/data
EXPOSE 9092 19092 8080
# There is no entry point, so arguments after the image name are a command, such as milena topics list. Each script execs the next,
# and the last one execs the node, so the node receives SIGTERM.
CMD ["/etc/kafka/docker/run"]
