package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.cli.Connection;
import io.milena.node.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests that {@code consume --share} accepts exactly the jobs that it has printed. */
@Tag("extended")
class ShareLoopTest {

  private static final int JOBS = 700;

  @Test
  void acceptsOnlyWhatItHasWritten(@TempDir Path data) throws Exception {
    Map<String, String> settings =
        Map.of(
            "share.coordinator.state.topic.num.partitions",
            "1",
            "offsets.topic.num.partitions",
            "1");
    try (TestNode node = TestNode.start(data, settings);
        var producer = node.producer(Map.of())) {
      Commands.run(0, "topics", "create", "jobs", "-p", "1", "-b", node.bootstrap());
      Commands.run(
          0,
          "groups",
          "config",
          "g",
          "-c",
          "share.auto.offset.reset=earliest",
          "-b",
          node.bootstrap());
      IntStream.range(0, JOBS)
          .forEach(i -> producer.send(new ProducerRecord<>("jobs", "job " + i)));
      producer.flush();
      Connection connection =
          CommandLine.populateCommand(new Connection(), "-b", node.bootstrap(), "--timeout", "60");

      OutputStream full =
          new ByteArrayOutputStream() {
            @Override
            public void flush() throws IOException {
              if (size() > 0) {
                throw new IOException("No space left on device");
              }
            }
          };
      assertThatThrownBy(() -> take(connection, 5, full)).hasMessageContaining("No space");

      // The second poll returns more jobs than the limit leaves room for.
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      assertThat(take(connection, 1, out)).isEqualTo(1);
      assertThat(take(connection, 501, out)).isEqualTo(501);
      assertThat(take(connection, Long.MAX_VALUE, out)).isEqualTo(JOBS - 502);
      assertThat(out.toString(StandardCharsets.UTF_8).lines())
          .hasSize(JOBS)
          .doesNotHaveDuplicates();
      assertThat(take(connection, Long.MAX_VALUE, out)).isZero();
    }
  }

  private static long take(Connection connection, long count, OutputStream out) throws IOException {
    try (var consumer = connection.shareConsumer(ShareLoop.settings("g", count))) {
      return new ShareLoop(
              consumer, connection, RecordFormat.template("%s\\n", ""), out, count, false, null)
          .read("jobs", "g");
    }
  }
}
