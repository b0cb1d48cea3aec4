package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.Scan;
import io.milena.sql.recovery.Checkpoints;
import java.io.IOException;
import java.util.IntSummaryStatistics;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** The conditions without which a persistent query would skip or repeat records unnoticed. */
final class QueryChecks {

  /** The remedy for a query that cannot continue. */
  static final String START_OVER =
      "Rebuild a table with CREATE OR REPLACE, or else TERMINATE the query and create it again.";

  private QueryChecks() {}

  /**
   * Checks the owner, the checkpoints and the topics of a query.
   *
   * @return the number of partitions of each scan that is not a lookup
   * @throws StatementException if the query may not run, or if the cluster is unavailable
   */
  static IntSummaryStatistics verify(
      StoredQuery query, List<Scan> scans, User owner, Checkpoints checkpoints) throws IOException {
    owner.requireExistence();
    if (!checkpoints.isAssignedTo(query)) {
      throw new StatementException(
          "The checkpoints in %s are missing, or belong to another definition of the query. %s"
              .formatted(checkpoints.directory(), START_OVER));
    }
    // A restore keeps the IDs of the topics, but takes them back to before the checkpoints.
    if (!checkpoints.belongsToCluster(owner.cluster().id()) || checkpoints.isErased()) {
      throw new StatementException(
          "The query's checkpoints do not match its topics, so the server is about to recover it.");
    }
    Topic sink = owner.cluster().require(query.sink().topic(), AclOperation.WRITE);
    // The query writes only the rows that change, so a new topic would lack the others.
    if (query.sink().kind() == Definition.Kind.TABLE && !checkpoints.belongsToSink(sink.id())) {
      throw new StatementException(
          "Topic '%s' was deleted and created again, so it lacks the table's earlier rows. Rebuild it with CREATE OR REPLACE."
              .formatted(sink.name()));
    }
    IntSummaryStatistics partitions = new IntSummaryStatistics();
    for (Scan scan : scans) {
      String name = scan.definition().topic();
      Topic topic = owner.cluster().requireUnchanged(name, query.topicIds().getOrDefault(name, ""));
      if (scan.kind() != Scan.Kind.LOOKUP) {
        partitions.accept(topic.partitionCount());
      }
    }
    return partitions;
  }
}
