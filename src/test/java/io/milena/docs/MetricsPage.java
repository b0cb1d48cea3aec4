package io.milena.docs;

import static io.milena.docs.Markdown.code;
import static io.milena.docs.Markdown.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.connect.http.PipelineCollector;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.network.TestCertificates;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.sql.http.QueryCollector;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.http.ServiceHealth;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Generates the metrics reference by scraping a node. A metric without samples is missing from a
 * scrape, so the node gets a workload, and the names in the source code are checked for
 * completeness.
 */
final class MetricsPage {
  private static final String INTRODUCTION =
      """
      # Metrics

      Every node serves its metrics at `GET /metrics` on its HTTP port, in the Prometheus format, or in OpenMetrics if the `Accept` header
      requests it. [Monitor a cluster](../operations/monitor.md) explains which of them to watch.

      A metric is omitted while it has no samples. Micrometer's standard `jvm_*`, `process_*` and `system_*` metrics are also served.
      Only a node with a [bucket](../operations/tiered-storage.md) has the `milena_tier_*` metrics.

      The node measures lag and jobs, and queries the metadata quorum, at most every 5 s. A scrape waits at most one second for these, and then
      returns the last known values. If a partition's leader does not respond, its lag keeps the previous value for one minute and is then
      omitted. The metrics of a group come from its coordinator, which reports up to 1,000 groups and 10,000 partitions of share groups.

      The heap limits the number of series. With 512 MiB, a metric has up to about 10,000, and fewer while the heap is nearly full. The lag is
      measured for up to 16,000 partitions of groups. Both limits grow with the heap, and `milena_metrics_omitted_series` counts what exceeds them.
      """;
  private static final Path SOURCES = Path.of("src/main/java/io/milena");
  private static final Pattern DECLARED_NAME = Pattern.compile("\"(milena[._][a-z._]+)\"");
  private static final Pattern FAMILY =
      Pattern.compile("(?m)^# HELP (milena_\\w+) (.*)\n# TYPE \\w+ (\\w+)\n(.*)");
  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  private MetricsPage() {}

  static Markdown generate(Path directory) throws Exception {
    Set<String> missing = declaredNames();
    SortedMap<String, List<String>> rows = new TreeMap<>(serviceMetrics());

    Map<String, String> settings =
        new HashMap<>(new TestCertificates(directory, "metrics").pem("CN=localhost"));
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0");
    settings.put("inter.broker.listener.name", "SSL");
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("milena.tier.url", "file:" + directory.resolve("bucket"));
    settings.put("milena.tier.interval", "1s");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    try (TestNode node = TestNode.start(directory.resolve("data"), settings);
        Admin admin = node.admin();
        var producer = node.producer(Map.of("client.id", "limited"));
        var worker =
            new KafkaShareConsumer<>(
                Map.<String, Object>of("bootstrap.servers", node.bootstrap(), "group.id", "mailer"),
                new StringDeserializer(),
                new StringDeserializer());
        HttpClient http = HttpClient.newHttpClient()) {
      createResources(admin);
      producer.send(new ProducerRecord<>("corrupt", "value")).get();
      Path segment = directory.resolve("data/partitions/corrupt-0/%020d.log".formatted(0));
      Files.write(segment, new byte[(int) Files.size(segment)], StandardOpenOption.WRITE);
      Commands.run(1, "scrub", "--start", "--wait", "--bootstrap=" + node.bootstrap());
      rows.putAll(clusterMetrics(directory, node));
      worker.subscribe(List.of("orders"));
      HttpRequest scrape = HttpRequest.newBuilder(URI.create(node.http() + "/metrics")).build();
      try {
        Await.until(
            () -> {
              producer.send(new ProducerRecord<>("orders", "value")).get();
              worker.poll(Duration.ofMillis(10));
              rows.putAll(parse(http.send(scrape, BodyHandlers.ofString()).body()));
              missing.removeIf(name ->
                  Stream.of("", "_total", "_seconds")
                      .anyMatch(suffix -> rows.containsKey(name + suffix)));
              return missing.isEmpty();
            },
            "every metric has a sample");
      } catch (AssertionError timeout) {
        throw new AssertionError("Extend the workload in MetricsPage for " + missing, timeout);
      }
    }
    return new Markdown()
        .block(INTRODUCTION)
        .table(List.copyOf(rows.values()), "Metric", "Type", "Labels", "Description");
  }

