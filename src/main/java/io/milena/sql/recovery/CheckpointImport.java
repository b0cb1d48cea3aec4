package io.milena.sql.recovery;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the queries in a server's own directory to shared checkpoints, when it first starts with
 * those. A savepoint can be restored anywhere, but a checkpoint refers to the files of its run by
 * their absolute paths. The originals therefore remain until later runs have replaced the copies.
 *
 * @param serverId the ID of the server's directory
 * @param local the checkpoints in that directory
 */
public record CheckpointImport(String serverId, Path local, Location shared) {

  private static final Logger LOG = LoggerFactory.getLogger(CheckpointImport.class);
  private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

  /** Marks an original that has been copied. */
  private static final String MOVED = "moved";

  /** Copies the checkpoints, reassigns the queries, and deletes the originals in the background. */
  public void run(Metastore metastore) throws IOException {
    DirectoryClaim claim = DirectoryClaim.of(local, serverId, metastore);
    for (StoredQuery query : metastore.read().queries().values()) {
      Checkpoints original = new Checkpoints(Location.of(local).resolve(query.uuid()));
      if (query.serverId().equals(serverId) && original.isAssignedTo(query)) {
        claim.require(metastore.read().servers().get(serverId));
        copy(local.resolve(query.uuid()));
        StoredQuery moved = query.on(shared.url());
        new Checkpoints(shared.resolve(query.uuid())).assignTo(moved);
        original.directory().resolve(MOVED).write(shared.url());
        metastore.putQuery(query.id(), moved);
        LOG.info("Moved the checkpoints of query {} to {}", query.id(), shared);
      }
    }
    Thread.ofVirtual().name("sql-checkpoint-import").start(this::deleteOriginals);
  }

  private void copy(Path query) throws IOException {
    shared.resolve(Location.of(query).name()).delete(); // An earlier attempt may be outdated.
    try (Stream<Path> all = Files.walk(query)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        if (!file.endsWith(Checkpoints.QUERY) && !file.endsWith(MOVED)) {
          try (InputStream content = Files.newInputStream(file)) {
            shared.resolve(local.relativize(file).toString()).write(content);
          }
        }
      }
    }
  }

  private void deleteOriginals() {
    for (boolean isDone = false; !isDone; ) {
      Utils.sleep(CLEANUP_INTERVAL.toMillis());
      try {
        isDone = true;
        for (Location query : Location.of(local).children()) {
          isDone &= deleteIfReplaced(query);
        }
      } catch (IOException failure) {
        LOG.debug("Cannot delete the checkpoints that were moved", failure);
        isDone = false;
      }
    }
  }

  /** Returns false if the original is still needed. */
  private boolean deleteIfReplaced(Location original) throws IOException {
    Location copy = shared.resolve(original.name());
    if (!Files.isDirectory(local.resolve(original.name()))
        || !original.resolve(MOVED).read().equals(Optional.of(shared.url()))) {
      return true;
    }
    for (Location run : new Checkpoints(original).runs()) {
      if (copy.resolve(run.name()).exists()) {
        return false;
      }
    }
    original.delete();
    return true;
  }
}
