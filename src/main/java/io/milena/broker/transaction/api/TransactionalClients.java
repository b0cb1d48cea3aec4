package io.milena.broker.transaction.api;

import io.milena.broker.transaction.ProducerReport;
import io.milena.common.threads.Stripes;
import io.milena.network.handler.RequestContext;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records, for diagnostics, the last client that initialized or ended a transaction with each
 * transactional ID that this node coordinates. This class is thread-safe.
 */
public final class TransactionalClients {

  /** The maximum number of entries. Each stripe evicts its least recently used one. */
  static final int CLIENTS_MAX = 10_000;

  private record LastClient(String clientId, InetAddress address) {}

  private final Stripes<Map<String, LastClient>> stripes =
      new Stripes<>(() ->
          new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, LastClient> eldest) {
              return size() > CLIENTS_MAX / Stripes.COUNT;
            }
          });

  /** Records the client of a successful request for a transactional ID. */
  void recordClient(String transactionalId, RequestContext context) {
    LastClient client = new LastClient(context.clientId(), context.clientAddress().getAddress());
    Map<String, LastClient> byTransactionalId = stripes.of(transactionalId);
    synchronized (byTransactionalId) {
      byTransactionalId.put(transactionalId, client);
    }
  }

  /** Returns the client that uses a transactional ID, or null if it is unknown. */
  ProducerReport.@Nullable Client of(String transactionalId) {
    Map<String, LastClient> byTransactionalId = stripes.of(transactionalId);
    LastClient lastClient;
    synchronized (byTransactionalId) {
      lastClient = byTransactionalId.get(transactionalId);
    }
    return lastClient == null
        ? null
        : new ProducerReport.Client(lastClient.clientId(), lastClient.address().getHostAddress());
  }
}
