package io.milena.fuzz;

import static io.milena.fuzz.FuzzCluster.NOBODY;
import static io.milena.fuzz.FuzzCluster.TENANT_PREFIX;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.connect.Scripts;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.sql.SqlServerProcess;
import io.milena.testing.process.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A long run of the {@link Fuzzer} on three nodes with a SQL server and a Connect worker. {@code
 * -Dmilena.fuzz.rounds=N} sets its length.
 */
@Tag("fuzz")
class ClusterFuzzIT {

  private static final int ROUNDS = Integer.getInteger("milena.fuzz.rounds", 20);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  @Seeded(blocksRelease = false)
  void noRequestCostsMoreThanItsSizeSuggests() throws Exception {
    long seed = Seeds.single();
    WorkerDirectory worker = new WorkerDirectory(directory.resolve("worker"));
    try (FuzzCluster cluster = new FuzzCluster()) {
      cluster.start(directory, 3);
      String bootstrap = cluster.nodes().getFirst().bootstrap();
      String credentials = cluster.administrator().write(directory.resolve("admin")).toString();
      try (SqlServerProcess sql = new SqlServerProcess(directory.resolve("sql"), bootstrap)) {
        sql.authenticateWith(cluster.administrator().settings());
        sql.start("--command-config", credentials);
        startWorker(worker, bootstrap, credentials);
        admitTenant(cluster, sql);
        List<Path> logs = new ArrayList<>(cluster.logs());
        logs.addAll(List.of(sql.directory().log(), worker.log()));
        long sqlPid = sql.process().orElseThrow().pid();
        long workerPid = Long.parseLong(Files.readString(worker.pid()).strip());
        try (Fuzzer fuzzer = new Fuzzer(cluster, logs, List.of(sqlPid, workerPid), seed)) {
          fuzzer.fuzzKafka(TENANT_PREFIX, ROUNDS);
          fuzzer.fuzzKafka(NOBODY, ROUNDS / 2);
          fuzzer.fuzzKafka(null, ROUNDS / 10);
          fuzzer.fuzzHttp(TENANT_PREFIX, ROUNDS / 2);
          fuzzer.fuzzHttp(NOBODY, ROUNDS / 10);
          fuzzer.fuzzHttp(null, ROUNDS / 10);
          fuzzer.finish(
              "seed %d, logs in %s".formatted(seed, directory),
              "Produce",
              "Fetch",
              "JoinGroup",
              "CreateTopics",
              "POST /jobs:take",
              "POST /ksql",
              "POST /query");
        }
      } finally {
        Scripts.killWorker(worker.path());
      }
    }
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void collidingNamesCostNoMoreThanTheirSizeSuggests() throws Exception {
    try (FuzzCluster cluster = new FuzzCluster()) {
      cluster.start(directory, 1);
      try (Fuzzer fuzzer = new Fuzzer(cluster, cluster.logs(), List.of(), 0)) {
        fuzzer.fuzzKafka(TENANT_PREFIX, 1); // Valid requests create the groups and coordinators.
        fuzzer.sendCollidingNames(NOBODY); // Other code builds the response to a denied request.
        cluster.allowClusterOperations(TENANT_PREFIX);
        fuzzer.sendCollidingNames(TENANT_PREFIX);
        fuzzer.finish("logs in " + directory);
      }
    }
  }

  private void startWorker(WorkerDirectory worker, String bootstrap, String credentials)
      throws Exception {
    Path pipelines = Files.createDirectories(directory.resolve("pipelines"));
    Scripts scripts =
        new Scripts(
            Map.of("MILENA_BOOTSTRAP", bootstrap, "MILENA_CONNECT_DATA", worker.path().toString()));
    scripts.run(0, "bin/milena connect grant " + pipelines, "--command-config", credentials);
    scripts.run(0, "bin/milena connect start --daemon --listen 127.0.0.1:" + FreePorts.next());
  }

  /** Lets the tenant send requests to the worker, and creates the stream that it queries. */
  private static void admitTenant(FuzzCluster cluster, SqlServerProcess sql) throws Exception {
    try (Admin admin = cluster.administrator().admin()) {
      for (AclOperation operation : List.of(AclOperation.READ, AclOperation.WRITE)) {
        SqlServerProcess.allow(admin, TENANT_PREFIX, operation, ResourceType.TOPIC, "connect-re");
      }
    }
    sql.client()
        .execute(
            "CREATE STREAM mine (v STRING) WITH (KAFKA_TOPIC = 'mine', VALUE_FORMAT = 'KAFKA')");
    // The first query loads most of Flink.
    SqlServerProcess.rows(sql.client(), "SELECT * FROM mine");
  }
}
