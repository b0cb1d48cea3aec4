package io.milena.cluster;

import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the {@link KnownNodes} of a data directory up to date, once there are other nodes. */
public final class KnownNodesUpdater implements MetadataListener {

  private static final Logger LOG = LoggerFactory.getLogger(KnownNodesUpdater.class);

  private final int self;
  private final boolean founder;
  private final Optional<Uuid> copyOf;
  private final Path directory;
  private final Executor io;
  private volatile @Nullable MetadataImage newest;
  private @Nullable KnownNodes written;

  /**
   * Creates the listener.
   *
   * @param founder whether this node bootstrapped the cluster
   * @param copyOf the ID of the cluster that this one was copied from, if any
   * @param io the executor that writes the file
   */
  public KnownNodesUpdater(
      int self, boolean founder, Optional<Uuid> copyOf, Path directory, Executor io) {
    this.self = self;
    this.founder = founder;
    this.copyOf = copyOf;
    this.directory = directory;
    this.io = io;
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    boolean hasOthers = image.members().size() > 1 || !image.members().containsKey(self);
    if (delta.nodes().isEmpty() || image.members().isEmpty() || !hasOthers) {
      return;
    }
    newest = image;
    try {
      io.execute(this::write);
    } catch (RejectedExecutionException stopping) {
      LOG.debug("Not updating the known nodes in {} because the node is stopping", directory);
    }
  }

  private synchronized void write() {
    MetadataImage image = newest;
    if (image == null) {
      return;
    }
    KnownNodes known = KnownNodes.of(founder, ClusterInfo.of(image), copyOf);
    if (known.equals(written)) {
      return;
    }
    try {
      known.write(directory);
      written = known;
    } catch (IOException failure) {
      LOG.warn(
          "Cannot store the addresses of the other nodes in {}: {}. If they change, this node may"
              + " need --join to find them at its next start",
          directory,
          failure.getMessage());
    }
  }
}
