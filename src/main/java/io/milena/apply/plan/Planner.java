package io.milena.apply.plan;

import static java.util.Objects.requireNonNull;

import io.milena.common.IpNetwork;
import io.milena.common.notation.SettingText;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.schema.SchemaReference;
import io.milena.security.Explanation;
import io.milena.security.ResourceOperations;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/** Finds the changes that give a cluster what its files declare. */
public final class Planner {

  /**
   * The scope and the assumptions of a comparison.
   *
   * @param prunes whether undeclared resources are deleted
   * @param setsPasswords whether existing users get the declared passwords
   * @param isOpenWithoutAcls whether {@code allow.everyone.if.no.acl.found} is set
   */
  public record Options(boolean prunes, boolean setsPasswords, boolean isOpenWithoutAcls) {}

  private static final String NOT_SET = "(not set)";

  private final Declared declared;
  private final Actual actual;
  private final Options options;
  private final Plan plan = new Plan();

  private Planner(Declared declared, Actual actual, Options options) {
    this.declared = declared;
    this.actual = actual;
    this.options = options;
  }

  /** Returns the changes in the order in which they must be applied. */
  public static Plan plan(Declared declared, Actual actual, Options options) {
    Planner planner = new Planner(declared, actual, options);
    declared.topics().forEach(planner::topic);
    planner.schemas();
    declared.users().forEach(planner::user);
    planner.acls();
    declared.quotas().forEach(planner::quota);
    declared.groups().forEach(planner::group);
    if (options.prunes()) {
      new Pruning(declared, actual, planner.plan).run();
    }
    planner.plan.changes().sort(Change.ORDER);
    return planner.plan;
  }

  private void add(
      boolean isNew,
      Kind kind,
      String name,
      List<String> details,
      List<String> losses,
      String origin,
      Step step) {
    Change.Action action = isNew ? Change.Action.CREATE : Change.Action.UPDATE;
    plan.changes().add(new Change(action, kind, name, details, losses, origin, step));
  }

  private void topic(String name, Declared.Topic wanted) {
    Actual.Topic found = actual.topics().get(name);
    Integer partitions = wanted.partitions();
    Integer replicas = wanted.replicas();
    String origin = wanted.origin();
    if (found == null) {
      List<String> details = new ArrayList<>();
      details.add("partitions: " + Objects.toString(partitions, "(default)"));
      details.add("replication-factor: " + Objects.toString(replicas, "(default)"));
      wanted.config().forEach((key, value) -> details.add(key + ": " + shown(key, value)));
      Step step = new Step.CreateTopic(partitions, replicas, wanted.config());
      add(true, Kind.TOPIC, name, details, List.of(), origin, step);
      return;
    }
    configure(Kind.TOPIC, name, found.config(), wanted.config(), origin);
    if (partitions != null && partitions < found.partitions()) {
      plan.errors()
          .add(
              "%s: topic '%s' has %d partitions, and partitions cannot be removed: declare that many, or use a new topic"
                  .formatted(origin, name, found.partitions()));
    } else if (partitions != null && partitions > found.partitions()) {
      add(
          false,
          Kind.TOPIC,
          name,
          List.of("partitions: %d -> %d".formatted(found.partitions(), partitions)),
          List.of("keys move to other partitions and lose their order, which cannot be undone"),
          origin,
          new Step.AddPartitions(partitions));
    }
    if (replicas != null && (replicas != found.replicasMin() || replicas != found.replicasMax())) {
      boolean isLower = replicas < found.replicasMax();
      add(
          false,
          Kind.TOPIC,
          name,
          List.of(
              "replication-factor: %d -> %d"
                  .formatted(isLower ? found.replicasMax() : found.replicasMin(), replicas)),
          isLower
              ? List.of(
                  "replicas are deleted: first verify the others with 'bin/milena scrub --start"
                      + " --wait'")
              : List.of(),
          origin,
          new Step.SetReplicas(replicas));
    }
  }

