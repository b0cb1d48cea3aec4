package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.docs.ExampleReadme;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code examples/work-queue}, whose workers use curl. */
@Timeout(240)
@Tag("extended")
class WorkQueueExampleIT {

  @Test
  void showsRoutingAKilledWorkerARetryADeadLetterAndAReply(@TempDir Path data) throws Exception {
    ForeignClient.assumeInstalled("curl", "curl", "--version");
    ForeignClient.assumeInstalled("jq", "jq", "--version");
    try (NodeProcess node =
        NodeProcesses.start(
            data,
            "offsets.topic.num.partitions=4",
            "share.coordinator.state.topic.num.partitions=4",
            "milena.http=127.0.0.1:0")) {

      String output =
          ForeignClient.run(
              Map.of("MILENA_HTTP", "http://" + node.http()),
              "",
              Path.of("examples/work-queue/run").toAbsolutePath().toString());

      // On a slow machine, the short lock of an image job can expire. That adds an attempt, and
      // curl reports that the node has rejected the receipt.
      assertThat(withoutExpiredLocks(output))
          .isEqualTo(withoutExpiredLocks(ExampleReadme.output("work-queue")));
      assertThat(output).containsPattern("painter-2, attempt [2-5] of image.video: done");
    }
  }

  private static String withoutExpiredLocks(String output) {
    return output
        .replaceAll("(?m)^curl: .* 409.*\n", "")
        .replaceAll("attempt \\d of image", "attempt N of image");
  }
}
