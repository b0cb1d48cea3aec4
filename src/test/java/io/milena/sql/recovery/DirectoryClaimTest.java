package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.catalog.StoredServer;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryClaimTest {

  @TempDir Path directory;

  private StoredServer stored;
  private String clusterId = "original";

  private DirectoryClaim start(String copy) throws IOException {
    DirectoryClaim claim =
        new DirectoryClaim(directory.resolve(copy), server -> stored = server, () -> clusterId);
    claim.require(stored);
    return claim;
  }

  @Test
  void copyDisplacesTheOriginalUntilItsFileIsDeleted() throws IOException {
    DirectoryClaim original = start("original");
    Files.copy(directory.resolve("original"), directory.resolve("copy"));

    DirectoryClaim copy = start("copy");

    copy.require(stored);
    assertThatThrownBy(() -> original.require(stored)).hasMessageContaining("has taken over");
    assertThatThrownBy(() -> start("original")).hasMessageContaining("has taken over");
    Files.delete(directory.resolve("original"));
    original.require(stored);
    assertThatThrownBy(() -> copy.require(stored)).hasMessageContaining("has taken over");
  }

  @Test
  void serversThatShareTheFileDoNotTakeTurns() throws IOException {
    DirectoryClaim first = start("shared");

    start("shared");

    assertThatThrownBy(() -> first.require(stored)).hasMessageContaining("has taken over");
  }

  @Test
  void restartSucceedsAfterFailedWriteToTheMetastore() throws IOException {
    start("only");
    DirectoryClaim failing =
        new DirectoryClaim(
            directory.resolve("only"),
            _ -> {
              throw new StatementException("unavailable");
            },
            () -> clusterId);
    assertThatThrownBy(() -> failing.require(stored)).hasMessage("unavailable");

    start("only").require(stored);
  }

  @Test
  void restoredClusterMayHaveAnyEarlierIncarnation() throws IOException {
    start("only");
    StoredServer backedUp = stored;
    start("only");
    start("only");
    stored = backedUp;
    assertThatThrownBy(() -> start("only")).hasMessageContaining("has taken over");

    clusterId = "restored";

    start("only").require(stored);
  }
}
