package io.milena.sql.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.sql.client.SqlClient;
import io.milena.sql.scaling.Shop.Result;
import io.milena.tier.S3Server;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Two servers share their checkpoints in a bucket, and take over from each other under load. */
@Tag("sql")
@Isolated
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class FailoverIT {

  private static final Result[] RESULTS = {Result.TOTALS, Result.TIERS, Result.ENRICHED};

  @Test
  void standbyContinuesTheQueriesOfAServerThatDiesHangsOrStops(@TempDir Path directory)
      throws Exception {
    try (SecuredNode node = new SecuredNode(directory);
        S3Server bucket = new S3Server(S3Server.Kind.MINIO)) {
      SqlServerProcess first = server(node, "first");
      SqlServerProcess second = server(node, "second");
      String[] options = {
        node.login(),
        "-o",
        "checkpoints.url=s3://" + S3Server.BUCKET + "/sql",
        "-o",
        "checkpoints.endpoint=" + bucket.endpoint() + "?region=us-east-1"
      };
      first.start(node.login());
      try (Admin admin = first.admin()) {
        SqlClient ana = first.createUser(admin, "ana");
        try (Shop shop = new Shop(first, ana)) {
          for (Result result : RESULTS) {
            ana.execute("CREATE " + result.definition());
          }
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);

          // The queries move from the server's own directory to the bucket.
          first.command(0, "sql stop");
          first.start(options);
          second.start(options);
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);
          assertThat(second.command(0, "sql status")).contains("a standby");
          assertThat(second.command(0, "sql", node.login(), "SHOW QUERIES"))
              .contains("CTAS_ANA_TOTALS_1");

          long killedNanos = System.nanoTime();
          first.kill();
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);
          Duration outage = Duration.ofNanos(System.nanoTime() - killedNanos);
          System.out.println("The results continued after " + outage);

          first.start(options);
          ProcessHandle hanging = second.process().orElseThrow();
          new Scripts(Map.of()).run(0, "kill -STOP " + hanging.pid());
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);
          new Scripts(Map.of()).run(0, "kill -CONT " + hanging.pid());
          Await.await("the replaced server restarts as a standby")
              .atMost(Duration.ofMinutes(2))
              .ignoreException(NoSuchFileException.class)
              .until(() -> !hanging.isAlive() && second.directory().readEndpoint().isStandby());
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);

          first.command(0, "sql stop");
          shop.awaitProgress(Result.TOTALS, Result.ENRICHED);
          shop.verify(directory, RESULTS);
          assertThat(second.consume("_milena-sql-default"))
              .anyMatch(entry -> entry.key().startsWith("backup/"));
          assertThat(outage).isLessThan(Duration.ofSeconds(30));
        }

        admin
            .deleteAcls(
                List.of(
                    new AclBindingFilter(
                        new ResourcePatternFilter(ResourceType.TOPIC, "ana", PatternType.PREFIXED),
                        AccessControlEntryFilter.ANY)))
            .all()
            .get();
        second.awaitFailure(Result.TOTALS.sink(), "uthoriz");
      }
      second.client().execute("TERMINATE ALL");
      try (S3Client s3 = bucket.client()) {
        assertThat(s3.listObjectsV2(list -> list.bucket(S3Server.BUCKET)).contents())
            .map(S3Object::key)
            .filteredOn(key -> !key.contains("/backups/")) // They are kept for restore points.
            .containsExactly(
                "sql/service-default/"
                    + second.client().info().findPath("kafkaClusterId").asText()
                    + "/active.json");
      }
    }
  }

  private static SqlServerProcess server(SecuredNode node, String name) {
    SqlServerProcess server = node.server(name);
    server.expectErrors(""); // Flink and the clients log the faults that this test causes.
    server.setEnvironment(
        Map.of(
            "AWS_EC2_METADATA_DISABLED", "true",
            "AWS_CONFIG_FILE", "/dev/null",
            "AWS_SHARED_CREDENTIALS_FILE", "/dev/null",
            "AWS_SESSION_TOKEN", "",
            "AWS_REGION", "us-east-1",
            "AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY", S3Server.SECRET_KEY));
    return server;
  }
}
