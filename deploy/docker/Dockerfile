# An image that runs one node. It supports the environment variables, paths and scripts of apache/kafka and confluentinc/cp-kafka
# (deploy/README.md). The build context must contain exactly one Linux release archive (docs/operations/install.md):
#   mvn -Prelease package && docker build -f deploy/docker/Dockerfile -t milena target
#   docker run -p 127.0.0.1:9092:9092 -v milena:/var/lib/kafka/data milena
ARG BASE_IMAGE=debian:bookworm-slim

FROM $BASE_IMAGE AS unpack
COPY milena-*-linux-*.tar.gz /archive/
RUN mkdir /opt/milena && tar -xzf /archive/* -C /opt/milena --strip-components=1

FROM $BASE_IMAGE
# Health checks of compose files call nc.
RUN command -v nc || { apt-get update && apt-get install -y --no-install-recommends netcat-openbsd && rm -rf /var/lib/apt/lists/*; }
COPY --from=unpack /opt/milena /opt/milena
ENV MILENA_DATA=/var/lib/kafka/data PATH=/opt/milena/bin:/opt/kafka/bin:/opt/milena/runtime/bin:$PATH
ENV MILENA_SQL_DATA=/var/lib/kafka/sql/data MILENA_SQL_LIBRARIES=/var/lib/kafka/sql/libraries
# Messages suggest 'bin/milena', so the link makes that path valid in the working directory.
RUN /opt/milena/deploy/docker/install.sh && ln -s /opt/milena/bin/milena /opt/kafka/bin/milena
# Testcontainers writes files to the working directory.
WORKDIR /opt/kafka
USER 1000
VOLUME /var/lib/kafka/data
EXPOSE 9092 19092 8080
# There is no entry point, so arguments after the image name are a command, such as milena topics list. Each script execs the next,
# and the last one execs the node, so the node receives SIGTERM.
CMD ["/etc/kafka/docker/run"]
