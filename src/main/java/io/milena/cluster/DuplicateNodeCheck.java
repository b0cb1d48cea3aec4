package io.milena.cluster;

import akka.actor.ActorNotFound;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletionException;

/**
 * Detects whether another process is already running as this node, which means that this data
 * directory is a copy of that process's. Only a process that responds counts, so that a node that
 * has crashed, moved or hung can be replaced.
 */
public final class DuplicateNodeCheck {

  /**
   * The connect timeout. The old address of a node that has moved may drop connection attempts
   * silently.
   */
  private static final int CONNECT_TIMEOUT_MS = 300;

  /**
   * The response timeout, which applies only if something is listening. The first message between
   * two actor systems is the slowest.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

  private DuplicateNodeCheck() {}

  /**
   * Returns whether anything is listening on an address. Call this before this node binds its own
   * port, because the address may be an alias of its own.
   */
  public static boolean isInUse(ClusterAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
      return true;
    } catch (IOException unreachable) {
      return false;
    }
  }

  /**
   * Probes the process that listens on an address. This blocks for up to 3 seconds.
   *
   * @param system this node's actor system, which need not have joined the cluster
   * @return whether that process has the same node ID and belongs to the same cluster
   */
  public static boolean runsAt(ClusterAddress address, int nodeId, ActorSystem<?> system) {
    try {
      var _ =
          Adapter.toClassic(system)
              .actorSelection(MetadataMember.path(system, nodeId, address))
              .resolveOne(RESPONSE_TIMEOUT)
              .toCompletableFuture()
              .join();
      return true;
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof ActorNotFound) {
        return false;
      }
      throw failure;
    }
  }
}
