package io.milena.schema.store;

import io.milena.network.handler.Caller;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import io.milena.schema.type.RecordNames;
import io.milena.security.Decision;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Derives the permissions for a subject from topic ACLs, for each subject naming strategy.
 *
 * <ul>
 *   <li>{@code orders-key} and {@code orders-value} have the permissions of {@code orders}.
 *   <li>{@code orders-shop.Order} has them too, if the part after the last hyphen is a record name.
 *   <li>{@code shop.Order}, a record name alone, is shared by all topics. A user who may read or
 *       write any topic may read it. A user who may write any topic may create it, and register a
 *       schema that it already has, as serializers do. Only its own ACLs permit a change.
 * </ul>
 *
 * <p>In addition, a subject without {@code -key} or {@code -value} has the ACLs of a topic with its
 * own name. A DENY among them overrides the last two rules.
 */
public final class SubjectPermissions {

  /** Such a name is recognized without a schema, so that a subject can be configured in advance. */
  private static final Pattern QUALIFIED_CLASS_NAME = Pattern.compile("\\w[\\w.]*\\.[A-Z]\\w*");

  /** An entry is dropped when its schema is no longer in use. */
  private static final Map<SchemaContent, Set<String>> RECORD_NAMES =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Caller caller;
  private final Registry registry;

  public SubjectPermissions(Caller caller, Registry registry) {
    this.caller = caller;
    this.registry = registry;
  }

  private static String topic(String subject) {
    String name = Subjects.plain(subject);
    return name.endsWith("-key") || name.endsWith("-value")
        ? name.substring(0, name.lastIndexOf('-'))
        : name;
  }

