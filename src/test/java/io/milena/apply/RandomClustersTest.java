package io.milena.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Export;
import io.milena.apply.plan.Kind;
import io.milena.apply.plan.Plan;
import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applies series of random declarations to a {@link Model}, and exports it after each. */
class RandomClustersTest {

  /** Names that YAML, a file system or a terminal would misread. */
  private static final List<String> NAMES =
      List.of(
          "ana",
          "Ana",
          "no",
          "null",
          "~",
          "010",
          "1e3",
          "<<",
          "*",
          "a: b",
          "- a",
          "#a",
          " a ",
          "'\"",
          "../../a",
          "/a",
          ".",
          "a\\b",
          "${env:A}",
          "!a",
          "é😀",
          "\u00a0\u2028\ufeff",
          "a".repeat(300));

  private static final List<String> CONTROLS =
      List.of("a\nb", "a\r\n", "\u001b[2J\0", "\u0085", "\ta");

  @TempDir Path directory;

  private Random random;

  @Test
  @Seeded
  void plansConvergeExportsMatchAndLossesAreMarked() throws IOException {
    for (long seed : Seeds.range(40)) {
      random = new Random(seed);
      Model cluster = new Model();
      for (int round = 0; round < 6; round++) {
        Declared declared = declarations();
        boolean prunes = random.nextBoolean();
        Plan plan = cluster.plan(declared, prunes);
        if (!plan.errors().isEmpty()) {
          assertThat(plan.errors())
              .allMatch(error -> error.matches(".*(would delete every|partitions cannot).*"));
          continue;
        }
        assertThat(plan.changes())
            .noneMatch(each -> !prunes && each.action() == Change.Action.DELETE);
        Map<Object, Long> before = assets(cluster.actual);
        cluster.apply(plan.changes().stream().filter(each -> !each.isDestructive()).toList());
        Map<Object, Long> after = assets(cluster.actual);
        before.forEach((asset, amount) ->
            assertThat(after.get(asset))
                .as("seed %d: %s", seed, asset)
                .isGreaterThanOrEqualTo(amount));

        cluster.apply(cluster.plan(declared, prunes));
        assertThat(cluster.plan(declared, prunes).changes()).as("seed %d", seed).isEmpty();
      }
      assertExportMatches(cluster, directory.resolve("export-" + seed));
    }
  }

  /** Returns what must not shrink without a confirmation, independently of the planner's rules. */
  private static Map<Object, Long> assets(Actual cluster) {
    Map<Object, Long> assets = new HashMap<>();
    cluster
        .topics()
        .forEach((name, topic) -> {
          Map<String, String> own = topic.config().own();
          for (String limit : List.of("retention.ms", "retention.bytes")) {
            long value = Long.parseLong(own.getOrDefault(limit, "-1"));
            assets.put(List.of(topic.id(), limit), value < 0 ? Long.MAX_VALUE : value);
          }
          assets.put(List.of(topic.id(), own.getOrDefault("cleanup.policy", "delete")), 1L);
          assets.put(List.of(topic.id(), topic.partitions()), (long) topic.replicasMin());
        });
    cluster
        .subjects()
        .forEach((name, subject) -> assets.put("subject " + name, (long) subject.version()));
    cluster.users().keySet().forEach(user -> assets.put("user " + user, 1L));
    cluster.acls().forEach(acl -> assets.put(acl, 1L));
    assets.put(
        "denials",
        -cluster.acls().stream().filter(acl -> acl.permission() == AclPermissionType.DENY).count());
    return assets;
  }

  private static void assertExportMatches(Model cluster, Path root) throws IOException {
    Map<String, String> files = DeclarationWriter.files(Export.of(cluster.actual));
    assertThat(files.keySet())
        .allMatch(path -> path.matches("(schemas/)?\\w[\\w.-]*|schemas/-[\\w.-]*"));
    assertThat(files.keySet().stream().map(path -> path.toLowerCase(Locale.ROOT)))
        .doesNotHaveDuplicates();
    ExportCommand.write(files, root);

    Declared read = Directory.read(root).declared();

    assertThat(cluster.plan(read, true)).isEqualTo(new Plan());
    assertThat(read.users().values()).map(Declared.User::password).doesNotHaveDuplicates();
  }

  private Declared declarations() {
    Declared all = new Declared();
    Stream.of(Kind.values()).limit(6).forEach(all.kinds()::add);
    for (String topic : some(List.of("a", "b", "no", "010", "1.5", "-", "true"))) {
      Map<String, String> config = new TreeMap<>();
      config.put("retention.ms", any("-1", "1", "5000", "604800000", "9223372036854775807"));
      config.put("retention.bytes", any("-1", "1000", "2000"));
      config.put("cleanup.policy", any("delete", "compact", "compact,delete"));
      config.put("min.cleanable.dirty.ratio", any("0.5", "1"));
      config.keySet().retainAll(some(config.keySet()));
      Integer partitions = any(null, null, null, 1, 2);
      all.topics().put(topic, new Declared.Topic(partitions, any(null, 1, 3), config, ""));
    }
    List<String> earlier = new ArrayList<>();
    for (String subject : some(NAMES)) {
      List<SchemaReference> references =
          some(earlier).stream()
              .limit(2)
              .map(each -> new SchemaReference(each, each, any(-1, 1)))
              .toList();
      SchemaContent content =
          new SchemaContent(
              any("AVRO", "JSON", "PROTOBUF"), any("one", "two\r\n"), references, null, null);
      all.schemas().put(subject, new Declared.Schema(content, any(null, "FULL", "NONE"), ""));
      earlier.add(subject);
    }
    for (String name : some(Stream.concat(NAMES.stream(), CONTROLS.stream()).toList())) {
      all.users().put(name, new Declared.User("${env:A}", ""));
      all.groups().put(name, new Declared.Group(Map.of("share.filter", any(name, "")), ""));
      Acl acl =
          new Acl(
              any(ResourceType.TOPIC, ResourceType.GROUP),
              name,
              any(PatternType.LITERAL, PatternType.PREFIXED),
              "User:" + any(name, "*"),
              any("*", "::1"),
              any(AclOperation.READ, AclOperation.ALL),
              any(AclPermissionType.ALLOW, AclPermissionType.DENY));
      all.acls().put(acl, "");
      all.quotas()
          .put(
              new ClientQuotaEntity(
                  Collections.singletonMap(any("user", "client-id"), any(name, "", null))),
              new Declared.Quota(Map.of(any("a_rate", "b_rate"), any(1.0, 0.0001, 9e18)), ""));
    }
    return all;
  }

  private List<String> some(Collection<String> all) {
    return all.stream().filter(_ -> random.nextBoolean()).toList();
  }

  @SafeVarargs
  private <T> T any(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
