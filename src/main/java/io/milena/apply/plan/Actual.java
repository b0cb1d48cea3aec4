package io.milena.apply.plan;

import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * A cluster, as far as it was read. The collections are mutable, and are filled by the reader.
 *
 * @param groups the groups that have settings, and the declared ones that exist without any
 * @param uses why a topic must not be pruned, such as "pipeline shop uses it", by its name
 * @param caller the principals of the user who runs the command, and of that user's groups
 */
public record Actual(
    Map<String, Topic> topics,
    Map<String, Subject> subjects,
    Map<String, List<ScramMechanism>> users,
    Set<Acl> acls,
    Map<ClientQuotaEntity, Map<String, Double>> quotas,
    Map<String, Settings> groups,
    Map<String, String> uses,
    Set<String> caller) {

  /** Creates an empty cluster. */
  public Actual() {
    this(
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeSet<>(),
        new TreeMap<>(Comparator.comparing(Planner::describe).thenComparing(Object::toString)),
        new TreeMap<>(),
        new HashMap<>(),
        new HashSet<>());
  }

  /** A topic, with the fewest and the most replicas that its partitions have or are moving to. */
  public record Topic(Uuid id, int partitions, int replicasMin, int replicasMax, Settings config) {}

  /**
   * The configuration of a topic or a group.
   *
   * @param inherited the values of those other settings that {@link Losses} examines
   */
  public record Settings(Map<String, String> own, Map<String, String> inherited) {}

  /**
   * A subject with its latest version.
   *
   * @param declaredVersion the version in which the registry has found the declared schema, or 0
   */
  public record Subject(
      int version, SchemaContent content, String compatibility, int declaredVersion) {}

  /** Returns whether a schema is exactly the latest version of a subject. */
  public boolean isLatest(String subject, SchemaContent schema) {
    Subject found = subjects.get(subject);
    return found != null
        && found.content().type().equals(schema.type())
        && found.content().text().equals(schema.text())
        && found
            .content()
            .references()
            .equals(schema.references().stream().map(this::pinned).toList());
  }

  private SchemaReference pinned(SchemaReference reference) {
    Subject target = subjects.get(reference.subject());
    return reference.version() > 0 || target == null
        ? reference
        : new SchemaReference(reference.name(), reference.subject(), target.version());
  }
}
