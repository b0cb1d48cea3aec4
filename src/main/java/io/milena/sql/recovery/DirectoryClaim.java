package io.milena.sql.recovery;

import io.milena.common.files.AtomicFileWriter;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredServer;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that only one copy of a data directory runs its queries. A process claims the directory
 * by recording a new incarnation, first in a file and then in the metastore. A copy whose file
 * lacks the metastore's incarnation is stale, and so is a process whose claim has been replaced.
 * This class is not thread-safe.
 */
public final class DirectoryClaim {

  private static final String CLUSTER = "cluster ";

  private final Path file;
  private final Consumer<StoredServer> metastore;
  private final Supplier<String> clusterId;
  private final String incarnation = UUID.randomUUID().toString();
  private boolean hasClaimed;

  /**
   * Creates a claim without recording it.
   *
   * @param metastore stores the entry of this server
   */
  public DirectoryClaim(Path file, Consumer<StoredServer> metastore, Supplier<String> clusterId) {
    this.file = file;
    this.clusterId = clusterId;
    this.metastore = metastore;
  }

  /** Creates the claim of the directory that has a server's checkpoints. */
  public static DirectoryClaim of(Path checkpoints, String serverId, Metastore metastore) {
    return new DirectoryClaim(
        checkpoints.resolve(serverId + ".claim"),
        server -> metastore.putServer(serverId, server),
        metastore::clusterId);
  }

  /**
   * Claims the directory, unless this process has already done so.
   *
   * @param stored the current entry of this server in the metastore, if any
   * @throws StatementException if another copy of the directory has been used since this one
   */
  public void require(@Nullable StoredServer stored) throws IOException {
    String current = stored == null ? "" : stored.incarnation();
    if (current.equals(incarnation)) {
      return;
    }
    String cluster = CLUSTER + clusterId.get();
    List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
    // A cluster that was restored from a backup can have any earlier incarnation.
    boolean isRestored =
        lines.stream().anyMatch(line -> line.startsWith(CLUSTER) && !line.equals(cluster));
    if (stored != null
        && !lines.isEmpty()
        && !isRestored
        && (hasClaimed || !lines.contains(current))) {
      throw new StatementException(
          "Another SQL server has been started with a copy of this server's directory, and has taken over its persistent queries. To take them back, stop that server and delete %s. They then resume from this server's older checkpoints, which repeats rows."
              .formatted(file));
    }
    // The file keeps the previous incarnation, because the write to the metastore can fail.
    Files.createDirectories(file.toAbsolutePath().getParent());
    AtomicFileWriter.write(file, current + "\n" + incarnation + "\n" + cluster + "\n");
    metastore.accept(new StoredServer(incarnation));
    hasClaimed = true;
  }
}
