package io.milena;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the container image's scripts with the jar built by Maven, in a directory tree with the
 * image's layout. It requires root on Linux, but no container engine.
 */
@Timeout(300)
@Tag("extended")
class ContainerIT {

  /**
   * Starts the node as Testcontainers starts apache/kafka: the command waits for a script that sets
   * the advertised listeners and runs the image's start script, and a log line signals readiness.
   * It then runs the commands that health checks and init containers in Compose files use.
   */
  private static final String TESTCONTAINERS =
      """
      set -e
      script=/tmp/testcontainers_start.sh
      sh -c "while [ ! -f $script ]; do sleep 0.1; done; $script" > /tmp/log 2>&1 &
      printf '%s\\n' '#!/bin/bash' \\
        'export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://broker:9093' \\
        '/etc/kafka/docker/run ' > /tmp/new
      chmod 777 /tmp/new
      mv /tmp/new $script
      until grep -q 'Transitioning from RECOVERY to RUNNING' /tmp/log; do
        kill -0 $! || { cat /tmp/log; exit 1; }
        sleep 0.1
      done
      /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092
      cub kafka-ready -b broker:9093 1 20
      kafka-topics --bootstrap-server localhost:9092 --create --if-not-exists --topic orders
      kafka-topics --bootstrap-server localhost:9092 --list
      ls -d /var/lib/kafka/data/partitions/orders-0
      """;

  @TempDir Path directory;

  private String simulate(String... arguments) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of("deploy/docker/simulate.sh", directory.resolve("container").toString()));
    command.addAll(List.of(arguments));
    File output = directory.resolve("output").toFile();
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output).start();
    try {
      assertThat(process.waitFor(280, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    return "exit code " + process.exitValue() + "\n" + Files.readString(output.toPath());
  }

  @Test
  void supportsStartupAndToolsOfKafkaImage() throws Exception {
    String trial = simulate("true");
    assumeTrue(trial.startsWith("exit code 0"), "no tree like the image's can be made: " + trial);

    assertThat(
            simulate(
                "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw",
                "KAFKA_NODE_ID=1",
                "KAFKA_PROCESS_ROLES=broker,controller",
                "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094",
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "KAFKA_INTER_BROKER_LISTENER_NAME=BROKER",
                "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER",
                "KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094",
                "KAFKA_HEAP_OPTS=-Xmx256M",
                "bash",
                "-c",
                TESTCONTAINERS))
        .startsWith("exit code 0")
        .containsSubsequence(
            "localhost:9092 (id: 1",
            "broker:9093 (id: 1",
            "created: orders",
            "\norders\n",
            "/var/lib/kafka/data/partitions/orders-0");
  }
}
