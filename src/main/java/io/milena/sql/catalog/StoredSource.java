package io.milena.sql.catalog;

import io.milena.sql.model.Definition;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stream or table that a statement has created.
 *
 * @param isReadOnly whether CREATE SOURCE forbids inserts and the deletion of the topic
 * @param owner the user who created it, or an empty string for the operator
 * @param inputIds the IDs of the topics that its query has read, by their names, or null if unknown
 */
public record StoredSource(
    Definition definition,
    String statement,
    boolean isReadOnly,
    String owner,
    @Nullable Map<String, String> inputIds) {

  /** Rejects an incomplete entry of the metastore. */
  public StoredSource {
    Stream.of(definition, statement, owner).forEach(Objects::requireNonNull);
  }

  /** Returns the stream or table that a query has created. */
  public static StoredSource of(StoredQuery query) {
    return new StoredSource(
        query.sink(), query.statement(), false, query.owner(), query.topicIds());
  }
}
