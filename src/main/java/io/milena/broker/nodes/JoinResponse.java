package io.milena.broker.nodes;

import io.milena.cluster.ClusterInfo;
import org.jspecify.annotations.Nullable;

/**
 * The response of a secured cluster to a node's join request.
 *
 * @param rejectionReason a human-readable reason for rejecting the node, or an empty string if it
 *     is admitted
 * @param authority the private key and certificate of the cluster's CA, in PEM format (RFC 7468)
 * @param trusted the certificates that nodes trust on each other's listeners, in PEM format
 * @param cluster the cluster information, including the cluster secret. It is null for a rejected
 *     node.
 * @param revocations the text of the cluster's {@code NodeRevocations}; null from an earlier
 *     release
 */
public record JoinResponse(
    String rejectionReason,
    String authority,
    String trusted,
    @Nullable ClusterInfo cluster,
    @Nullable String revocations) {

  static JoinResponse rejected(String reason) {
    return new JoinResponse(reason, "", "", null, null);
  }
}
