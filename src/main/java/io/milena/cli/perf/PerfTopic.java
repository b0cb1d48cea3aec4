package io.milena.cli.perf;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Prepares the topic and the records of {@code perf produce}. */
final class PerfTopic {

  /** An arbitrary fixed seed, so that every run sends the same bytes. */
  private static final long PAYLOAD_SEED = 20_261_121L;

  private static final int LETTERS = 26;

  private PerfTopic() {}

  /**
   * Validates a count option.
   *
   * @throws CliException if the value is less than 1
   */
  static void checkPositive(String option, long value) {
    if (value < 1) {
      throw CliException.usage(option + " must be at least 1");
    }
  }

  /** Creates the topic if it does not exist. */
  static void ensure(Connection connection, String topic, int partitions) {
    try (Admin admin = connection.admin()) {
      Failures.await(
          admin
              .createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty())))
              .all(),
          "create topic '" + topic + "'");
    } catch (CliException e) {
      if (e.exitCode() != ExitCode.CONFLICT) {
        throw e;
      }
    }
  }

  /**
   * Returns random letters, which compress like the payload of Kafka's producer performance test.
   */
  static byte[] payload(int sizeBytes) {
    Random random = new Random(PAYLOAD_SEED);
    byte[] payload = new byte[sizeBytes];
    for (int at = 0; at < sizeBytes; at++) {
      payload[at] = (byte) ('A' + random.nextInt(LETTERS));
    }
    return payload;
  }
}
