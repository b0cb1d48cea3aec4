package io.milena.sql.translate;

import io.milena.sql.model.Column.Role;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Lets a query write in the formats that its topic already has. */
public final class ResultFormats {

  private ResultFormats() {}

  /**
   * Returns a translation whose sink has the formats of an earlier definition of its topic, unless
   * the statement specifies others. The default formats depend on the source and on the release.
   */
  public static Translation inherit(
      Definition earlier, Statement.CreateAs statement, Translation query) {
    Translation.Sink sink = Objects.requireNonNull(query.sink());
    Definition derived = sink.definition();
    WithClause with = new WithClause(statement.position(), statement.properties());
    Format keyFormat = Objects.requireNonNullElse(with.format("KEY_FORMAT"), earlier.keyFormat());
    Format valueFormat =
        Objects.requireNonNullElse(with.format("VALUE_FORMAT"), earlier.valueFormat());
    Map<String, String> options = writeOptions(earlier);
    if (derived.hasNullableKey()) {
      options.put(Definition.NULLABLE_KEY, "true");
    }
    options.putAll(with.formatOptions());
    if (!earlier.topic().equals(derived.topic())
        || !Declarations.holds(keyFormat, derived.columns(Role.KEY))
        || !Declarations.holds(valueFormat, derived.columns(Role.VALUE))
        || (isUnwrapped(options) && derived.columns(Role.VALUE).size() > 1)) {
      return query;
    }
    return query.withSink(
        new Translation.Sink(
            new Definition(
                derived.name(),
                derived.kind(),
                derived.topic(),
                derived.columns(),
                keyFormat,
                valueFormat,
                options,
                derived.timestamp(),
                derived.window()),
            sink.partitions(),
            sink.replicas(),
            sink.retentionMs()));
  }

  /** Returns the format options that determine the bytes of a row. */
  static Map<String, String> writeOptions(Definition definition) {
    Map<String, String> options = new HashMap<>(definition.formatOptions());
    options
        .keySet()
        .removeIf(
            name -> name.startsWith(Definition.KNOWN_TYPE) || name.equals(Definition.NULLABLE_KEY));
    return options;
  }

  static boolean isUnwrapped(Map<String, String> options) {
    return "false".equalsIgnoreCase(options.get("WRAP_SINGLE_VALUE"));
  }
}