  private void group(String name, Declared.Group wanted) {
    configure(Kind.GROUP, name, actual.groups().get(name), wanted.config(), wanted.origin());
  }

  /** A resource that does not exist has nothing to lose. */
  private void configure(
      Kind kind,
      String name,
      Actual.@Nullable Settings found,
      Map<String, String> wanted,
      String origin) {
    ConfigResource.Type type =
        kind == Kind.TOPIC ? ConfigResource.Type.TOPIC : ConfigResource.Type.GROUP;
    Map<String, String> own = found == null ? Map.of() : found.own();
    Map<String, String> set = new TreeMap<>();
    List<String> removed = new ArrayList<>();
    List<String> details = new ArrayList<>();
    List<String> losses = new ArrayList<>();
    for (String key : union(own, wanted)) {
      String value = wanted.get(key);
      if (isSame(type, key, own.get(key), value) || (value == null && isTransient(key))) {
        continue;
      }
      if (value == null) {
        removed.add(key);
      } else {
        set.put(key, value);
      }
      if (found == null) {
        details.add(key + ": " + shown(key, value));
      } else {
        details.add("%s: %s -> %s".formatted(key, shown(key, own.get(key)), shown(key, value)));
        Losses.of(key, found, value).ifPresent(losses::add);
      }
    }
    if (!details.isEmpty()) {
      add(
          found == null,
          kind,
          name,
          details,
          losses,
          origin,
          new Step.Configure(type, set, removed));
    }
  }

  /** Returns whether Kafka's tools maintain a topic setting, for the duration of a reassignment. */
  static boolean isTransient(String setting) {
    return setting.endsWith(".replication.throttled.replicas");
  }

  private static boolean isSame(
      ConfigResource.Type type, String key, @Nullable String old, @Nullable String wanted) {
    ConfigDef.ConfigKey definition = ConfigDefinitions.definition(type, key);
    return (old == null || wanted == null || definition == null)
        ? Objects.equals(old, wanted)
        : ConfigDef.parseType(key, old, definition.type)
            .equals(ConfigDef.parseType(key, wanted, definition.type));
  }

  private static String shown(String key, @Nullable String value) {
    return value == null ? NOT_SET : SettingText.describe(key, value);
  }

  private static Set<String> union(Map<String, ?> some, Map<String, ?> others) {
    Set<String> keys = new TreeSet<>(some.keySet());
    keys.addAll(others.keySet());
    return keys;
  }

  private void schemas() {
    Set<String> registered = new HashSet<>();
    Function<String, List<String>> referenced =
        subject ->
            requireNonNull(declared.schemas().get(subject)).content().references().stream()
                .map(SchemaReference::subject)
                .toList();
    for (String subject : Dependencies.sorted(declared.schemas().keySet(), referenced)) {
      schema(subject, requireNonNull(declared.schemas().get(subject)), registered);
    }
  }

  private void schema(String subject, Declared.Schema wanted, Set<String> registered) {
    Actual.Subject found = actual.subjects().get(subject);
    String level = wanted.compatibility();
    if (level != null && (found == null || !level.equals(found.compatibility()))) {
      String detail = found == null ? level : found.compatibility() + " -> " + level;
      add(
          found == null,
          Kind.SCHEMA,
          subject,
          List.of("compatibility: " + detail),
          List.of(),
          wanted.origin(),
          new Step.SetCompatibility(level));
    }
    List<String> details = new ArrayList<>();
    for (SchemaReference each : wanted.content().references()) {
      if (registered.contains(each.subject())) {
        if (each.version() < 0) {
          details.add("refers to the new version of " + each.subject());
        }
      } else if (!actual.subjects().containsKey(each.subject())) {
        plan.errors()
            .add(
                "%s: the referenced subject '%s' does not exist: declare it, without a reference back to '%s'"
                    .formatted(wanted.origin(), each.subject(), subject));
      }
    }
    if (found != null && details.isEmpty()) {
      if (actual.isLatest(subject, wanted.content())
          || found.declaredVersion() == found.version()) {
        return;
      }
      if (found.declaredVersion() > 0) {
        plan.notes()
            .add(
                "%s: the file is version %d of '%s', but the latest is %d: update the file, or remove the later versions with 'bin/milena schemas delete'"
                    .formatted(wanted.origin(), found.declaredVersion(), subject, found.version()));
        return;
      }
    }
    details.addFirst(
        found == null
            ? "first version, of type " + wanted.content().type()
            : "new version after version " + found.version());
    registered.add(subject);
    Step step = new Step.Register(wanted.content());
    add(found == null, Kind.SCHEMA, subject, details, List.of(), wanted.origin(), step);
  }

