package io.milena.wire.schema;

import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.Subjects;
import io.milena.wire.handler.Caller;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.ResourceType;

/**
 * A subject needs the rights of the topic that it is named after: {@code orders-value} those of
 * {@code orders}.
 */
public final class SubjectRights {

  private SubjectRights() {}

  private static String topic(String subject) {
    String name = Subjects.plain(subject);
    return name.endsWith("-key") || name.endsWith("-value")
        ? name.substring(0, name.lastIndexOf('-'))
        : name;
  }

  /** Whether a caller may see a subject. */
  public static boolean isVisible(Caller caller, String subject) {
    return caller.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic(subject));
  }

  /** Whether a caller may see one of the subjects that have a schema. */
  public static boolean isVisible(Caller caller, Registry.Known schema) {
    return schema.places().stream().anyMatch(each -> isVisible(caller, each.subject()));
  }

  /** As {@link Caller#require}; a context as a whole needs the right on the cluster. */
  public static void require(Caller caller, AclOperation operation, String subject) {
    if (Subjects.plain(subject).isEmpty()) {
      caller.requireOnCluster(operation);
    } else {
      caller.require(operation, ResourceType.TOPIC, topic(subject));
    }
  }

  /** Who refers to a schema can have it shown as a part of their own. */
  public static void requireReferred(Caller caller, SchemaContent content) {
    content.references().forEach(each -> require(caller, AclOperation.DESCRIBE, each.subject()));
  }

  /**
   * The schema that was looked for, if the caller may see it.
   *
   * @param name its id or GUID
   * @throws RegistryException when there is none
   */
  public static Registry.Known visible(Caller caller, Optional<Registry.Known> found, Object name) {
    Registry.Known schema =
        found.orElseThrow(() ->
            new RegistryException(
                RegistryException.SCHEMA_NOT_FOUND, "Schema " + name + " not found"));
    if (!isVisible(caller, schema)) {
      // Ids can be counted through, so the refusal names no topic.
      throw new TopicAuthorizationException(
          "%s has no right to DESCRIBE on any TOPIC that has schema %s"
              .formatted(caller.principal(), name));
    }
    return schema;
  }
}
