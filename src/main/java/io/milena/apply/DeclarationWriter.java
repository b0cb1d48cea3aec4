package io.milena.apply;

import io.milena.apply.plan.Declared;
import io.milena.cli.schemas.SchemaFile;
import io.milena.common.notation.DurationText;
import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.security.Explanation;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;

/** Formats declarations as the files that {@link DeclarationReader} reads. */
final class DeclarationWriter {

  private static final int FILE_NAME_LENGTH_MAX = 100;

  private final Map<String, String> files = new TreeMap<>();
  private final Set<String> lowerCaseNames = new HashSet<>();

  private DeclarationWriter() {}

  /** Returns the texts by their relative paths. A kind without resources gets no file. */
  static Map<String, String> files(Declared all) {
    DeclarationWriter writer = new DeclarationWriter();
    writer.mapping("topics", all.topics(), (_, topic) -> topic(topic));
    writer.mapping("schemas", all.schemas(), writer::schema);
    writer.mapping("users", all.users(), (_, user) -> Map.of("password", user.password()));
    writer.mapping("groups", all.groups(), (_, group) -> Map.of("config", config(group.config())));
    writer.section("acls", all.acls().isEmpty(), acls(all.acls().keySet()));
    List<Object> quotas = new ArrayList<>();
    all.quotas().forEach((entity, quota) -> quotas.add(quota(entity, quota)));
    writer.section("quotas", quotas.isEmpty(), quotas);
    return writer.files;
  }

  private <T> void mapping(String name, Map<String, T> all, BiFunction<String, T, Object> format) {
    Map<String, Object> entries = new LinkedHashMap<>();
    all.forEach((key, value) -> entries.put(key, format.apply(key, value)));
    section(name, entries.isEmpty(), entries);
  }

  private void section(String name, boolean isEmpty, Object content) {
    if (!isEmpty) {
      DumperOptions options = new DumperOptions();
      options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
      options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
      options.setSplitLines(false);
      options.setIndicatorIndent(2);
      options.setIndentWithIndicator(true);
      files.put(
          name + ".yaml",
          new Yaml(new ExactRepresenter(options), options).dump(Map.of(name, content)));
    }
  }

  /** Escapes every kind of line break, which a parser would normalize in a block scalar. */
  private static final class ExactRepresenter extends Representer {

    ExactRepresenter(DumperOptions options) {
      super(options);
    }

    @Override
    protected Node representScalar(
        Tag tag, String value, DumperOptions.@Nullable ScalarStyle style) {
      boolean isPlain = value.chars().allMatch(each -> each >= ' ' && each <= '~');
      return super.representScalar(
          tag, value, isPlain ? style : DumperOptions.ScalarStyle.DOUBLE_QUOTED);
    }
  }

  private static Object topic(Declared.Topic topic) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("partitions", topic.partitions());
    fields.put("replication-factor", topic.replicas());
    fields.put("config", topic.config().isEmpty() ? null : config(topic.config()));
    fields.values().removeIf(Objects::isNull);
    return fields;
  }

  private static Object config(Map<String, String> config) {
    Map<String, Object> values = new TreeMap<>();
    config.forEach((name, value) -> {
      if (name.endsWith(".ms") && value.matches("[1-9]\\d{0,10}000")) {
        values.put(name, DurationText.format(Long.parseLong(value)));
      } else if (value.matches("0|-?[1-9]\\d{0,17}")) {
        values.put(name, Long.valueOf(value));
      } else {
        values.put(name, value.matches("true|false") ? Boolean.valueOf(value) : value);
      }
    });
    return values;
  }

  private Object schema(String subject, Declared.Schema schema) {
    SchemaContent content = schema.content();
    String extension =
        SchemaFile.TYPES.entrySet().stream()
            .filter(each -> each.getValue().equals(content.type()))
            .findFirst()
            .orElseThrow()
            .getKey();
    String file = "schemas/" + fileName(subject) + "." + extension;
    files.put(file, content.text());
    Map<String, Object> references = new LinkedHashMap<>();
    for (SchemaReference each : content.references()) {
      references.put(
          each.name(),
          each.version() < 0
              ? each.subject()
              : new TreeMap<String, Object>(
                  Map.of("subject", each.subject(), "version", each.version())));
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("file", file);
    fields.put("compatibility", schema.compatibility());
    fields.put("references", references.isEmpty() ? null : references);
    fields.values().removeIf(Objects::isNull);
    return fields;
  }

  /** Returns a name without a path, which is unique even on a file system that ignores case. */
  private String fileName(String subject) {
    String safe = subject.replaceAll("[^A-Za-z0-9._-]|^\\.", "_");
    String stem = safe.substring(0, Math.min(safe.length(), FILE_NAME_LENGTH_MAX));
    String name = stem;
    for (int number = 2; !lowerCaseNames.add(name.toLowerCase(Locale.ROOT)); number++) {
      name = stem + "-" + number;
    }
    return name;
  }

  /** ACLs that differ only in their operations share an entry. */
  private static List<Object> acls(Set<Acl> acls) {
    Map<Map<String, Object>, List<Acl>> byScope = new LinkedHashMap<>();
    for (Acl acl : acls.stream().sorted(Comparator.comparing(Acl::principal)).toList()) {
      Map<String, Object> scope = new LinkedHashMap<>();
      scope.put("principal", acl.principal());
      DeclarationReader.RESOURCES.forEach((key, type) -> {
        if (type == acl.type()) {
          scope.put(key, type == ResourceType.CLUSTER ? true : acl.name());
        }
      });
      if (acl.pattern() == PatternType.PREFIXED) {
        scope.put("prefix", true);
      }
      if (!acl.host().equals("*")) {
        scope.put("host", acl.host());
      }
      scope.put(permission(acl), "");
      byScope.computeIfAbsent(scope, _ -> new ArrayList<>()).add(acl);
    }
    List<Object> entries = new ArrayList<>();
    byScope.forEach((scope, same) -> {
      List<String> operations =
          same.stream().map(acl -> Explanation.title(acl.operation())).toList();
      Map<String, Object> entry = new LinkedHashMap<>(scope);
      entry.put(
          permission(same.getFirst()), operations.size() == 1 ? operations.getFirst() : operations);
      entries.add(entry);
    });
    return entries;
  }

  private static String permission(Acl acl) {
    return acl.permission().name().toLowerCase(Locale.ROOT);
  }

  private static Object quota(ClientQuotaEntity entity, Declared.Quota quota) {
    Map<String, Object> fields = new LinkedHashMap<>();
    new TreeMap<>(entity.entries())
        .reversed()
        .forEach((type, name) ->
            fields.put(name == null ? "default-" + type : type, name == null ? true : name));
    Map<String, Object> limits = new TreeMap<>();
    quota
        .values()
        .forEach((name, value) ->
            limits.put(name, value % 1 == 0 ? BigDecimal.valueOf(value).toBigInteger() : value));
    fields.put("limits", limits);
    return fields;
  }
}