  private void user(String name, Declared.User wanted) {
    boolean isNew = !actual.users().containsKey(name);
    if (isNew || options.setsPasswords()) {
      add(
          isNew,
          Kind.USER,
          name,
          List.of("password: " + wanted.password()),
          isNew ? List.of() : List.of("clients with another password can no longer log in"),
          wanted.origin(),
          new Step.SetPassword(wanted.password()));
    }
  }

  /** Only new ACLs are validated, because other tools can create any, and an export has them. */
  private void acls() {
    Set<Object> restricted = new HashSet<>();
    actual.acls().forEach(acl -> restricted.add(acl.toBinding().pattern()));
    declared
        .acls()
        .forEach((acl, origin) -> {
          if (actual.acls().contains(acl)) {
            return;
          }
          if (!ResourceOperations.applies(acl.operation(), acl.type())) {
            plan.errors()
                .add(origin + ": " + ResourceOperations.mismatch(acl.operation(), acl.type()));
          }
          if (!acl.host().equals("*") && !IpNetwork.isValid(acl.host())) {
            plan.errors()
                .add(
                    "%s: the host '%s' would never match: specify an IP address or a network, such as 10.0.0.0/8"
                        .formatted(origin, acl.host()));
          }
          List<String> losses = List.of();
          if (acl.permission() == AclPermissionType.DENY) {
            losses = List.of("clients may lose this access");
          } else if (options.isOpenWithoutAcls()
              && !restricted.contains(acl.toBinding().pattern())) {
            losses =
                List.of("others may lose the access that allow.everyone.if.no.acl.found gives");
          }
          add(
              true,
              Kind.ACL,
              Explanation.describe(acl),
              List.of(),
              losses,
              origin,
              new Step.AddAcl(acl));
        });
  }

  private void quota(ClientQuotaEntity entity, Declared.Quota wanted) {
    Map<String, Double> found = actual.quotas().getOrDefault(entity, Map.of());
    Map<String, Double> set = new TreeMap<>(wanted.values());
    set.entrySet().removeAll(found.entrySet());
    List<String> removed =
        found.keySet().stream().filter(key -> !wanted.values().containsKey(key)).sorted().toList();
    List<String> details =
        Stream.concat(set.keySet().stream(), removed.stream())
            .map(key ->
                key
                    + ": "
                    + (found.isEmpty() ? "" : number(found.get(key)) + " -> ")
                    + number(set.get(key)))
            .toList();
    if (!details.isEmpty()) {
      Step step = new Step.SetQuotas(entity, set, removed);
      add(found.isEmpty(), Kind.QUOTA, describe(entity), details, List.of(), wanted.origin(), step);
    }
  }

  private static String number(@Nullable Double value) {
    return value == null ? NOT_SET : BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  /** Returns the name of an entity in a diff, such as {@code default-client-id, user ana}. */
  static String describe(ClientQuotaEntity entity) {
    return new TreeMap<>(entity.entries())
        .entrySet().stream()
            .map(each ->
                each.getValue() == null
                    ? "default-" + each.getKey()
                    : each.getKey() + " " + each.getValue())
            .collect(Collectors.joining(", "));
  }
}
