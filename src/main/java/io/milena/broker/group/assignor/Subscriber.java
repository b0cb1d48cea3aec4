package io.milena.broker.group.assignor;

import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A member as an {@link Assignor} sees it.
 *
 * @param instanceId the {@code group.instance.id} of a static member, and otherwise null
 * @param topics the existing topics that the member subscribes to. Assignment is faster if members
 *     with the same subscription share one instance of this set.
 * @param previous the member's part of the previous result, which may no longer be valid
 */
public record Subscriber(
    String memberId, @Nullable String instanceId, Set<Uuid> topics, Set<PartitionId> previous) {}
