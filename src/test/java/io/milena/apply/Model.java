package io.milena.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Planner;
import io.milena.apply.plan.Step;
import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/** A cluster in memory, which applies steps and fails where a real one would. */
final class Model {

  private static final Map<String, String> DEFAULTS =
      Map.of(
          "retention.ms", "604800000",
          "retention.bytes", "-1",
          "cleanup.policy", "delete",
          "min.insync.replicas", "1",
          "durability", "fsync",
          "share.filter", "");

  final Actual actual = new Actual();

  private final Map<String, String> levels = new HashMap<>();
  private int topicIds;

  /** Parses declarations that name no files. */
  static Declared parse(String yaml) {
    DeclarationReader reader = new DeclarationReader();
    reader.read(Path.of("a.yaml"), yaml);
    assertThat(reader.errors).isEmpty();
    return reader.declared;
  }

  Plan plan(Declared declared, boolean prunes) {
    return Planner.plan(declared, actual, new Planner.Options(prunes, false, false));
  }

  Model apply(Declared declared) {
    return apply(plan(declared, false));
  }

  Model apply(Plan plan) {
    assertThat(plan.errors()).isEmpty();
    return apply(plan.changes());
  }

  Model apply(List<Change> changes) {
    changes.forEach(change -> apply(change.name(), change.step()));
    return this;
  }

  private void apply(String name, Step step) {
    Actual.Topic topic = actual.topics().get(name);
    switch (step) {
      case Step.CreateTopic(Integer partitions, Integer replicas, var config) -> {
        assertThat(topic).isNull();
        put(
            name,
            new Uuid(1, ++topicIds),
            Objects.requireNonNullElse(partitions, 1),
            Objects.requireNonNullElse(replicas, 1),
            new Actual.Settings(new TreeMap<>(config), DEFAULTS));
      }
      case Step.Configure(var type, var set, var removed) -> {
        Actual.Settings config =
            type == ConfigResource.Type.TOPIC
                ? topic.config()
                : actual
                    .groups()
                    .computeIfAbsent(name, _ -> new Actual.Settings(new TreeMap<>(), DEFAULTS));
        config.own().putAll(set);
        removed.forEach(config.own()::remove);
        actual.groups().values().removeIf(group -> group.own().isEmpty());
      }
      case Step.AddPartitions(int total) -> {
        assertThat(total).isGreaterThan(topic.partitions());
        put(name, topic.id(), total, topic.replicasMax(), topic.config());
      }
      case Step.SetReplicas(int factor) ->
          put(name, topic.id(), topic.partitions(), factor, topic.config());
      case Step.DeleteTopic(Uuid id) -> assertThat(actual.topics().remove(name).id()).isEqualTo(id);
      case Step.SetCompatibility(String level) -> levels.put(name, level);
      case Step.Register(SchemaContent sent) -> {
        List<SchemaReference> pinned =
            sent.references().stream()
                .map(each ->
                    each.version() > 0
                        ? each
                        : new SchemaReference(
                            each.name(),
                            each.subject(),
                            actual.subjects().get(each.subject()).version()))
                .toList();
        Actual.Subject old = actual.subjects().get(name);
        SchemaContent stored = new SchemaContent(sent.type(), sent.text(), pinned, null, null);
        actual
            .subjects()
            .put(name, new Actual.Subject(old == null ? 1 : old.version() + 1, stored, "", 0));
      }
      case Step.DeleteSubject() -> {
        actual.subjects().remove(name);
        assertThat(actual.subjects().values())
            .flatMap(subject -> subject.content().references())
            .noneMatch(reference -> reference.subject().equals(name));
      }
      case Step.SetPassword _ -> actual.users().put(name, List.of(ScramMechanism.SCRAM_SHA_512));
      case Step.DeleteUser _ -> actual.users().remove(name);
      case Step.AddAcl(Acl acl) -> actual.acls().add(acl);
      case Step.RemoveAcl(Acl acl) -> actual.acls().remove(acl);
      case Step.SetQuotas(var entity, var set, var removed) -> {
        Map<String, Double> values = actual.quotas().computeIfAbsent(entity, _ -> new TreeMap<>());
        values.putAll(set);
        removed.forEach(values::remove);
        actual.quotas().values().removeIf(Map::isEmpty);
      }
      case Step.ApplyPipeline _, Step.RemovePipeline _, Step.ApplySql _ ->
          throw new AssertionError(step);
    }
    actual
        .subjects()
        .replaceAll((subject, old) ->
            new Actual.Subject(
                old.version(), old.content(), levels.getOrDefault(subject, "BACKWARD"), 0));
  }

  private void put(String name, Uuid id, int partitions, int replicas, Actual.Settings config) {
    actual.topics().put(name, new Actual.Topic(id, partitions, replicas, replicas, config));
  }
}
