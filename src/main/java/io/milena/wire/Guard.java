package io.milena.wire;

import io.milena.quota.QuotaManager;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import io.milena.wire.transport.TlsContext;
import org.jspecify.annotations.Nullable;

/**
 * By what a node judges who asks it something.
 *
 * @param authorizer says what clients may do
 * @param secret by which it knows the other nodes of its cluster
 * @param nodes by which they must show a certificate besides; null unless the cluster is secured
 * @param quotas say how much of it
 */
public record Guard(
    Authorizer authorizer, ClusterSecret secret, @Nullable TlsContext nodes, QuotaManager quotas) {

  /** For a cluster whose nodes know each other by its secret alone. */
  public Guard(Authorizer authorizer, ClusterSecret secret, QuotaManager quotas) {
    this(authorizer, secret, null, quotas);
  }
}
