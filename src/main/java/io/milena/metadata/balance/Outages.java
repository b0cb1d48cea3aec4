package io.milena.metadata.balance;

import java.util.Map;
import java.util.Set;

/**
 * The nodes that cannot receive replicas at the moment, as the {@link BalanceObserver} sees them.
 *
 * @param downMs how long each node that is registered or has replicas, but is not live, has been
 *     down
 * @param failing the nodes on which a new replica went offline, until their backoff has expired
 */
public record Outages(Map<Integer, Long> downMs, Set<Integer> failing) {}
