package io.milena.node.certificates;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.NodeRevocations;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSecurity;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link NodeRevocations} in the metadata to a secured node. The node keeps a copy in a
 * file, because it must authenticate its peers before it has the metadata.
 */
public final class RevocationFollower {
  private static final Logger LOG = LoggerFactory.getLogger(RevocationFollower.class);

  private final NodeConfig config;
  private final NodeSecurity security;
  private final MetadataService metadata;
  private final Executor io;
  private boolean isRegistered;

  private RevocationFollower(NodeConfig config, MetadataService metadata, Executor io) {
    this.config = config;
    this.security = config.security();
    this.metadata = metadata;
    this.io = io;
  }

  /**
   * Starts to follow the metadata.
   *
   * @param io the executor that writes the files
   */
  public static RevocationFollower start(NodeConfig config, MetadataService metadata, Executor io) {
    RevocationFollower follower = new RevocationFollower(config, metadata, io);
    metadata.subscribe((delta, image) -> {
      if (delta.configs().contains(RegisteredSettings.REVOCATIONS)) {
        follower.adopt(image);
      }
    });
    return follower;
  }

  /** Notifies the follower that the metadata is current, and thus overrides the file. */
  public synchronized void onRegistered() {
    isRegistered = true;
    adopt(metadata.image());
  }

  /** While a node replays the log, its image can be older than what it knows. */
  private synchronized void adopt(MetadataImage image) {
    NodeRevocations next = NodeRevocations.of(image);
    NodeRevocations known = security.revocations();
    if (next.count() > known.count() || (isRegistered && !next.equals(known))) {
      security.revoke(next);
      try {
        io.execute(this::store);
      } catch (RejectedExecutionException stopping) {
        LOG.debug("The revocations are stored at the next start, because the node is stopping");
      }
    }
  }

  private void store() {
    try {
      SecuritySetup.storeRevocations(config);
      LOG.info(
          "A node was removed, and its keys are revoked. Unless you have set the password of admin"
              + " yourself, it has changed: the new one is in client.properties");
    } catch (IOException failure) {
      LOG.error(
          "Cannot store that a removed node is revoked. Repair the cause, and restart this node:"
              + " {}",
          SecuritySetup.problem(failure));
    }
  }
}
