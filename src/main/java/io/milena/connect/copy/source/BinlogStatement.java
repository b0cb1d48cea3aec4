package io.milena.connect.copy.source;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/**
 * A statement that has changed the schema of MySQL or MariaDB.
 *
 * @param words the statement without its comments, strings and quoted names
 */
record BinlogStatement(String database, String words, List<Change> changes) {

  /** The comments that begin with an exclamation mark are executed. */
  private static final Pattern QUOTED =
      Pattern.compile(
          "(?s)'(?:[^'\\\\]++|\\\\.)*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|`[^`]*+`|/\\*(?!M?!).*?\\*/|(?:--\\s|#)[^\n"
              + "]*+");

  /** The clauses of ALTER TABLE that can convert, delete or replace the values of rows. */
  private static final Pattern REWRITING =
      Pattern.compile(
          "(?i)\\b(MODIFY|CHANGE|CONVERT|IGNORE|TRUNCATE|EXCHANGE|IMPORT|BLACKHOLE|RENAME\\s++COLUMN"
              + "|DROP\\s++(?!(INDEX|KEY|FOREIGN|CONSTRAINT|CHECK|DEFAULT)\\b))");

  private static final String PART = "(?:`[^`]++`|\"[^\"]++\"|[\\w$\\P{ASCII}]++)";
  private static final String NAME = "(%1$s(?:\\.%1$s)?+)".formatted(PART);
  private static final Pattern ALTERED =
      Pattern.compile(
          "(?i)\\bALTER\\s++(?:\\w++\\s++){0,2}?TABLE\\s*+(?:IF\\s++EXISTS\\s*+)?" + NAME);
  private static final Pattern RENAMED =
      Pattern.compile(
          "(?i)%1$s\\s*+(?:NOWAIT\\s++|WAIT\\s++\\d++\\s++)?TO\\b\\s*+%1$s".formatted(NAME));

  private static final Pattern REPLACING = Pattern.compile("(?i)\\bOR\\s++REPLACE\\b");
  private static final Pattern DROPPING_DATABASE =
      Pattern.compile("(?i)\\b(DROP|REPLACE)\\s++(DATABASE|SCHEMA)\\b");

  /**
   * The effect of a statement on one table.
   *
   * @param type CREATE, ALTER or DROP
   * @param names DATABASE.TABLE; the old name and the new one if the table was renamed
   */
  record Change(String type, List<String> names) {}

  /** Returns the statement that a record's value is, or null if it is anything else. */
  static @Nullable BinlogStatement of(@Nullable Object value) {
    if (!(value instanceof Struct struct)
        || struct.schema().field("ddl") == null
        || struct.schema().field("tableChanges") == null) {
      return null;
    }
    String ddl = Objects.toString(struct.get("ddl"), "");
    return of(
        Objects.toString(struct.get("databaseName"), ""),
        ddl,
        struct.<Struct>getArray("tableChanges").stream()
            .map(change -> new Change(change.getString("type"), names(change.getString("id"), ddl)))
            .toList());
  }

  static BinlogStatement of(String database, String ddl, List<Change> changes) {
    return new BinlogStatement(database, QUOTED.matcher(ddl).replaceAll(" _ "), changes);
  }

  /**
   * Returns the {@link Change#names}. Only the statement has the old name of a renamed table.
   *
   * @param id the table after the statement, as "DATABASE"."TABLE"
   */
  static List<String> names(String id, String ddl) {
    String[] parts = id.replaceAll("^\"|\"$", "").split("\"\\.\"", 2);
    String table = String.join(".", parts);
    String text = ddl.replaceAll("(?s)/\\*.*?\\*/", " ");
    Matcher altered = ALTERED.matcher(text);
    String former = table;
    if (altered.find()) {
      former = qualified(altered.group(1), parts[0]);
    } else {
      for (Matcher renamed = RENAMED.matcher(text); renamed.find(); ) {
        if (qualified(renamed.group(2), parts[0]).equalsIgnoreCase(table)) {
          former = qualified(renamed.group(1), parts[0]);
        }
      }
    }
    return former.equalsIgnoreCase(table) ? List.of(table) : List.of(former, table);
  }

  private static String qualified(String name, String database) {
    String bare = name.replaceAll("[`\"]", "");
    return bare.contains(".") ? bare : database + "." + bare;
  }

  /**
   * Notes the tables whose rows the statement has changed without change events.
   *
   * @param written supplies the tables that have topics
   */
  void applyTo(UnloggedChanges tables, Predicate<String> hadRows, Supplier<Set<String>> written) {
    if (DROPPING_DATABASE.matcher(words).find()) {
      written.get().stream()
          .filter(table -> table.startsWith(database + "."))
          .forEach(table -> tables.dropped(table, true));
    }
    for (Change change : changes) {
      String table = change.names.getLast();
      if (change.type.equals("DROP") || change.names.size() > 1) {
        tables.dropped(change.names.getFirst(), hadRows.test(change.names.getFirst()));
      }
      boolean isRewritten =
          switch (change.type) {
            case "CREATE" -> tables.missing().contains(table) || REPLACING.matcher(words).find();
            case "ALTER" -> change.names.size() > 1 || REWRITING.matcher(words).find();
            default -> false;
          };
      if (isRewritten) {
        tables.rewritten(table);
      }
    }
  }
}
