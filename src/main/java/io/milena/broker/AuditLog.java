package io.milena.broker;

import io.milena.common.EventLog;
import io.milena.common.notation.Excerpts;
import io.milena.metadata.command.MetadataReply.TopicCreated;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records who deleted data or changed users, ACLs, quotas, tokens and configurations, and from
 * which address. Each change is one line in the {@code milena.audit} log. Secrets are never logged.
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
    LOG.info("{} {}", name(context), change);
  }

  /**
   * Logs one line for all items that a request has changed, unless there are none.
   *
   * @param change the text before the items, such as "deleted topics"
   */
  public static void changed(Caller context, String change, List<?> items) {
    if (!items.isEmpty()) {
      changed(context, change + ": " + Excerpts.list(items));
    }
  }

  /**
   * Logs an action that applications may repeat often. It is written to the {@link EventLog}, with
   * the subject's rate limit.
   */
  public static void routine(Caller context, String subject, String action) {
    EventLog.log(subject, name(context) + " " + action);
  }

  /**
   * Logs the topics that a request has created, with a rate limit for each tenant.
   *
   * @param action the text before the topics, such as "created topics"
   */
  public static void created(Caller context, String action, List<TopicCreated> results) {
    List<String> created =
        results.stream()
            .flatMap(topic ->
                topic.topicId().stream()
                    .map(id ->
                        "%s (ID %s, partitions=%d)"
                            .formatted(topic.name(), id, topic.partitionCount())))
            .toList();
    if (!created.isEmpty()) {
      routine(context, "new topics of " + context.tenant(), action + ": " + Excerpts.list(created));
    }
  }

  private static String name(Caller context) {
    return context.principal() + " at " + context.clientAddress().getAddress().getHostAddress();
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
