package io.milena.sql.catalog;

import io.milena.sql.model.Definition;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of a query whose topic has outlived DROP TABLE. Another query may replace these rows,
 * whereas the rows of an unknown topic could be the only copy of a producer's data.
 *
 * @param topicId distinguishes the topic from a later one with the same name
 * @param owner the user who created the table, or an empty string for the operator
 * @param inputIds see {@link StoredSource#inputIds}
 */
public record DroppedTable(
    Definition definition, String topicId, String owner, @Nullable Map<String, String> inputIds) {

  /** Rejects an incomplete entry of the metastore. */
  public DroppedTable {
    Stream.of(definition, topicId, owner).forEach(Objects::requireNonNull);
  }
}
