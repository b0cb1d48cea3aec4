package io.milena.wire.handler.transactions;

import io.milena.transaction.ProducerReport;
import io.milena.wire.handler.RequestContext;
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

  private record Heard(String clientId, InetAddress address) {}

  /** Guarded by this. */
  private final Map<String, Heard> byTransactionalId =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Heard> eldest) {
          return size() > CLIENTS_MAX;
        }
      };

  /** Records the client of a successful request for a transactional ID. */
  void heard(String transactionalId, RequestContext context) {
    Heard client = new Heard(context.clientId(), context.clientAddress().getAddress());
    synchronized (this) {
      byTransactionalId.put(transactionalId, client);
    }
  }

  /** Returns the client that uses a transactional ID, or null if it is unknown. */
  synchronized ProducerReport.@Nullable Client of(String transactionalId) {
    Heard heard = byTransactionalId.get(transactionalId);
    return heard == null
        ? null
        : new ProducerReport.Client(heard.clientId(), heard.address().getHostAddress());
  }
}
