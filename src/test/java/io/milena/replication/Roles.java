package io.milena.replication;

/** Gives tests the state of the role that they expect a replica to have. */
public final class Roles {

  private Roles() {}

  public static Leading leading(ReplicaCore core) {
    return (Leading) core.roleState();
  }

  public static Following following(ReplicaCore core) {
    return (Following) core.roleState();
  }
}
