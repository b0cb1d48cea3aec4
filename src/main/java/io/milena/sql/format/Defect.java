package io.milena.sql.format;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a record that cannot be decoded. They reject the record only in a query that uses
 * them.
 *
 * @param ofRecord the reason why no query can use the record, or null if only some columns are
 *     invalid
 * @param ofColumns the reasons by the position of the scanned column, or by {@link
 *     Scan#OTHER_FIELDS}
 * @param outgrown the invalid columns whose values are valid in the record's newer schema
 */
public record Defect(
    ConsumerRecord<byte[], byte[]> record,
    @Nullable String ofRecord,
    Map<Integer, String> ofColumns,
    Set<Integer> outgrown) {
  /** Returns the reason for a used column that the record's schema has outgrown, or null. */
  public @Nullable String outgrownFor(Set<Integer> used) {
    return outgrown.stream()
        .filter(used::contains)
        .sorted()
        .findFirst()
        .map(ofColumns::get)
        .orElse(null);
  }

  /**
   * Returns why a query that uses the columns at these positions must reject the record, or null.
   */
  public @Nullable String reasonFor(Set<Integer> used) {
    return ofRecord != null
        ? ofRecord
        : ofColumns.entrySet().stream()
            .filter(column -> used.contains(column.getKey()))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(null);
  }
}
