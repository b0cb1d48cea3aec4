package io.milena.broker.monitor;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The conditions under which the nodes run, as far as the metadata does not record them.
 *
 * @param nodes the response of each node, by node ID
 * @param unresponsive the unfenced nodes that did not respond
 * @param voters the voters of the metadata quorum; empty if they are unknown
 */
public record ClusterEnvironment(
    Map<Integer, Node> nodes, Set<Integer> unresponsive, Set<Integer> voters) {

  /** The environment before the first response. */
  public static final ClusterEnvironment UNKNOWN =
      new ClusterEnvironment(Map.of(), Set.of(), Set.of());

  /**
   * The environment of one node.
   *
   * @param clockMs the time of its machine in milliseconds. A node reports it since the epoch, and
   *     the receiver makes it {@linkplain #relativeTo relative} to its own clock.
   * @param fileLimit the maximum number of open file descriptors
   * @param exposedAddresses the addresses at which other machines have access without
   *     authentication
   * @param certificateExpiriesMs when the certificate chain of each encrypted listener expires, in
   *     milliseconds since the epoch
   * @param dataDirectory the directory that holds its metadata
   * @param restartProblem why its next start would fail or use other settings; empty if it would
   *     not
   * @param hasKeysWithData whether it is secured, and its data directory contains a private key
   */
  public record Node(
      long clockMs,
      int fileLimit,
      List<String> exposedAddresses,
      Map<String, Long> certificateExpiriesMs,
      NodeReport.Disk dataDirectory,
      String restartProblem,
      boolean hasKeysWithData) {

    /** Returns a copy with the difference between its clock and the time of receipt. */
    public Node relativeTo(long receivedMs) {
      return new Node(
          clockMs - receivedMs,
          fileLimit,
          exposedAddresses,
          certificateExpiriesMs,
          dataDirectory,
          restartProblem,
          hasKeysWithData);
    }
  }
}
