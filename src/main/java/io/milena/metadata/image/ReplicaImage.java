package io.milena.metadata.image;

/**
 * One replica of a {@link ReplicaSetImage}.
 *
 * @param isOffline whether the node is running but cannot use these logs, for example after a disk
 *     failure. The replica cannot lead or be in sync until the node registers again or reports the
 *     logs as usable.
 * @param isAdding whether the replica did not exist before the current reassignment (KIP-455)
 * @param isRemoving whether the reassignment removes the replica after the added ones are in sync.
 *     This includes an added replica that was in sync when its move was cancelled.
 * @param isVerified whether the replica has verified its logs for a reassignment that removes
 *     others
 */
public record ReplicaImage(
    int nodeId,
    ReplicaState state,
    boolean isOffline,
    boolean isAdding,
    boolean isRemoving,
    boolean isVerified) {

  public ReplicaImage {
    if (isOffline && state == ReplicaState.IN_SYNC) {
      throw new IllegalArgumentException("The offline replica " + nodeId + " cannot be in sync");
    }
  }

  public ReplicaImage withState(ReplicaState value) {
    return new ReplicaImage(nodeId, value, isOffline, isAdding, isRemoving, isVerified);
  }

  public ReplicaImage withOffline(boolean value) {
    return new ReplicaImage(nodeId, state, value, isAdding, isRemoving, isVerified);
  }

  public ReplicaImage withVerified(boolean value) {
    return new ReplicaImage(nodeId, state, isOffline, isAdding, isRemoving, value);
  }

  @Override
  public String toString() {
    return nodeId
        + " "
        + state
        + (isOffline ? " offline" : "")
        + (isAdding ? " adding" : "")
        + (isRemoving ? " removing" : "")
        + (isVerified ? " verified" : "");
  }
}
