package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.node.Await;
import io.milena.tier.format.Bucket;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.HexFormat;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code check} does not wait for the next scheduled audit. */
class CheckedBackupTest {

  @Test
  void checkFindsADeletedObject(@TempDir Path directory) throws Exception {
    Path bucket = directory.resolve("bucket");
    try (TieredNode tier =
        TieredNode.start(directory.resolve("data"), bucket, "milena.tier.interval=1h")) {
      tier.create("orders", 1, "retention.ms=-1");
      tier.produce("orders", 0, 10);
      tier.create("scratch", 1, "remote.log.copy.disable=true");
      tier.produce("scratch", 0, 10);
      tier.backUp();
      tier.command(0, "check");
      assertThat(tier.command(0, "tier"))
          .containsPattern("orders +backed up")
          .doesNotContainPattern("scratch +backed up");

      ObjectId object = tier.node().image().tier().allPointers().findAny().orElseThrow().manifest();
      Utils.delete(
          bucket
              .resolve(Bucket.directory(object.namespace()))
              .resolve("objects", HexFormat.of().toHexDigits(object.series()))
              .toFile());

      // The pause after the previous audit may not have ended yet.
      StringWriter printed = new StringWriter();
      Await.until(
          () -> Commands.run(printed, "check", "--bootstrap", tier.node().bootstrap()) == 1,
          "check fails");
      assertThat(printed.toString()).contains("The audit of the bucket", "0 to 9 of orders-0");
    }
  }
}
