package io.milena.apply;

import static io.milena.apply.Model.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Planner;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlannerTest {

  private static Model cluster(String yaml) {
    return new Model().apply(parse(yaml));
  }

  private static List<String> lines(Plan plan) {
    assertThat(plan.errors()).isEmpty();
    return plan.changes().stream().map(Report::action).toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retention.ms: 3d        | retention.ms: 2d               | true
          retention.ms: 3d        | retention.ms: 4d               | false
          retention.ms: 3d        | retention.ms: -1               | false
          retention.ms: -1        | retention.ms: 1000d            | true
          retention.ms: 30d       | ''                             | true
          ''                      | retention.ms: 7d               | true
          ''                      | retention.ms: 30d              | true
          ''                      | retention.ms: -1               | false
          ''                      | retention.bytes: 1TB           | true
          retention.bytes: 1GB    | retention.bytes: 1GiB          | false
          ''                      | cleanup.policy: compact        | true
          ''                      | cleanup.policy: delete         | false
          cleanup.policy: compact | cleanup.policy: delete         | true
          cleanup.policy: compact | ''                             | true
          delete.retention.ms: 2d | delete.retention.ms: 1d        | true
          min.insync.replicas: 2  | min.insync.replicas: 1         | true
          ''                      | min.insync.replicas: 2         | false
          ''                      | durability: replicated         | true
          durability: replicated  | durability: fsync              | false
          remote.storage.enable: true | remote.storage.enable: false | true
          compression.type: lz4   | ''                             | false
          """)
  void changeOfASettingIsDestructiveIfItCanLoseRecords(String old, String wanted, boolean loses) {
    String topic = "topics: {a: {config: {%s}}}";

    Plan plan = cluster(topic.formatted(old)).plan(parse(topic.formatted(wanted)), false);

    assertThat(plan.changes()).singleElement().extracting(Change::isDestructive).isEqualTo(loses);
  }

  @Test
  void otherNotationsOfAValueAreNoDifference() {
    Model cluster =
        cluster(
            """
            topics:
              a:
                partitions: 3
                config:
                  retention.ms: 86400000
                  min.cleanable.dirty.ratio: 0.50
                  preallocate: TRUE
                  leader.replication.throttled.replicas: '*'
            """);
    Declared same =
        parse(
            "topics: {a: {config: {retention.ms: 1d, min.cleanable.dirty.ratio: .5, preallocate:"
                + " true}}}");

    assertThat(lines(cluster.plan(same, true))).isEmpty();
  }

  @Test
  void partitionsOnlyGrowAndFewerReplicasAreALoss() {
    Model cluster = cluster("topics: {a: {partitions: 3, replication-factor: 2}}");
    Function<String, Plan> plan =
        fields -> cluster.plan(parse("topics: {a: {" + fields + "}}"), false);

    assertThat(plan.apply("partitions: 2").errors())
        .singleElement()
        .asString()
        .startsWith("a.yaml:1: topic 'a' has 3 partitions");
    assertThat(plan.apply("partitions: 4").changes())
        .singleElement()
        .matches(Change::isDestructive);
    assertThat(plan.apply("replication-factor: 1").changes())
        .singleElement()
        .matches(Change::isDestructive);
    assertThat(plan.apply("replication-factor: 3").changes())
        .hasSize(1)
        .noneMatch(Change::isDestructive);
  }

  @Test
  void filterIsALossOnlyForAQueueThatExists() {
    Declared filtered =
        parse("groups: {q: {config: {share.order: key, share.filter: \"key = 'a'\"}}}");

    assertThat(new Model().plan(filtered, false).changes())
        .hasSize(1)
        .noneMatch(Change::isDestructive);
    assertThat(cluster("groups: {q: {config: {share.order: key}}}").plan(filtered, false).changes())
        .singleElement()
        .matches(Change::isDestructive);
  }

  @Test
  void denialsPrecedeGrantsAndAreLosses() {
    Declared acls =
        parse(
            """
            acls:
              - {principal: 'User:*', topic: '*', allow: Read}
              - {principal: 'User:*', topic: salaries, deny: Read}
            """);

    assertThat(new Model().plan(acls, false).changes())
        .map(change -> change.name() + " " + change.isDestructive())
        .containsExactly(
            "Deny User:* Read on topic salaries true", "Allow User:* Read on topic * false");
    assertThat(Planner.plan(acls, new Actual(), new Planner.Options(false, false, true)).changes())
        .allMatch(Change::isDestructive);
  }

  @Test
  void onlyNewAclsMustBeAbleToMatch() {
    Declared odd = parse("acls: [{principal: 'User:a', group: g, allow: Write, host: a.example}]");
    Model cluster = new Model();

    assertThat(cluster.plan(odd, false).errors()).hasSize(2);
    cluster.actual.acls().addAll(odd.acls().keySet());
    assertThat(lines(cluster.plan(odd, false))).isEmpty();
  }

  @Test
  void pruningKeepsInternalAndUsedTopicsAndKindsWithoutASection() {
    Model cluster =
        cluster(
            """
            topics: {a: , old: , _schemas: , __dlq.a: , app-counts-changelog: , connect-reports: ,
              connect-requests: , connect-configs: , order-status: , mirrored: , failed: }
            groups: {q: {config: {errors.deadletterqueue.topic.name: failed}}}
            users: {ana: {password: '${env:A}'}}
            """);
    cluster.actual.uses().put("mirrored", "it belongs to link old");

    Plan plan = cluster.plan(parse("topics: {a: }"), true);

    assertThat(lines(plan)).containsExactly("delete topic 'old'", "delete topic 'order-status'");
    assertThat(plan.notes())
        .containsExactly(
            "topic failed is not pruned: it has the dead letters of queue q",
            "topic mirrored is not pruned: it belongs to link old");
  }

  @Test
  void pruningKeepsTheCallersAccessAndEndsTheGrantsOfADeletedUser() {
    Model cluster =
        cluster(
            """
            users: {me: &user {password: '${env:A}'}, ana: *user, ben: *user}
            acls:
              - {principal: [User:me, Group:admins, 'User:*'], cluster: true, allow: Alter}
              - {principal: [User:ana, User:ben], topic: a, allow: Read}
              - {principal: User:ben, topic: b, deny: Read}
            """);
    cluster.actual.caller().addAll(List.of("User:me", "Group:admins"));
    String ana = "users: {ana: {password: '${env:A}'}}\n";

    assertThat(lines(cluster.plan(parse(ana), true)))
        .containsExactly("delete user 'ben'", "delete acl 'Allow User:ben Read on topic a'");
    assertThat(
            lines(
                cluster.plan(
                    parse(ana + "acls: [{principal: 'User:ana', topic: a, allow: Read}]"), true)))
        .containsExactly(
            "delete user 'ben'",
            "delete acl 'Allow User:ben Read on topic a'",
            "delete acl 'Deny User:ben Read on topic b'");
  }

  @Test
  void filesOfAnotherClusterDoNotPruneThisOne() {
    Model cluster = cluster("topics: {a: , b: }");

    for (String files : List.of("topics: {}", "topics: {c: }")) {
      assertThat(cluster.plan(parse(files), true).errors())
          .singleElement()
          .asString()
          .contains("would delete every topic");
    }
  }

  private static Declared schemas(String... subjectsWithReferences) {
    Declared declared = parse("schemas: {}");
    for (String each : subjectsWithReferences) {
      String[] words = each.split(" ", -1);
      List<SchemaReference> references =
          Stream.of(words).skip(2).map(name -> new SchemaReference(name, name, -1)).toList();
      SchemaContent content = new SchemaContent("AVRO", words[1], references, null, null);
      declared.schemas().put(words[0], new Declared.Schema(content, null, "a.yaml:1"));
    }
    return declared;
  }

  @Test
  void schemasFollowTheirReferencesAndAreDeletedBeforeThem() {
    Model cluster = new Model().apply(schemas("a v1 b", "b v1 c", "c v1", "d v1"));

    assertThat(lines(cluster.plan(schemas("a v1 b", "b v1 c", "c v2"), false)))
        .containsExactly("update schema 'c'", "update schema 'b'", "update schema 'a'");
    assertThat(lines(cluster.plan(schemas("d v1"), true)))
        .containsExactly("delete schema 'a'", "delete schema 'b'", "delete schema 'c'");
    assertThat(lines(cluster.plan(schemas("a v1 b"), true))).containsExactly("delete schema 'd'");
    assertThat(cluster.plan(schemas("x v1 y", "y v1 x"), false).errors()).hasSize(1);
  }

  @Test
  void idChangesWithTheClusterAndWithARecreatedTopic() {
    Model cluster = cluster("topics: {a: , b: }");
    Declared onlyA = parse("topics: {a: }");
    Plan plan = cluster.plan(onlyA, true);

    assertThat(cluster.plan(onlyA, true).id("one"))
        .isEqualTo(plan.id("one"))
        .isNotEqualTo(plan.id("two"));
    cluster.apply(plan).apply(parse("topics: {b: }"));
    assertThat(cluster.plan(onlyA, true).id("one")).isNotEqualTo(plan.id("one"));
  }
}