  /** Scrapes a cluster with a link, because a single node has no samples of these metrics. */
  private static Map<String, List<String>> clusterMetrics(Path directory, TestNode source)
      throws Exception {
    try (TestNode first =
            TestNode.start(directory.resolve("first"), Map.of("milena.http", "127.0.0.1:0"));
        TestNode second =
            TestNode.start(
                directory.resolve("second"),
                Map.of("milena.cluster.join", first.bootstrap(), "milena.http", "127.0.0.1:0"));
        Admin admin = first.admin();
        HttpClient http = HttpClient.newHttpClient()) {
      TestNode.createTopics(
          admin, List.of(first, second), List.of(new NewTopic("orders", 1, (short) 2)));
      Commands.run(
          0,
          "link",
          "create",
          "old",
          "--topics=mirrored",
          "--from=" + source.bootstrap(),
          "--bootstrap=" + first.bootstrap());
      Map<String, List<String>> rows = new HashMap<>();
      List<String> awaited =
          List.of(
              "milena_replication_round_trip_seconds",
              "milena_quorum_link_failed",
              "milena_link_lag_offsets");
      Await.until(
          () -> {
            for (TestNode node : List.of(first, second)) {
              HttpRequest scrape =
                  HttpRequest.newBuilder(URI.create(node.http() + "/metrics")).build();
              rows.putAll(parse(http.send(scrape, BodyHandlers.ofString()).body()));
            }
            return rows.keySet().containsAll(awaited);
          },
          "the nodes report " + awaited);
      return rows;
    }
  }

  /** Collects from given reports, because a worker and a SQL server are separate processes. */
  private static Map<String, List<String>> serviceMetrics() throws IOException {
    PipelineStatus pipeline =
        new PipelineStatus(
            "shop",
            "",
            "",
            List.of(),
            "",
            0,
            Map.of(),
            "",
            List.of(),
            new PipelineHealth(0, 0, List.of()));
    Overview workers =
        Overview.of(
            List.of(new WorkerReport("worker", false, false, List.of(), List.of(pipeline))));
    ServiceHealth service =
        new ServiceHealth(
            "default",
            1,
            List.of(new QueryHealth("REVENUE", "running", 0L, 0L, 0, 0, 0, 0, false, false)));
    PrometheusRegistry registry = new PrometheusRegistry();
    registry.register(
        new PipelineCollector(
            () -> CompletableFuture.completedFuture(null),
            () -> Map.of(new WorkerGroup(WorkerGroup.DEFAULT), workers)));
    registry.register(new QueryCollector(() -> List.of(service)));
    ByteArrayOutputStream scrape = new ByteArrayOutputStream();
    new PrometheusTextFormatWriter(false).write(scrape, registry.scrape());
    return parse(scrape.toString(StandardCharsets.UTF_8));
  }

  private static void createResources(Admin admin) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic("orders", 1, (short) 1),
                new NewTopic("mirrored", 2, (short) 1),
                new NewTopic("corrupt", 1, (short) 1)))
        .all()
        .get();
    admin
        .alterConsumerGroupOffsets(
            "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
        .all()
        .get();
    ClientQuotaAlteration quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "limited")),
            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 100_000.0)));
    admin.alterClientQuotas(List.of(quota)).all().get();
  }

  /** Returns the table row of each metric in a scrape, by name. */
  private static Map<String, List<String>> parse(String scrape) {
    return FAMILY
        .matcher(scrape)
        .results()
        .collect(
            Collectors.toMap(
                family -> family.group(1),
                family ->
                    List.of(
                        code(family.group(1)),
                        family.group(3),
                        labels(family.group(4)),
                        text(family.group(2)))));
  }

  private static String labels(String sample) {
    return LABEL
        .matcher(sample)
        .results()
        .map(label -> label.group(1))
        .filter(label -> !label.equals("le"))
        .map(Markdown::code)
        .collect(Collectors.joining(", "));
  }

  private static Set<String> declaredNames() throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> sources = Files.walk(SOURCES)) {
      for (Path source : sources.filter(MetricsPage::declaresMetrics).toList()) {
        DECLARED_NAME
            .matcher(Files.readString(source))
            .results()
            .forEach(name -> names.add(name.group(1).replace('.', '_')));
      }
    }
    assertThat(names).contains("milena_ready");
    return names;
  }

  private static boolean declaresMetrics(Path source) {
    return source.getParent().endsWith("http/metrics")
        || source.endsWith("TierMetrics.java")
        || (source.toString().endsWith("Collector.java") && source.getParent().endsWith("http"));
  }
}
