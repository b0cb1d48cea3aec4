package io.milena.apply;

import static java.util.Objects.requireNonNull;

import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Kind;
import io.milena.cli.CliException;
import io.milena.cli.ConfigOperations;
import io.milena.cli.schemas.SchemaFile;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.image.security.Acl;
import io.milena.schema.CompatibilityLevel;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.Subjects;
import io.milena.security.Explanation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Reads YAML files into declarations, and applies the checks that need no cluster. */
final class DeclarationReader {

  /** The keys that name the resources of an ACL, which are the options of {@code acls add}. */
  static final Map<String, ResourceType> RESOURCES =
      new TreeMap<>(
          Map.of(
              "topic", ResourceType.TOPIC,
              "group", ResourceType.GROUP,
              "transactional-id", ResourceType.TRANSACTIONAL_ID,
              "delegation-token", ResourceType.DELEGATION_TOKEN,
              "tokens-of", ResourceType.USER,
              "cluster", ResourceType.CLUSTER));

  private static final List<String> SECTIONS =
      List.of("topics", "schemas", "users", "acls", "quotas", "groups");
  private static final List<String> ACL_KEYS =
      Stream.concat(
              Stream.of("principal", "allow", "deny", "prefix", "host"),
              RESOURCES.keySet().stream())
          .toList();
  private static final List<String> ENTITY_TYPES =
      List.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID, ClientQuotaEntity.IP);
  private static final List<String> QUOTA_KEYS =
      Stream.concat(
              ENTITY_TYPES.stream().flatMap(type -> Stream.of(type, "default-" + type)),
              Stream.of("limits"))
          .toList();

  final Declared declared = new Declared();

  /** The files that declarations name, as absolute paths. */
  final Set<Path> referenced = new HashSet<>();

  /** The passwords of the declared users, which are read only if they are needed. */
  final Map<String, Password> passwords = new HashMap<>();

  /** The problems that were found. Each declaration contributes its first one. */
  final List<String> errors = new ArrayList<>();

  private final Map<List<Object>, String> origins = new HashMap<>();

  void read(Path file, String text) {
    attempt(() -> {
      for (YamlValue document : YamlValue.parse(file, text)) {
        document.fields(SECTIONS).forEach((name, section) -> attempt(() -> read(name, section)));
      }
    });
  }

  private void read(String name, YamlValue section) {
    switch (name) {
      case "topics" -> each(Kind.TOPIC, section.entries().values(), this::topic);
      case "schemas" -> each(Kind.SCHEMA, section.entries().values(), this::schema);
      case "users" -> each(Kind.USER, section.entries().values(), this::user);
      case "acls" -> each(Kind.ACL, section.items(), this::acls);
      case "quotas" -> each(Kind.QUOTA, section.items(), this::quota);
      case "groups" -> each(Kind.GROUP, section.entries().values(), this::group);
      default -> throw new IllegalArgumentException(name);
    }
  }

  private void each(Kind kind, Collection<YamlValue> entries, Consumer<YamlValue> reader) {
    declared.kinds().add(kind);
    entries.forEach(entry -> attempt(() -> reader.accept(entry)));
  }

  private void attempt(Runnable part) {
    try {
      part.run();
    } catch (CliException invalid) {
      errors.add(String.valueOf(invalid.getMessage()));
    }
  }

  /** Returns the origin of a resource that has no other declaration. */
  private String unique(Kind kind, Object resource, YamlValue entry) {
    String first = origins.putIfAbsent(List.of(kind, resource), entry.origin());
    if (first != null) {
      throw entry.error("this %s is already declared at %s: remove one".formatted(kind, first));
    }
    return entry.origin();
  }

  private void topic(YamlValue entry) {
    Map<String, YamlValue> fields =
        entry.fields(List.of("partitions", "replication-factor", "config"));
    YamlValue partitions = fields.get("partitions");
    YamlValue replicas = fields.get("replication-factor");
    declared
        .topics()
        .put(
            entry.key(),
            new Declared.Topic(
                partitions == null ? null : partitions.positive(Integer.MAX_VALUE),
                replicas == null ? null : replicas.positive(Short.MAX_VALUE),
                config(ConfigResource.Type.TOPIC, fields.get("config")),
                unique(Kind.TOPIC, entry.key(), entry)));
  }

  private void group(YamlValue entry) {
    YamlValue config = entry.fields(List.of("config")).get("config");
    declared
        .groups()
        .put(
            entry.key(),
            new Declared.Group(
                config(ConfigResource.Type.GROUP, config), unique(Kind.GROUP, entry.key(), entry)));
  }

  /** Checks the names and the types. The cluster checks the limits, which its settings affect. */
  private static Map<String, String> config(ConfigResource.Type type, @Nullable YamlValue mapping) {
    Map<String, String> config = new TreeMap<>();
    if (mapping != null) {
      mapping
          .entries()
          .forEach((name, value) -> {
            String text = value.text();
            config.put(name, value.checked(() -> setting(type, name, text)));
          });
    }
    return config;
  }

  private static String setting(ConfigResource.Type type, String name, String text) {
    Map<String, String> setting = ConfigOperations.withoutUnits(Map.of(name, text));
    String value = requireNonNull(setting.get(name));
    ConfigDef.ConfigKey definition = ConfigDefinitions.definition(type, name);
    if (definition != null) {
      var _ = ConfigDef.parseType(name, value, definition.type);
    } else if (type == ConfigResource.Type.TOPIC) {
      ConfigDefinitions.validateTopic(setting); // It fails with a suggestion.
    } else {
      ConfigDefinitions.validateGroup(setting, Map.of());
    }
    return value;
  }

  private void schema(YamlValue entry) {
    Map<String, YamlValue> fields = entry.fields(List.of("file", "compatibility", "references"));
    String subject = entry.checked(() -> Subjects.normal(entry.key()));
    if (subject.isEmpty()) {
      throw entry.error("the subject has no name: add one, such as orders-value");
    }
    YamlValue name = entry.required("file");
    Path file = file(name, name.text());
    YamlValue listed = fields.get("references");
    List<SchemaReference> references =
        listed == null
            ? List.of()
            : listed.entries().values().stream().map(each -> reference(subject, each)).toList();
    SchemaContent content = name.checked(() -> SchemaFile.read(file, references));
    if (content.text().isBlank()) {
      throw name.error(file + " is empty: add the schema");
    }
    YamlValue level = fields.get("compatibility");
    declared
        .schemas()
        .put(
            subject,
            new Declared.Schema(
                content, level == null ? null : level(level), unique(Kind.SCHEMA, subject, entry)));
  }

  private Path file(YamlValue origin, String name) {
    Path file = origin.checked(() -> origin.file().resolveSibling(name));
    referenced.add(file.toAbsolutePath().normalize());
    return file;
  }

  private static String level(YamlValue level) {
    return CompatibilityLevel.of(level.text())
        .orElseThrow(() ->
            level.error("compatibility must be one of " + List.of(CompatibilityLevel.values())))
        .name();
  }

  private static SchemaReference reference(String referrer, YamlValue value) {
    YamlValue version =
        value.isMapping() ? value.fields(List.of("subject", "version")).get("version") : null;
    String written = (value.isMapping() ? value.required("subject") : value).text();
    return new SchemaReference(
        value.key(),
        value.checked(() -> Subjects.within(Subjects.context(referrer), Subjects.normal(written))),
        version == null ? -1 : version.positive(Integer.MAX_VALUE));
  }

  private void user(YamlValue entry) {
    var _ = entry.fields(List.of("password"));
    YamlValue value = entry.required("password");
    Password password = Password.of(value, name -> file(value, name));
    declared
        .users()
        .put(entry.key(), new Declared.User(value.text(), unique(Kind.USER, entry.key(), entry)));
    passwords.put(entry.key(), password);
  }

  private void acls(YamlValue entry) {
    Map<String, YamlValue> fields = entry.fields(ACL_KEYS);
    YamlValue resources = one(entry, fields, RESOURCES.keySet());
    YamlValue operations = one(entry, fields, List.of("allow", "deny"));
    ResourceType type = requireNonNull(RESOURCES.get(resources.key()));
    YamlValue prefix = fields.get("prefix");
    PatternType pattern =
        prefix != null && prefix.isTrue() ? PatternType.PREFIXED : PatternType.LITERAL;
    YamlValue host = fields.get("host");
    for (YamlValue principal : entry.required("principal").oneOrMore()) {
      if (!principal.text().contains(":")) {
        throw principal.error("a principal needs its type: write User:" + principal.text());
      }
      for (YamlValue resource : resources.oneOrMore()) {
        for (YamlValue operation : operations.oneOrMore()) {
          Acl acl =
              new Acl(
                  type,
                  resourceName(type, resource),
                  pattern,
                  principal.text(),
                  host == null ? "*" : host.text(),
                  operation(operation),
                  operations.key().equals("deny")
                      ? AclPermissionType.DENY
                      : AclPermissionType.ALLOW);
          declared.acls().put(acl, unique(Kind.ACL, acl, entry));
        }
      }
    }
  }

  private static String resourceName(ResourceType type, YamlValue resource) {
    if (type == ResourceType.CLUSTER ? !resource.isTrue() : resource.text().isEmpty()) {
      throw resource.error("this names no resource: write a name, '*', or 'cluster: true'");
    }
    return type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : resource.text();
  }

  private static AclOperation operation(YamlValue name) {
    return Explanation.operation(name.text())
        .orElseThrow(() ->
            name.error(
                "'%s' is not an operation: see 'bin/milena acls add --help'"
                    .formatted(name.text())));
  }

  private static YamlValue one(
      YamlValue entry, Map<String, YamlValue> fields, Collection<String> keys) {
    List<YamlValue> found =
        fields.values().stream().filter(field -> keys.contains(field.key())).toList();
    if (found.size() != 1) {
      throw entry.error(
          "%s needs exactly one of %s".formatted(entry.key(), String.join(", ", keys)));
    }
    return found.getFirst();
  }

  private void quota(YamlValue entry) {
    Map<String, YamlValue> fields = entry.fields(QUOTA_KEYS);
    Map<String, @Nullable String> names = new HashMap<>();
    for (String type : ENTITY_TYPES) {
      List<String> keys = List.of(type, "default-" + type);
      if (keys.stream().anyMatch(fields::containsKey)) {
        YamlValue name = one(entry, fields, keys);
        if (name.key().equals(type)) {
          names.put(type, name.text());
        } else if (name.isTrue()) {
          names.put(type, null);
        }
      }
    }
    if (names.isEmpty()) {
      throw entry.error("this quota names no client: add a key such as user or default-user");
    }
    Map<String, Double> limits = new TreeMap<>();
    entry
        .required("limits")
        .entries()
        .forEach((name, value) -> {
          if (!value.text().matches("\\d+(\\.\\d+)?([eE][-+]?\\d{1,2})?")) {
            throw value.error(name + " must be a positive number without a unit");
          }
          limits.put(name, Double.valueOf(value.text()));
        });
    ClientQuotaEntity entity = new ClientQuotaEntity(names);
    declared.quotas().put(entity, new Declared.Quota(limits, unique(Kind.QUOTA, entity, entry)));
  }
}
