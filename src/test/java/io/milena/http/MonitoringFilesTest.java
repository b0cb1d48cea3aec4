package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.network.TestCertificates;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies the metrics that the dashboard and the alerts in deploy/ select. */
class MonitoringFilesTest {

  /** Matches the name of a metric, but not the label {@code milena_cluster}. */
  private static final Pattern NAME =
      Pattern.compile("\\b(?!milena_cluster\\b)(?:milena|jvm|process)_\\w+");

  @Test
  void everyDashboardQuerySelectsOneCluster() throws Exception {
    List<String> queries =
        new ObjectMapper()
            .readTree(Path.of("deploy/grafana/milena.json").toFile())
            .findValuesAsText("expr");

    assertThat(queries).isNotEmpty();
    for (String query : queries) {
      NAME.matcher(query)
          .results()
          .forEach(name ->
              assertThat(query.substring(name.end()))
                  .as(query)
                  .startsWith("{milena_cluster=\"$cluster\""));
    }
  }

  @Test
  void everyReferencedMetricExists(@TempDir Path data) throws Exception {
    Set<String> named = new TreeSet<>();
    for (String file : List.of("deploy/grafana/milena.json", "deploy/prometheus/alerts.yaml")) {
      Matcher names = NAME.matcher(Files.readString(Path.of(file)));
      while (names.find()) {
        named.add(names.group());
      }
    }
    assertThat(named).hasSizeGreaterThan(15);
    // These need another process, or lost records. ReferencePagesTest verifies this page.
    String reference = Files.readString(Path.of("docs/reference/metrics.md"));
    named.removeIf(name ->
        name.matches(
                "milena_((replication_|quorum_)?link|pipeline|sql_query)_.*|milena_partition_corruptions_unrepaired")
            && reference.contains("`" + name + "`"));
    Map<String, String> settings =
        new HashMap<>(new TestCertificates(data, "metrics").pem("CN=localhost"));
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0");
    settings.put("inter.broker.listener.name", "SSL");
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("milena.tier.url", "file:" + data.resolve("bucket"));
    settings.put("milena.tier.interval", "1s");
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    try (TestNode node = TestNode.start(data.resolve("node"), settings);
        Admin admin = node.admin();
        HttpClients http = new HttpClients(node.http());
        var producer = node.producer(Map.of());
        var consumer = node.consumer(Map.of("group.id", "behind"))) {
      producer.send(new ProducerRecord<>("measured", "a")).get();
      consumer.commitSync(Map.of(new TopicPartition("measured", 0), new OffsetAndMetadata(0)));
      admin
          .alterShareGroupOffsets("queue", Map.of(new TopicPartition("measured", 0), 0L))
          .all()
          .get();
      System.gc(); // So that there is a pause to be measured.
      Await.until(
          () -> {
            Set<String> missing = new TreeSet<>(named);
            missing.removeAll(present(http.get("/metrics").body()));
            return missing.isEmpty();
          },
          "a metric for each of " + named);
    }
  }

  private static Set<String> present(String metrics) {
    return metrics
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split("[{ ]", 2)[0])
        .collect(Collectors.toSet());
  }
}
