package io.milena.broker.group.heartbeat;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.RecordValue;
import org.jspecify.annotations.Nullable;

/** The record that describes a member. */
public interface Member extends RecordValue {

  /** Returns the {@code group.instance.id} of a static member, or null. */
  @Nullable String instanceId();

  String clientId();

  /** Returns the client's address, in the form {@code /127.0.0.1}. */
  String clientHost();

  /** Returns how long the member may take to revoke partitions. */
  int rebalanceTimeoutMs();

  /** Returns a human-readable name. */
  default String name() {
    return GroupStatus.memberName(clientId(), clientHost());
  }
}
