package io.milena.connect.copy.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.cdc.Table;
import io.milena.connect.pipeline.cdc.TableFilter;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Finds the records of a source's tables, whichever topics its transforms have sent them to. */
public final class TableTopics {

  /** The header that names a row's table as PREFIX.SCHEMA.TABLE. */
  private static final String HEADER = "__milena.table";

  /** A header converter other than the default writes a string as JSON. */
  private static final Pattern QUOTED = Pattern.compile("^(?:\\{.*\"payload\":)?\"(.*)\"}?$");

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final String prefix;
  private final TableFilter filter;
  private final Map<String, Boolean> captured = new HashMap<>();
  private final boolean convertsKeys;

  public TableTopics(WorkerRuntime worker, Map<String, String> settings) {
    this.worker = worker;
    this.settings = settings;
    prefix = settings.get("topic.prefix") + ".";
    filter = new TableFilter(settings);
    convertsKeys =
        settings.values().stream()
            .anyMatch(type -> type.matches(".*(ConvertUuid|(Cast|TimestampConverter)\\$Key)"));
  }

  /** Returns whether the source captures SCHEMA.TABLE. Another source may share its prefix. */
  public boolean isCaptured(String table) {
    return captured.computeIfAbsent(
        table,
        _ -> {
          String[] parts = table.split("\\.", 2);
          return parts.length == 2 && filter.includes(new Table(parts[0], parts[1]));
        });
  }

  /**
   * Returns the end offsets of the topics that can contain rows of the tables.
   *
   * @param tables each as SCHEMA.TABLE; empty for all captured tables
   */
  public Map<TopicPartition, Long> ends(Set<String> tables) {
    Set<String> used =
        new HashSet<>(worker.herder().connectorActiveTopics(settings.get("name")).topics());
    Set<String> named = tables.stream().map(table -> prefix + table).collect(Collectors.toSet());
    if (!tables.isEmpty() && used.containsAll(named)) {
      return worker.ends(settings, named::contains);
    }
    // The source may not read its topics for heartbeats and schema changes.
    used.removeIf(topic -> topic.startsWith("__") || prefix.equals(topic + "."));
    return worker.ends(settings, topic -> used.contains(topic) || isNamedAfterTable(topic));
  }

  /** Returns whether a name is PREFIX.SCHEMA.TABLE for a captured table. */
  public boolean isNamedAfterTable(String name) {
    return name.startsWith(prefix) && isCaptured(name.substring(prefix.length()));
  }

  /**
   * Returns the captured table that a record belongs to, or null. Without the header, a record
   * belongs to the table after which its topic is named.
   */
  public @Nullable String tableOf(ConsumerRecord<?, ?> record) {
    Header header = record.headers().lastHeader(HEADER);
    String origin =
        header == null || header.value() == null
            ? record.topic()
            : QUOTED.matcher(new String(header.value(), UTF_8)).replaceFirst("$1");
    return isNamedAfterTable(origin) ? origin.substring(prefix.length()) : null;
  }

  void mark(SourceRecord record, String table) {
    record.headers().remove(HEADER).addString(HEADER, prefix + table);
  }

  /**
   * Returns whether a transformed key still identifies a row. An outbox, for example, gives all
   * events of an entity the same key, and they must not replace each other.
   */
  public boolean identifiesRow(@Nullable Object original, @Nullable Object transformed) {
    if (original == null || transformed == null) {
      return false;
    }
    if (original.equals(transformed)) {
      return true;
    }
    List<@Nullable Object> before = columns(original);
    List<@Nullable Object> after = columns(transformed);
    return after.containsAll(before) || (convertsKeys && after.size() >= before.size());
  }

  private static List<@Nullable Object> columns(Object key) {
    return key instanceof Struct struct
        ? struct.schema().fields().stream().<@Nullable Object>map(struct::get).toList()
        : Collections.singletonList(key);
  }
}
