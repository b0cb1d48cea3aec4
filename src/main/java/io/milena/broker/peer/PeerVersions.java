package io.milena.broker.peer;

import io.milena.metadata.image.NodeImage;
import io.milena.network.peer.VersionRejectedException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the version of an inter-node API for each node. A node that rejects the current version
 * gets the previous one until it restarts. This class is thread-safe.
 */
public final class PeerVersions {

  private final short previous;
  private final short current;

  /** The node epoch in which each node rejected the current version, by node ID. */
  private final Map<Integer, Long> rejections = new ConcurrentHashMap<>();

  public PeerVersions(short previous, short current) {
    this.previous = previous;
    this.current = current;
  }

  /** Returns the version for the next request to a node, which is null if it is not registered. */
  public short of(@Nullable NodeImage node) {
    return node != null && Objects.equals(rejections.get(node.id()), node.nodeEpoch())
        ? previous
        : current;
  }

  /** Examines the failure of a request, if any, and returns whether its version was rejected. */
  public boolean onFailure(@Nullable NodeImage node, @Nullable Throwable failure) {
    for (Throwable cause = failure; node != null && cause != null; cause = cause.getCause()) {
      if (cause instanceof VersionRejectedException) {
        rejections.put(node.id(), node.nodeEpoch());
        return true;
      }
    }
    return false;
  }
}
