package io.milena.security;

import io.milena.common.IpNetwork;
import io.milena.common.Principals;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.image.security.Acl;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * An immutable index of the cluster's ACLs. A decision examines only the ACLs for the resource that
 * apply to the requesting principal, to its {@link UserWithGroups groups} or to a wildcard.
 *
 * <p>The semantics are those of Kafka's StandardAuthorizer: a matching DENY takes precedence over a
 * matching ALLOW. Allowing Read, Write, Delete or Alter implies Describe, and allowing AlterConfigs
 * implies DescribeConfigs (KIP-11). A DENY has no such implications.
 */
public final class AclRules {

  private static final KafkaPrincipal WILDCARD_PRINCIPAL =
      new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "*");
  private static final String ANY = "*";

  /**
   * A suffix that no resource name has, so only wildcard and prefixed ACLs match a name that ends
   * with it.
   */
  private static final String UNUSED = "\0";

  private static final Decision SUPER_USER = new Decision.SuperUser();
  private static final Decision ALLOWED_WITHOUT_RULE = new Decision.WithoutRule(true);
  private static final Decision DENIED_WITHOUT_RULE = new Decision.WithoutRule(false);

  private final Set<KafkaPrincipal> superUsers;
  private final Set<String> superGroups;
  private final boolean isAllowedWithoutRule;

  /** The rules by the type and the name of a principal, which itself is not comparable. */
  private final Map<String, Map<String, Map<ResourceType, Rules>>> byPrincipal = new HashMap<>();

  /** The DENY rules of all groups together, for a user whose groups are unknown. */
  private final Map<ResourceType, Rules> deniedToGroups = new EnumMap<>(ResourceType.class);

  /** The rules of all principals together, for {@code allow.everyone.if.no.acl.found}. */
  private final Map<ResourceType, Rules> ofAll = new EnumMap<>(ResourceType.class);

  /**
   * @param superUsers the principals that are allowed every operation ({@code super.users})
   * @param isAllowedWithoutRule whether everyone is allowed every operation on a resource that has
   *     no ACLs ({@code allow.everyone.if.no.acl.found})
   */
  public AclRules(
      Collection<Acl> acls, Set<KafkaPrincipal> superUsers, boolean isAllowedWithoutRule) {
    this.superUsers = Set.copyOf(superUsers);
    this.superGroups =
        superUsers.stream()
            .filter(AclRules::isGroup)
            .map(KafkaPrincipal::getName)
            .collect(Collectors.toSet());
    this.isAllowedWithoutRule = isAllowedWithoutRule;
    for (Acl acl : acls) {
      Decision.ByRule decision = new Decision.ByRule(acl);
      KafkaPrincipal principal = Principals.parse(acl.principal());
      byPrincipal
          .computeIfAbsent(principal.getPrincipalType(), _ -> new HashMap<>())
          .computeIfAbsent(principal.getName(), _ -> new EnumMap<>(ResourceType.class))
          .computeIfAbsent(acl.type(), _ -> new Rules())
          .add(decision);
      if (isGroup(principal) && !decision.isAllowed()) {
        deniedToGroups.computeIfAbsent(acl.type(), _ -> new Rules()).add(decision);
      }
      if (isAllowedWithoutRule) {
        ofAll.computeIfAbsent(acl.type(), _ -> new Rules()).add(decision);
      }
    }
  }

  /**
   * Parses the semicolon-separated principals of {@code super.users}.
   *
   * @throws IllegalArgumentException if an entry is not a valid principal
   */
  public static Set<KafkaPrincipal> superUsers(@Nullable String setting) {
    return setting == null
        ? Set.of()
        : Arrays.stream(setting.split(";", -1))
            .map(String::strip)
            .filter(user -> !user.isEmpty())
            .map(Principals::parse)
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Decides like {@link Authorizer#allows}, and returns the reason too. */
  public Decision decide(
      KafkaPrincipal client,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String resource) {
    String name = DeadLetterTopics.authorizedAs(type, resource);
    if (isSuperUser(client)) {
      return SUPER_USER;
    }
    Decision.@Nullable ByRule found =
        stronger(
            find(rulesOf(client), host, operation, type, name),
            find(rulesOf(WILDCARD_PRINCIPAL), host, operation, type, name));
    for (Map<ResourceType, Rules> ofGroup : groupRulesOf(client)) {
      found = stronger(found, find(ofGroup, host, operation, type, name));
    }
    if (found != null) {
      return found;
    }
    return isAllowedWithoutRule && !(ofAll.containsKey(type) && ofAll.get(type).covers(name))
        ? ALLOWED_WITHOUT_RULE
        : DENIED_WITHOUT_RULE;
  }

  /** Implements {@link Authorizer#allowsAny}. */
  public boolean allowsAny(
      KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
    return decide(principal, host, operation, type, UNUSED).isAllowed()
        || allRulesOf(principal)
            .anyMatch(rules -> allowsExample(rules.get(type), principal, host, operation, type));
  }

  /** Implements {@link Authorizer#mayAllowMore}. */
  boolean mayAllowMore(KafkaPrincipal client, InetAddress at, InetAddress than) {
    return !isSuperUser(client)
        && allRulesOf(client)
            .flatMap(byType -> byType.values().stream())
            .flatMap(rules -> Stream.of(rules.literal, rules.prefixed))
            .flatMap(byName -> byName.values().stream())
            .anyMatch(rules -> mayAllowMore(rules, at, than));
  }

  /** Compares the rules for one resource. The same rule for each of two hosts is no difference. */
  private static boolean mayAllowMore(List<HostRule> rules, InetAddress at, InetAddress than) {
    return !operations(rules, than, true).containsAll(operations(rules, at, true))
        || !operations(rules, at, false).containsAll(operations(rules, than, false));
  }

  private static Set<AclOperation> operations(
      List<HostRule> rules, InetAddress host, boolean isAllowed) {
    return rules.stream()
        .filter(each -> each.decision.isAllowed() == isAllowed && each.hosts.test(host))
        .map(each -> each.decision.rule().operation())
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether one of the ACLs allows access to a resource for which no other ACL denies it.
   */
  private boolean allowsExample(
      @Nullable Rules rules,
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type) {
    return rules != null
        && (rules.literal.keySet().stream()
                .anyMatch(name -> decide(principal, host, operation, type, name).isAllowed())
            || rules.prefixed.keySet().stream()
                .anyMatch(
                    name -> decide(principal, host, operation, type, name + UNUSED).isAllowed()));
  }

  private static Decision.@Nullable ByRule find(
      Map<ResourceType, Rules> byType,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    Rules rules = byType.get(type);
    return rules == null ? null : rules.find(host, operation, name);
  }

  private boolean isSuperUser(KafkaPrincipal client) {
    return superUsers.contains(Principals.base(client))
        || (!superGroups.isEmpty()
            && UserWithGroups.groupsOf(client).stream().anyMatch(superGroups::contains));
  }

  private static boolean isGroup(KafkaPrincipal principal) {
    return principal.getPrincipalType().equals(UserWithGroups.GROUP_TYPE);
  }

  private Stream<Map<ResourceType, Rules>> allRulesOf(KafkaPrincipal client) {
    return Stream.concat(
        Stream.of(rulesOf(client), rulesOf(WILDCARD_PRINCIPAL)), groupRulesOf(client).stream());
  }

  /** Returns the rules of a client's groups. Those of {@code Group:*} apply to any group. */
  private List<Map<ResourceType, Rules>> groupRulesOf(KafkaPrincipal client) {
    if (UserWithGroups.hasUnknownGroups(client)) {
      return List.of(deniedToGroups);
    }
    // An explanation can be requested for a group itself.
    List<String> groups =
        isGroup(client) ? List.of(client.getName()) : UserWithGroups.groupsOf(client);
    Map<String, Map<ResourceType, Rules>> byGroup =
        groups.isEmpty() ? null : byPrincipal.get(UserWithGroups.GROUP_TYPE);
    return byGroup == null
        ? List.of()
        : Stream.concat(groups.stream(), Stream.of(ANY))
            .filter(byGroup::containsKey)
            .map(byGroup::get)
            .toList();
  }

  private Map<ResourceType, Rules> rulesOf(KafkaPrincipal principal) {
    return byPrincipal
        .getOrDefault(principal.getPrincipalType(), Map.of())
        .getOrDefault(principal.getName(), Map.of());
  }

  /** Returns the decision that takes precedence: DENY over ALLOW, and ALLOW over no match. */
  private static Decision.@Nullable ByRule stronger(
      Decision.@Nullable ByRule one, Decision.@Nullable ByRule other) {
    return one == null || (other != null && !other.isAllowed()) ? other : one;
  }

  /**
   * Returns the clients that the host of an ACL matches: all, one address, or a network (KIP-1276).
   * As in Kafka, a host name matches no client.
   */
  private static Predicate<InetAddress> hosts(String host) {
    if (host.equals(ANY)) {
      return _ -> true;
    }
    return IpNetwork.parse(host).<Predicate<InetAddress>>map(it -> it::contains).orElse(_ -> false);
  }

  private record HostRule(Decision.ByRule decision, Predicate<InetAddress> hosts) {}

  /** The ACLs for one resource type, indexed by resource name. */
  private static final class Rules {
    final Map<String, List<HostRule>> literal = new HashMap<>();
    final Map<String, List<HostRule>> prefixed = new HashMap<>();

    /** The distinct prefix lengths. There are few of them, even if there are many prefixes. */
    private int[] lengths = {};

    void add(Decision.ByRule decision) {
      Acl acl = decision.rule();
      boolean isPrefix = acl.pattern() == PatternType.PREFIXED;
      (isPrefix ? prefixed : literal)
          .computeIfAbsent(acl.name(), _ -> new ArrayList<>(1))
          .add(new HostRule(decision, hosts(acl.host())));
      if (isPrefix) {
        lengths =
            IntStream.concat(Arrays.stream(lengths), IntStream.of(acl.name().length()))
                .distinct()
                .toArray();
      }
    }

    boolean covers(String name) {
      if (literal.containsKey(name) || literal.containsKey(ANY)) {
        return true;
      }
      for (int length : lengths) {
        if (length <= name.length() && prefixed.containsKey(name.substring(0, length))) {
          return true;
        }
      }
      return false;
    }

    Decision.@Nullable ByRule find(InetAddress host, AclOperation operation, String name) {
      Decision.@Nullable ByRule found =
          stronger(
              strongest(literal.get(name), host, operation),
              strongest(literal.get(ANY), host, operation));
      for (int length : lengths) {
        if (length <= name.length()) {
          found =
              stronger(found, strongest(prefixed.get(name.substring(0, length)), host, operation));
        }
      }
      return found;
    }

    private static Decision.@Nullable ByRule strongest(
        @Nullable List<HostRule> rules, InetAddress host, AclOperation operation) {
      Decision.@Nullable ByRule found = null;
      if (rules != null) {
        for (HostRule each : rules) {
          if (isFor(each.decision.rule(), operation) && each.hosts.test(host)) {
            found = stronger(found, each.decision);
          }
        }
      }
      return found;
    }

    private static boolean isFor(Acl rule, AclOperation operation) {
      AclOperation ruled = rule.operation();
      if (ruled == operation || ruled == AclOperation.ALL) {
        return true;
      }
      if (rule.permission() == AclPermissionType.DENY) {
        return false;
      }
      return switch (operation) {
        case DESCRIBE ->
            ruled == AclOperation.READ
                || ruled == AclOperation.WRITE
                || ruled == AclOperation.DELETE
                || ruled == AclOperation.ALTER;
        case DESCRIBE_CONFIGS -> ruled == AclOperation.ALTER_CONFIGS;
        default -> false;
      };
    }
  }
}
