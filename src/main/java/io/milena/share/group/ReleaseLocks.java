package io.milena.share.group;

import io.milena.broker.coordinator.CoordinatorTask;
import java.util.List;

/**
 * Requests that all partition leaders release the locks of members whose sessions have expired. It
 * is attempted once. A leader that misses it keeps the locks until they expire.
 */
public record ReleaseLocks(String groupId, List<String> memberIds) implements CoordinatorTask {}
