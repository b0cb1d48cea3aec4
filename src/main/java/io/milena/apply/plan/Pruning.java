package io.milena.apply.plan;

import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaReference;
import io.milena.security.Explanation;
import io.milena.security.UserGrants;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.ResourceType;

/** Adds the deletions of undeclared resources to a plan, for the kinds that have a section. */
record Pruning(Declared declared, Actual actual, Plan plan) {

  void run() {
    Map<String, String> uses = uses();
    if (declared.kinds().contains(Kind.TOPIC)) {
      topics(uses);
    }
    if (declared.kinds().contains(Kind.SCHEMA)) {
      subjects(uses);
    }
    acls(declared.kinds().contains(Kind.USER) ? users() : Set.of());
    if (declared.kinds().contains(Kind.QUOTA)) {
      quotas();
    }
    if (declared.kinds().contains(Kind.GROUP)) {
      groups();
    }
    requireOverlap(Kind.TOPIC, declared.topics().keySet(), actual.topics().keySet());
    requireOverlap(Kind.SCHEMA, declared.schemas().keySet(), actual.subjects().keySet());
    requireOverlap(Kind.USER, declared.users().keySet(), actual.users().keySet());
    requireOverlap(Kind.ACL, declared.acls().keySet(), actual.acls());
  }

  /** Files that have nothing in common with a cluster are probably those of another one. */
  private <T> void requireOverlap(Kind kind, Set<T> wanted, Set<T> found) {
    if (declared.kinds().contains(kind)
        && wanted.stream().noneMatch(found::contains)
        && plan.changes().stream()
            .anyMatch(each -> each.kind() == kind && each.action() == Change.Action.DELETE)) {
      plan.errors()
          .add(
              "--prune would delete every %1$s, because the cluster has no %1$s that the files declare: check the directory and the cluster. If both are right, apply without --prune first, or use 'bin/milena %1$ss'"
                  .formatted(kind));
    }
  }

  private Map<String, String> uses() {
    Map<String, String> uses = new HashMap<>(actual.uses());
    BiConsumer<String, Map<String, String>> queue =
        (group, config) ->
            uses.putIfAbsent(
                config.getOrDefault(GroupConfigDefinitions.DLQ_TOPIC, "").strip(),
                "it has the dead letters of queue " + group);
    actual.groups().forEach((group, config) -> queue.accept(group, config.own()));
    declared.groups().forEach((group, wanted) -> queue.accept(group, wanted.config()));
    return uses;
  }

  private void delete(Kind kind, String name, String loss, Step step) {
    plan.changes().add(Change.deletion(kind, name, loss, step));
  }

  private void keep(Kind kind, String name, String reason) {
    plan.notes().add("%s %s is not pruned: %s".formatted(kind, name, reason));
  }

  private void topics(Map<String, String> uses) {
    actual
        .topics()
        .forEach((name, topic) -> {
          if (declared.topics().containsKey(name) || InternalTopics.contains(name, actual)) {
            return;
          }
          String use = uses.get(name);
          if (use != null) {
            keep(Kind.TOPIC, name, use);
          } else {
            delete(
                Kind.TOPIC,
                name,
                "its records and any dead letters are deleted",
                new Step.DeleteTopic(topic.id()));
          }
        });
  }

  private void subjects(Map<String, String> uses) {
    Function<String, List<String>> referenced =
        subject ->
            Stream.concat(
                    Stream.ofNullable(actual.subjects().get(subject)).map(Actual.Subject::content),
                    Stream.ofNullable(declared.schemas().get(subject))
                        .map(Declared.Schema::content))
                .flatMap(content -> content.references().stream())
                .map(SchemaReference::subject)
                .toList();
    Set<String> all = new TreeSet<>(actual.subjects().keySet());
    all.addAll(declared.schemas().keySet());
    Map<String, String> reasons = new HashMap<>();
    // The registry deletes a subject only after those that refer to it.
    for (String subject : Dependencies.sorted(all, referenced).reversed()) {
      String topic = subject.replaceFirst("-(key|value)$", "");
      if (actual.topics().containsKey(topic)
          && (uses.containsKey(topic) || InternalTopics.contains(topic, actual))) {
        reasons.put(subject, "it belongs to topic " + topic);
      }
      String reason = reasons.get(subject);
      if (!declared.schemas().containsKey(subject)) {
        if (reason == null) {
          delete(
              Kind.SCHEMA,
              subject,
              "producers can no longer look up its versions",
              new Step.DeleteSubject());
          continue;
        }
        keep(Kind.SCHEMA, subject, reason);
      }
      referenced.apply(subject).forEach(each -> reasons.put(each, subject + " refers to it"));
    }
  }

  /** Returns the principals of the deleted users. */
  private Set<String> users() {
    Set<String> deleted = new HashSet<>();
    actual
        .users()
        .forEach((name, mechanisms) -> {
          if (declared.users().containsKey(name)) {
            return;
          }
          if (actual.caller().contains("User:" + name)) {
            keep(Kind.USER, name, "you are that user");
          } else {
            delete(
                Kind.USER, name, "its connections and tokens end", new Step.DeleteUser(mechanisms));
            deleted.add(UserGrants.of(name).entryFilter().principal());
          }
        });
    return deleted;
  }

  /** As with {@code users delete}, the grants of a user end with it, unless they are declared. */
  private void acls(Set<String> deletedUsers) {
    for (Acl acl : actual.acls()) {
      boolean allows = acl.permission() == AclPermissionType.ALLOW;
      if (declared.acls().containsKey(acl)
          || !(declared.kinds().contains(Kind.ACL)
              || (allows && deletedUsers.contains(acl.principal())))) {
        continue;
      }
      // With its permissions on the cluster, the caller can restore any other grant to all users.
      boolean isOwn =
          actual.caller().contains(acl.principal())
              || (acl.principal().endsWith(":*") && acl.type() == ResourceType.CLUSTER);
      if (allows && isOwn) {
        keep(Kind.ACL, Explanation.describe(acl), "it gives you access");
      } else {
        delete(
            Kind.ACL,
            Explanation.describe(acl),
            allows ? "clients may lose this access" : "clients may gain this access",
            new Step.RemoveAcl(acl));
      }
    }
  }

  private void quotas() {
    actual
        .quotas()
        .forEach((entity, values) -> {
          if (!declared.quotas().containsKey(entity)) {
            delete(
                Kind.QUOTA,
                Planner.describe(entity),
                "its limits are removed",
                new Step.SetQuotas(entity, Map.of(), values.keySet().stream().sorted().toList()));
          }
        });
  }

  private void groups() {
    actual
        .groups()
        .forEach((name, config) -> {
          if (!declared.groups().containsKey(name) && !config.own().isEmpty()) {
            List<String> settings = config.own().keySet().stream().sorted().toList();
            delete(
                Kind.GROUP,
                name,
                "its settings are removed (%s); its offsets remain"
                    .formatted(String.join(", ", settings)),
                new Step.Configure(ConfigResource.Type.GROUP, Map.of(), settings));
          }
        });
  }
}
