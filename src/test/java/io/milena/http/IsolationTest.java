package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.TestNode;
import io.milena.storage.ForgedLogs;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that {@code read_committed} readers see only the committed transactions of an externally
 * written log.
 */
class IsolationTest {

  private static final long PRODUCER = 9;
  private static final short EPOCH = 0;

  private static MemoryRecords record(long offset, int sequence, String value) {
    return MemoryRecords.withTransactionalRecords(
        offset,
        Compression.NONE,
        PRODUCER,
        EPOCH,
        sequence,
        0,
        new SimpleRecord(value.getBytes(StandardCharsets.UTF_8)));
  }

  private static MemoryRecords end(long offset, ControlRecordType how) {
    return MemoryRecords.withEndTransactionMarker(
        offset, 1_000, 0, PRODUCER, EPOCH, new EndTransactionMarker(how, 0));
  }

  /** Puts batches into the log of a node that has been killed. */
  private static void write(Path data, MemoryRecords... batches) throws Exception {
    ForgedLogs.forgetFlushes(data.resolve("partitions"));
    Path log;
    try (var files = Files.walk(data)) {
      log =
          files
              .filter(file -> file.endsWith("mixed-0/00000000000000000000.log"))
              .findFirst()
              .orElseThrow();
    }
    try (FileChannel channel = FileChannel.open(log, StandardOpenOption.WRITE)) {
      for (MemoryRecords batch : batches) {
        batch.writeFullyTo(channel);
      }
    }
  }

  private static List<String> values(String records) throws Exception {
    List<String> values = new ArrayList<>();
    for (String line : records.lines().filter(each -> !each.isEmpty()).toList()) {
      values.addAll(Responses.JSON.readTree(line).findValuesAsText("value"));
    }
    return values;
  }

  @Test
  void omitsAbortedAndOpenTransactions(@TempDir Path data) throws Exception {
    Map<String, String> settings = Map.of("milena.http", "127.0.0.1:0");
    try (TestNode node = TestNode.start(data, settings);
        var admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("mixed", 1, (short) 1))).all().get();
    }
    write(
        data,
        record(0, 0, "1"),
        end(1, ControlRecordType.ABORT),
        record(2, 1, "2"),
        end(3, ControlRecordType.COMMIT),
        record(4, 2, "3"));
    try (TestNode node = TestNode.start(data, settings);
        HttpClients http = new HttpClients(node.http())) {
      String stream = "/stream?topics=mixed&from=earliest&follow=false&isolation=";
      assertThat(values(http.get(stream + "read_uncommitted").body()))
          .containsExactly("1", "2", "3");
      assertThat(values(http.get(stream + "read_committed").body())).containsExactly("2");
      for (String path :
          List.of("/stream?topics=mixed&from=earliest&follow=false", "/records?topic=mixed")) {
        assertThat(values(http.get(path).body())).as("by default").containsExactly("2");
      }

      String v2 = "application/vnd.kafka.v2+json";
      String settingsOfOne = "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}";
      JsonNode created =
          Responses.JSON.readTree(http.send("POST", "/consumers/g", v2, settingsOfOne).body());
      String consumer = created.path("base_uri").asText().substring(node.http().length());
      http.send(
          "POST",
          consumer + "/assignments",
          v2,
          "{\"partitions\":[{\"topic\":\"mixed\",\"partition\":0}]}");
      assertThat(values(http.get(consumer + "/records").body())).containsExactly("2");
    }
  }
}