  /** Checks whether the caller may see a subject. */
  public boolean isVisible(String subject) {
    return caller.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic(subject))
        || isAllowedByRecordName(AclOperation.DESCRIBE, subject, null);
  }

  /** Checks whether the caller may see one of the subjects that have a schema. */
  public boolean isVisible(Registry.RegisteredSchema schema) {
    return schema.usages().stream().anyMatch(each -> isVisible(each.subject()));
  }

  /**
   * Checks whether a schema that the caller may see refers to a version, directly or indirectly. A
   * deserializer needs that version, whatever its subject is called.
   */
  public boolean isReferenced(String subject, int version) {
    ArrayDeque<SchemaReference> pending = new ArrayDeque<>();
    registry.subjects().values().stream()
        .flatMap(versions -> versions.values().stream())
        .filter(each -> !each.content().references().isEmpty() && isVisible(each.subject()))
        .forEach(each -> pending.addAll(each.content().references()));
    Set<Registry.SubjectVersion> found = new HashSet<>();
    while (!pending.isEmpty()) {
      SchemaReference next = pending.remove();
      if (found.add(new Registry.SubjectVersion(next.subject(), next.version()))) {
        Optional.ofNullable(registry.subjects().get(next.subject()))
            .map(versions -> versions.get(next.version()))
            .ifPresent(each -> pending.addAll(each.content().references()));
      }
    }
    return found.contains(new Registry.SubjectVersion(subject, version));
  }

  /**
   * Like {@link Caller#require}. A context as a whole needs the permission on the cluster.
   *
   * @param sent the schema in the request, if it has one
   */
  public void require(AclOperation operation, String subject, @Nullable SchemaContent sent) {
    if (Subjects.plain(subject).isEmpty()) {
      caller.requireOnCluster(operation);
    } else if (!caller.allows(operation, ResourceType.TOPIC, topic(subject))
        && !isAllowedByRecordName(operation, subject, sent)) {
      caller.require(operation, ResourceType.TOPIC, topic(subject));
    }
  }

  /** Requires the permission to add a version, in addition to {@link #require} for WRITE. */
  public void requireChange(String subject) {
    if (!Subjects.plain(subject).contains("-") && !registry.versions(subject, true).isEmpty()) {
      caller.require(AclOperation.WRITE, ResourceType.TOPIC, topic(subject));
    }
  }

  /** Requires access to the references of a schema, which become readable as a part of it. */
  public void requireReferred(String subject, SchemaContent content) {
    content
        .references()
        .forEach(each ->
            require(
                AclOperation.DESCRIBE,
                Subjects.within(Subjects.context(subject), each.subject()),
                null));
  }

  private boolean isAllowedByRecordName(
      AclOperation operation, String subject, @Nullable SchemaContent sent) {
    String name = Subjects.plain(subject);
    if (!name.equals(topic(subject))) {
      return false;
    }
    // Topic names often contain hyphens, and valid Avro and Protobuf names never do.
    int hyphen = name.lastIndexOf('-');
    boolean isAllowed =
        hyphen < 0
            ? isAllowedOnSharedSubjects(operation)
            : caller.allows(operation, ResourceType.TOPIC, name.substring(0, hyphen));
    return ((isAllowed && isRecordName(name.substring(hyphen + 1), subject, operation, sent))
            || isAllowedByHyphenatedName(operation, subject, sent))
        && !isDenied(operation, name, hyphen < 0);
  }

  /**
   * Handles a record name with hyphens, such as a JSON title or one of Debezium's. Only a stored
   * schema can establish such a name. Otherwise a writer of {@code orders} could create the
   * subjects of {@code orders-eu} by calling a record {@code eu-shop.Order}.
   */
  private boolean isAllowedByHyphenatedName(
      AclOperation operation, String subject, @Nullable SchemaContent sent) {
    String name = Subjects.plain(subject);
    if (name.indexOf('-') == name.lastIndexOf('-')) {
      return false;
    }
    return registry.versions(subject, true).reversed().stream()
        .limit(1)
        .flatMap(latest -> recordNames(latest.content()).stream())
        .filter(record -> record.contains("-") && name.endsWith("-" + record))
        .anyMatch(record ->
            caller.allows(
                    operation,
                    ResourceType.TOPIC,
                    name.substring(0, name.length() - record.length() - 1))
                && isRecordName(record, subject, operation, sent));
  }

  private boolean isAllowedOnSharedSubjects(AclOperation operation) {
    return switch (operation) {
      case DESCRIBE ->
          caller.allowsAny(AclOperation.READ, ResourceType.TOPIC)
              || caller.allowsAny(AclOperation.WRITE, ResourceType.TOPIC);
      case WRITE -> caller.allowsAny(AclOperation.WRITE, ResourceType.TOPIC);
      default -> false;
    };
  }

  /**
   * A plugin does not distinguish a DENY from a missing rule. For a shared subject, which no other
   * topic's permissions protect, each of its denials therefore counts.
   */
  private boolean isDenied(AclOperation operation, String topic, boolean isShared) {
    Decision decision =
        caller
            .authorizer()
            .explain(
                caller.principal(),
                caller.clientAddress().getAddress(),
                operation,
                ResourceType.TOPIC,
                topic);
    return !decision.isAllowed()
        && (decision instanceof Decision.ByRule
            || (isShared && decision instanceof Decision.ByPlugin));
  }

  /** The schemas must carry the name, or else subjects with free-form names would be exposed. */
  private boolean isRecordName(
      String name, String subject, AclOperation operation, @Nullable SchemaContent sent) {
    if (QUALIFIED_CLASS_NAME.matcher(name).matches()) {
      return true;
    }
    List<SchemaVersion> versions = registry.versions(subject, true);
    boolean checksSent =
        sent != null
            && !sent.text().isBlank()
            && (versions.isEmpty() || operation == AclOperation.WRITE);
    List<SchemaContent> schemas =
        Stream.concat(
                versions.reversed().stream().limit(1).map(SchemaVersion::content),
                Stream.ofNullable(checksSent ? sent : null))
            .toList();
    return !schemas.isEmpty()
        && schemas.stream().allMatch(each -> recordNames(each).contains(name));
  }

  private static Set<String> recordNames(SchemaContent schema) {
    Set<String> names = RECORD_NAMES.get(schema);
    if (names == null) {
      names = RecordNames.of(schema.type(), schema.text());
      RECORD_NAMES.put(schema, names);
    }
    return names;
  }

  /**
   * Returns the schema that was looked up, if the caller may see it.
   *
   * @param name its ID or GUID
   * @throws RegistryException if there is no such schema
   */
  public Registry.RegisteredSchema visible(Optional<Registry.RegisteredSchema> found, Object name) {
    Registry.RegisteredSchema schema =
        found.orElseThrow(() ->
            new RegistryException(
                RegistryException.SCHEMA_NOT_FOUND, "Schema " + name + " not found"));
    if (!isVisible(schema)) {
      // IDs can be enumerated, so the error names no topic.
      throw new TopicAuthorizationException(
          "%s is not authorized to DESCRIBE on any TOPIC that has schema %s"
              .formatted(caller.principal(), name));
    }
    return schema;
  }
}
