package io.milena.broker.transaction.api;

import io.milena.broker.transaction.ProducerReport;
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

  /** The maximum number of entries. Beyond it, the least recently used entry is evicted. */
  static final int CLIENTS_MAX = 10_000;

  private record LastClient(String clientId, InetAddress address) {}

  /** Guarded by this. */
  private final Map<String, LastClient> byTransactionalId =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, LastClient> eldest) {
          return size() > CLIENTS_MAX;
        }
      };

  /** Records the client of a successful request for a transactional ID. */
  void recordClient(String transactionalId, RequestContext context) {
    LastClient client = new LastClient(context.clientId(), context.clientAddress().getAddress());
    synchronized (this) {
      byTransactionalId.put(transactionalId, client);
    }
  }

  /** Returns the client that uses a transactional ID, or null if it is unknown. */
  synchronized ProducerReport.@Nullable Client of(String transactionalId) {
    LastClient lastClient = byTransactionalId.get(transactionalId);
    return lastClient == null
        ? null
        : new ProducerReport.Client(lastClient.clientId(), lastClient.address().getHostAddress());
  }
}
