package io.milena.network.settings;

import io.milena.network.transport.TlsContext;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import io.milena.security.quota.QuotaManager;
import org.jspecify.annotations.Nullable;

/**
 * The components with which a node authenticates its peers, and authorizes and throttles requests.
 *
 * @param authorizer decides the permissions of clients
 * @param secret authenticates the other nodes of the cluster
 * @param nodes the TLS context with which nodes must also present a certificate, or null unless the
 *     cluster is secured
 * @param quotas the client quotas
 */
public record AccessControl(
    Authorizer authorizer, ClusterSecret secret, @Nullable TlsContext nodes, QuotaManager quotas) {

  /** Creates an instance for a cluster whose nodes authenticate with the cluster secret alone. */
  public AccessControl(Authorizer authorizer, ClusterSecret secret, QuotaManager quotas) {
    this(authorizer, secret, null, quotas);
  }
}
