package io.milena.apply.plan;

import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/**
 * The declarations in the YAML files of a directory. The collections are mutable, and are filled as
 * the files are read. An origin is a file and a line, for error messages.
 *
 * @param kinds the kinds that have a section, even an empty one; no other is read or pruned
 * @param acls the ACLs with their origins
 */
public record Declared(
    Set<Kind> kinds,
    Map<String, Topic> topics,
    Map<String, Schema> schemas,
    Map<String, User> users,
    Map<Acl, String> acls,
    Map<ClientQuotaEntity, Quota> quotas,
    Map<String, Group> groups) {

  /** Creates empty declarations. */
  public Declared() {
    this(
        EnumSet.noneOf(Kind.class),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new LinkedHashMap<>(),
        new TreeMap<>());
  }

  /** A topic. A missing count has the cluster's default at first, and is never changed. */
  public record Topic(
      @Nullable Integer partitions,
      @Nullable Integer replicas,
      Map<String, String> config,
      String origin) {}

  /** The latest version of a subject. A missing compatibility level is never changed. */
  public record Schema(SchemaContent content, @Nullable String compatibility, String origin) {}

  /** A SCRAM user, whose password is a reference such as {@code ${env:NAME}}. */
  public record User(String password, String origin) {}

  /** All quotas of an entity. */
  public record Quota(Map<String, Double> values, String origin) {}

  /** All settings of a consumer group or a queue. */
  public record Group(Map<String, String> config, String origin) {}
}
