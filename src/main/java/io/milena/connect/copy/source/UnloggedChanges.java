package io.milena.connect.copy.source;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The captured tables whose rows have changed without change events, because a table was rewritten,
 * replaced, renamed or dropped. The source stores this state with its offsets.
 *
 * <p>Each table is named as SCHEMA.TABLE.
 */
public final class UnloggedChanges {

  /** The source partition whose offset is the {@link #stored} state. */
  public static final Map<String, String> PARTITION = Map.of("milena", "tables");

  private static final int NAMES_MAX = 3;

  /** The table must be copied again. */
  private static final String STALE = "stale";

  /**
   * The table was dropped or renamed. Its rows stay, because they may be the only ones left of an
   * accident.
   */
  private static final String MISSING = "missing";

  private static final String STATE = "state ";
  private static final String VERSION = "version ";

  /** An entry that shows that the catalog has been read, even if it had no captured table. */
  private static final String CATALOG = "catalog";

  private final Map<String, String> entries = new TreeMap<>();

  /**
   * What PostgreSQL's catalog shows of a table. Each part is opaque, and has no spaces.
   *
   * @param identity changes if the table is replaced, loses a column, or gains a partition that may
   *     have rows
   * @param storage changes if the table is rewritten, also by VACUUM FULL or TRUNCATE
   * @param definition changes with any property of a column
   * @param members the partitions and the values of enums, separated by commas; rows change if one
   *     is removed or renamed, but not if one is added
   */
  record Version(String identity, String storage, String definition, String members) {

    private static Version parse(String text) {
      String[] parts = text.split(" ", -1);
      return new Version(parts[0], parts[1], parts[2], parts[3]);
    }

    private String text() {
      return String.join(" ", identity, storage, definition, members);
    }

    private boolean mayHaveOtherRowsThan(Version earlier) {
      return !identity.equals(earlier.identity)
          || !(earlier.members.isEmpty() || members(members).containsAll(members(earlier.members)))
          || (!storage.equals(earlier.storage) && !definition.equals(earlier.definition));
    }

    private static Set<String> members(String text) {
      return Set.copyOf(List.of(text.split(",")));
    }
  }

  /** Restores the {@link #stored} state, which is null for a new source. */
  public UnloggedChanges(@Nullable Map<String, ?> stored) {
    if (stored != null) {
      stored.forEach((key, value) -> entries.put(key, String.valueOf(value)));
    }
  }

  Map<String, String> stored() {
    return Map.copyOf(entries);
  }

  /** Returns the tables that no longer exist, although their topics may have rows. */
  public Set<String> missing() {
    return tables(STATE, MISSING::equals);
  }

  Set<String> stale() {
    return tables(STATE, STALE::equals);
  }

  void rewritten(String table) {
    entries.put(STATE + table, STALE);
  }

  /** Notes that a table no longer exists. One that never had a row leaves nothing behind. */
  void dropped(String table, boolean hadRows) {
    entries.compute(STATE + table, (_, _) -> hadRows ? MISSING : null);
  }

  void copied(Set<String> tables) {
    tables.forEach(table -> entries.remove(STATE + table));
  }

  /** Forgets the tables that the source no longer captures. */
  void retain(Predicate<String> isCaptured) {
    entries
        .keySet()
        .removeIf(
            key -> !key.equals(CATALOG) && !isCaptured.test(key.substring(key.indexOf(' ') + 1)));
  }

  /**
   * Compares the captured tables of the catalog with those of the previous call.
   *
   * @param requested the tables that are about to be copied anyway
   * @return how many tables this call has found to be stale
   */
  int compare(Map<String, Version> catalog, Set<String> requested, Predicate<String> hadRows) {
    boolean isFirst = entries.put(CATALOG, "read") == null;
    for (String table : tables(VERSION, _ -> true)) {
      if (!catalog.containsKey(table)) {
        entries.remove(VERSION + table);
        dropped(table, hadRows.test(table));
      }
    }
    int count = 0;
    for (Map.Entry<String, Version> each : catalog.entrySet()) {
      String table = each.getKey();
      Version version = each.getValue();
      String earlier = entries.put(VERSION + table, version.text());
      if (earlier == null
          ? !isFirst && !requested.contains(table)
          : version.mayHaveOtherRowsThan(Version.parse(earlier))) {
        rewritten(table);
        count++;
      }
    }
    return count;
  }

  /**
   * Describes the tables that the source cannot follow automatically, each with the remedy.
   *
   * @param unpublished the stale tables that are not in the source's publication
   */
  List<String> warnings(String pipeline, Set<String> unpublished, String publication) {
    Stream.Builder<String> warnings = Stream.builder();
    if (!missing().isEmpty()) {
      warnings.add(
          "the rows of a dropped or renamed table remain in its topic (%s): restore the table, exclude it from the pipeline to keep the rows, or run 'bin/milena connect verify %s --repair' to delete them"
              .formatted(names(missing()), pipeline));
    }
    if (!unpublished.isEmpty()) {
      warnings.add(
          "a new or replaced table is not copied (%s): give it a primary key and run ALTER PUBLICATION %s ADD TABLE for it, or exclude it from the pipeline"
              .formatted(names(unpublished), publication));
    }
    return warnings.build().toList();
  }

  private static String names(Set<String> tables) {
    return String.join(", ", tables.stream().sorted().limit(NAMES_MAX).toList())
        + (tables.size() > NAMES_MAX ? " and others" : "");
  }

  private Set<String> tables(String prefix, Predicate<String> hasValue) {
    Set<String> tables = new TreeSet<>();
    entries.forEach((key, value) -> {
      if (key.startsWith(prefix) && hasValue.test(value)) {
        tables.add(key.substring(prefix.length()));
      }
    });
    return tables;
  }
}
