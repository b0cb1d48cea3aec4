package io.milena.connect.dryrun;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.utils.Utils;

/**
 * Connects to the cluster that a file names for Debezium's schema history. Published files contain
 * an address such as {@code kafka:9092}, which neither validation nor sampling uses.
 */
final class SchemaHistoryCheck {

  private static final String SERVERS = "schema.history.internal.kafka.bootstrap.servers";
  private static final int TIMEOUT_MS = 10_000;

  private SchemaHistoryCheck() {}

  static void run(PipelineDryRun dryRun) throws InterruptedException {
    if (!dryRun.pipeline.settings().containsKey(SERVERS)) {
      return;
    }
    Map<String, Object> client =
        new HashMap<>(
            Utils.entriesWithPrefix(dryRun.settings, "schema.history.internal.producer."));
    client.putIfAbsent(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, dryRun.setting(SERVERS));
    try {
      dryRun.inConnector(() -> {
        Admin admin = Admin.create(client);
        try {
          return admin
              .describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MS))
              .clusterId()
              .get();
        } finally {
          admin.close(Duration.ZERO);
        }
      });
    } catch (ExecutionException failure) {
      dryRun.fault(
          Finding.Step.TOPICS,
          SERVERS,
          "cannot connect to %s for the schema history (%s): remove this line to use the worker's cluster and credentials"
              .formatted(dryRun.setting(SERVERS), Causes.summary(failure)));
    }
  }
}
