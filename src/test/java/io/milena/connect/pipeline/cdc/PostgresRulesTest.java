package io.milena.connect.pipeline.cdc;

import static io.milena.connect.pipeline.Finding.Severity.ERROR;
import static io.milena.connect.pipeline.Finding.Severity.NOTE;
import static io.milena.connect.pipeline.Finding.Severity.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.cdc.PostgresRules.Publication;
import io.milena.connect.pipeline.cdc.PostgresTable.Columns;
import io.milena.connect.pipeline.cdc.PostgresTable.Identity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the tables, a tilde separates the lines of a file. */
class PostgresRulesTest {

  private static final PostgresTable KEYED = table("keyed", Identity.KEY, false, false);
  private static final PostgresTable KEYLESS = table("keyless", Identity.NONE, false, false);
  private static final PostgresTable TOASTED = table("toasted", Identity.KEY, true, false);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          table.include.list=public.keyless                                           | true
          table.include.list=PUBLIC.key.*                                             | true
          schema.include.list=public                                                  | true
          table.whitelist=public.keyless                                              | true
          table.include.list=public.keyed~signal.data.collection=public.keyless       | true
          table.include.list=public.keyed~publication.autocreate.mode=all_tables      | true
          table.include.list=public.keyed                                             | false
          table.exclude.list=public.keyless                                           | false
          table.include.list=public.keyless~replica.identity.autoset.values=.*ss:FULL | false
          """)
  void aTableWithoutAReplicaIdentityIsNeverPublished(String file, boolean isRejected) {
    String faults = check(ERROR, file, Publication.ABSENT, KEYED, KEYLESS);
    assertThat(faults)
        .matches(isRejected ? ".*: ALTER TABLE public.keyless REPLICA IDENTITY FULL;" : "");
  }

  @Test
  void aPatternThatMatchesFutureTablesIsAWarning() {
    assertThat(check(WARNING, "table.include.list=public.k.*", Publication.ABSENT, KEYED))
        .contains("created later");
    assertThat(check(WARNING, "table.include.list=public.keyed", Publication.ABSENT, KEYED))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a=b                                        | NOTE
          post.processors=                           | ERROR
          column.truncate.to.99.chars=public.a.b     | ERROR
          column.mask.hash.SHA-256.with.salt.s=a.b.c | ERROR
          unavailable.value.placeholder=?            | WARNING
          """)
  void unloggedLargeValuesAreAFaultUnlessTheyAreQueried(String file, Severity severity) {
    assertThat(check(severity, file, Publication.ABSENT, TOASTED))
        .contains("ALTER TABLE public.toasted REPLICA IDENTITY FULL;");
  }

  @Test
  void aKeyColumnThatIsNotCapturedIsAWarning() {
    String file = "table.include.list=public.keyed~column.include.list=public.keyed.name";
    assertThat(check(WARNING, file, Publication.ABSENT, KEYED))
        .endsWith("key columns of: public.keyed");
    assertThat(check(WARNING, file + ",public.keyed.id", Publication.ABSENT, KEYED)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
               | a=b                                               | false
          name | a=b                                               | true
          id   | a=b                                               | false
          name | message.key.columns=public.t:name                 | false
               | message.key.columns=public.u:id;(.*).t:id,na.*    | true
               | message.key.columns=public.u:name                 | false
          name | skipped.operations=t,d                            | false
          name | replica.identity.autoset.values=public.t:DEFAULT  | false
          name | replica.identity.autoset.values=public.t:FULL     | false
          """)
  void theReplicaIdentityMustContainTheKeyOfTheRecords(
      String index, String file, boolean isRejected) {
    PostgresTable table = table(index == null ? List.of() : List.of(index), List.of());
    assertThat(check(ERROR, file, Publication.ABSENT, table))
        .matches(isRejected ? ".*wrong key.*public.t REPLICA IDENTITY FULL;" : "");
  }

  @Test
  void aGeneratedColumnMustBeExcluded() {
    PostgresTable table = table(List.of(), List.of("name"));
    assertThat(check(ERROR, "", Publication.ABSENT, table))
        .endsWith("column.exclude.list: public.t.name");
    assertThat(check(ERROR, "column.exclude.list=public.t.name", Publication.ABSENT, table))
        .isEmpty();
    assertThat(check(ERROR, "snapshot.mode=initial_only", Publication.ABSENT, table)).isEmpty();
  }

  @Test
  void anIncludedNameThatMatchesNoTableIsAWarning() {
    assertThat(
            check(
                WARNING,
                "table.include.list=public.keyed,keyed,public.typo",
                Publication.ABSENT,
                KEYED))
        .startsWith("no table matches keyed, public.typo:");
  }

  @Test
  void aFullIdentityLogsLargeValues() {
    PostgresTable full = table("full", Identity.FULL, true, false);
    assertThat(check(ERROR, "post.processors=", Publication.ABSENT, full)).isEmpty();
    assertThat(check(NOTE, "", Publication.ABSENT, full)).isEmpty();
  }

  @Test
  void aPublicationThatTheUserManagesMustContainTheCapturedTablesAndAllChanges() {
    String file = "publication.name=mine~publication.autocreate.mode=disabled";
    PostgresTable published = table("published", Identity.KEY, false, true);
    assertThat(check(ERROR, file, Publication.COMPLETE, published, KEYED))
        .endsWith("Run: ALTER PUBLICATION mine ADD TABLE public.keyed;");
    assertThat(check(WARNING, file, Publication.PARTIAL, published))
        .contains("omits inserts, updates or deletes");
  }

  @Test
  void tablesOfOthersAreNotRemovedFromASharedPublication() {
    PostgresTable theirs = table("theirs", Identity.KEY, false, true);
    String file = "table.include.list=public.keyed~publication.name=shared";
    assertThat(check(ERROR, file, Publication.COMPLETE, KEYED, theirs))
        .contains("would remove")
        .endsWith("public.theirs");
    assertThat(
            PostgresRules.check(
                settings(file),
                settings("publication.name=shared"),
                Publication.COMPLETE,
                List.of(KEYED, theirs)))
        .as("the running connector published that table itself")
        .isEmpty();
  }

  @Test
  void aPartitionedTableIsCapturedThroughItsRootOrItsPartitions() {
    PostgresTable part =
        new PostgresTable(
            new Table("public", "part"),
            List.of(new Table("public", "whole")),
            true,
            true,
            new Columns(List.of("id"), List.of("id"), List.of(), List.of()),
            Identity.KEY,
            false,
            true,
            false);
    String file = "table.include.list=public.whole";
    assertThat(check(ERROR, file, Publication.ABSENT, part)).endsWith("include: public.part");
    assertThat(check(ERROR, file + ",public.part", Publication.ABSENT, part)).isEmpty();
    assertThat(check(ERROR, file + "~publish.via.partition.root=true", Publication.ABSENT, part))
        .isEmpty();
  }

  private static Optional<String> leftovers(Map<String, String> before, Map<String, String> after) {
    return PostgresObjects.usedBy(before).without(PostgresObjects.usedBy(after)).leftovers(before);
  }

  @Test
  void theSlotAndThePublicationAreNamedWhenTheyAreAbandoned() {
    assertThat(leftovers(settings(""), Map.of()))
        .get()
        .asString()
        .contains("pg_drop_replication_slot('milena_a')", "DROP PUBLICATION milena_a");
    assertThat(leftovers(settings(""), settings("slot.name=other")))
        .get()
        .asString()
        .contains("milena_a")
        .doesNotContain("PUBLICATION");
    assertThat(leftovers(settings(""), settings("a=b"))).isEmpty();
    assertThat(leftovers(Map.of(Pipeline.CONNECTOR, "MySqlConnector"), Map.of())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          table.include.list=a     | table.include.list=a,b | [b]
          table.include.list=a,b   | table.include.list=b   | []
          table.include.list=a     | x=y                    | [every other table]
          x=y                      | table.include.list=a   | []
          schema.exclude.list=s,t  | schema.exclude.list=t  | [s]
          """)
  void aWiderFilterIsDetected(String before, String after, String additions) {
    assertThat(new TableFilter(settings(after)).additionsSince(new TableFilter(settings(before))))
        .hasToString(additions);
  }

  private static PostgresTable table(
      String name, Identity identity, boolean hasLargeValues, boolean isPublished) {
    return new PostgresTable(
        new Table("public", name),
        List.of(),
        false,
        true,
        new Columns(
            List.of("id", "name"),
            identity == Identity.KEY ? List.of("id") : List.of(),
            List.of(),
            List.of()),
        identity,
        hasLargeValues,
        true,
        isPublished);
  }

  private static PostgresTable table(List<String> identityIndex, List<String> generated) {
    Columns columns = new Columns(List.of("id", "name"), List.of("id"), identityIndex, generated);
    return new PostgresTable(
        new Table("public", "t"),
        List.of(),
        false,
        true,
        columns,
        Identity.KEY,
        false,
        true,
        false);
  }

  private static Map<String, String> settings(String file) {
    String text = "connector.class=PostgresConnector\n" + file.replace('~', '\n');
    return ConnectorSettings.of(
        new Pipeline(new PipelineFile("", "a.properties", text)).translated(_ -> true),
        new WorkerGroup("connect"),
        Set.of());
  }

  private static String check(
      Severity severity, String file, Publication publication, PostgresTable... tables) {
    return PostgresRules.check(settings(file), Map.of(), publication, List.of(tables)).stream()
        .filter(each -> each.severity() == severity)
        .map(Problem::text)
        .collect(Collectors.joining("\n"));
  }
}
