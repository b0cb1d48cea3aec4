package io.milena.broker;

import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records who changed users, ACLs, quotas, tokens and configurations, and from which address. Each
 * change is one line in the {@code milena.audit} log. Secrets are never logged.
 */
public final class AuditLog {

  private static final Logger LOG = LoggerFactory.getLogger("milena.audit");

  private AuditLog() {}

  /**
   * Logs a change made by the caller.
   *
   * @param change a description of the change, such as "added ACL ..."
   */
  public static void changed(Caller context, String change) {
    LOG.info(
        "{} at {} {}",
        context.principal(),
        context.clientAddress().getAddress().getHostAddress(),
        change);
  }

  /** Logs a change that a cluster link has copied from its source. */
  public static void copied(String link, String change) {
    LOG.info("The link {} copied {}", link, change);
  }

  /**
   * Logs a node's attempt to join the cluster.
   *
   * @param description the outcome of the attempt
   */
  public static void joined(ConnectionContext context, String description) {
    LOG.info("A node at {} {}", context.clientAddress().getAddress().getHostAddress(), description);
  }
}
