package io.milena.connect.copy.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.copy.source.BinlogStatement.Change;
import io.milena.connect.copy.source.UnloggedChanges.Version;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnloggedChangesTest {

  private static final Version FIRST = new Version("1", "1", "1", "");

  private UnloggedChanges tables = new UnloggedChanges(null);

  /** Each look is made by a new task, so the state must survive in the offsets. */
  private void look(Map<String, Version> catalog, String... requested) {
    var _ = tables.compare(catalog, Set.of(requested), table -> !table.equals("s.empty"));
    tables = new UnloggedChanges(tables.stored());
  }

  private void execute(String ddl, String type, String... names) {
    BinlogStatement.of(
            "s", ddl, type.isEmpty() ? List.of() : List.of(new Change(type, List.of(names))))
        .applyTo(tables, _ -> true, () -> Set.of("s.t", "other.t"));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1, 1, false",
    "1, 2, 1, false",
    "1, 1, 2, false",
    "1, 2, 2, true",
    "2, 1, 1, true"
  })
  void onlyAReplacementOrARewriteWithChangedColumnsRequiresACopy(
      String identity, String storage, String definition, boolean isStale) {
    look(Map.of("s.t", FIRST));
    look(Map.of("s.t", new Version(identity, storage, definition, "")));
    assertThat(tables.stale()).isEqualTo(isStale ? Set.of("s.t") : Set.of());
  }

  @ParameterizedTest
  @CsvSource({"'', a, false", "a, 'a,b', false", "'a,b', 'a,c,d', true", "a, '', true"})
  void onlyALostPartitionOrValueOfAnEnumRequiresACopy(String before, String now, boolean isStale) {
    look(Map.of("s.t", new Version("1", "1", "1", before)));
    look(Map.of("s.t", new Version("1", "1", "1", now)));
    assertThat(tables.stale()).isEqualTo(isStale ? Set.of("s.t") : Set.of());
  }

  @Test
  void aNewTableIsCopiedOnce() {
    look(Map.of());
    look(Map.of("s.new", FIRST, "s.added", FIRST), "s.added");
    assertThat(tables.stale()).containsExactly("s.new");
  }

  @Test
  void aTableWithRowsIsMissingUntilItReturnsOrIsExcluded() {
    look(Map.of("s.t", FIRST, "s.u", FIRST, "s.empty", FIRST));
    look(Map.of());
    assertThat(tables.warnings("p", Set.of(), ""))
        .singleElement()
        .asString()
        .contains("(s.t, s.u)");
    look(Map.of("s.t", FIRST));
    tables.retain("s.t"::equals);
    assertThat(tables.stale()).containsExactly("s.t");
    assertThat(tables.missing()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          alter table t modify n int                          | true
          ALTER TABLE t DROP n, ADD n int                     | true
          ALTER TABLE t DROP PARTITION p                      | true
          ALTER TABLE t EXCHANGE PARTITION p WITH TABLE u     | true
          ALTER IGNORE TABLE t ADD UNIQUE (n)                 | true
          ALTER TABLE t /*!50100 TRUNCATE PARTITION p */      | true
          ALTER TABLE t ADD PARTITION (PARTITION p)           | false
          ALTER TABLE t DROP  INDEX i, ALTER n DROP DEFAULT   | false
          /* change */ ALTER TABLE t ADD `modify` int         | false
          ALTER TABLE t COMMENT 'don\\'t change'               | false
          """)
  void onlyAnAlterationThatCanChangeValuesRequiresACopy(String ddl, boolean isStale) {
    execute(ddl, "ALTER", "s.t");
    assertThat(tables.stale()).isEqualTo(isStale ? Set.of("s.t") : Set.of());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DROP TABLE b                                       | s.b
          ALTER TABLE `s`.`b` RENAME COLUMN a TO b           | s.b
          alter /* x */ online table if exists a rename as b | s.a s.b
          RENAME TABLE b TO c, `a` NOWAIT TO `b`             | s.a s.b
          RENAME TABLE `x`.`b` TO s.b                        | x.b s.b
          """)
  void aRenamedTableHasBothNames(String ddl, String names) {
    assertThat(BinlogStatement.names("\"s\".\"b\"", ddl)).containsExactly(names.split(" "));
  }

  @Test
  void statementsDropRenameAndReplaceTables() {
    execute("CREATE TABLE IF NOT EXISTS t (n int)", "CREATE", "s.t");
    assertThat(tables.stale()).isEmpty();
    execute("DROP DATABASE s", "");
    assertThat(tables.missing()).containsExactly("s.t");
    execute("CREATE TABLE t (n int)", "CREATE", "s.t");
    execute("RENAME TABLE a TO b", "ALTER", "s.a", "s.b");
    execute("CREATE OR REPLACE TABLE c (n int)", "CREATE", "s.c");
    assertThat(tables.stale()).containsExactly("s.b", "s.c", "s.t");
    assertThat(tables.missing()).containsExactly("s.a");
  }
}
