package io.milena.security;

import io.milena.common.Principals;
import io.milena.metadata.image.security.Acl;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A human-readable explanation of an authorization decision.
 *
 * @param remedy the command that would allow the operation; empty if it is already allowed
 */
public record Explanation(boolean isAllowed, String reason, Optional<String> remedy) {

  private static final String USER = KafkaPrincipal.USER_TYPE + ":";
  private static final String GROUP = UserWithGroups.GROUP_TYPE + ":";

  /**
   * Returns the principal that a person means by {@code ana}, {@code User:ana} or {@code Group:a}.
   */
  public static KafkaPrincipal principal(String typed) {
    return isQualified(typed) ? Principals.parse(typed) : Principals.user(typed);
  }

  private static boolean isQualified(String text) {
    return text.startsWith(USER) || text.startsWith(GROUP);
  }

  /** Explains the decision about a principal's operation on a resource. */
  public static Explanation of(
      Decision decision,
      KafkaPrincipal principal,
      AclOperation operation,
      ResourceType type,
      String name) {
    return switch (decision) {
      case Decision.ByPlugin(boolean isAllowed, String className) ->
          new Explanation(
              isAllowed,
              "the authorizer %s %s it".formatted(className, isAllowed ? "allows" : "denies"),
              Optional.empty());
      case Decision.SuperUser _ ->
          new Explanation(
              true,
              principal
                  + (UserWithGroups.groupsOf(principal).isEmpty() ? "" : " or one of its groups")
                  + " is listed in super.users",
              Optional.empty());
      case Decision.ByRule(Acl rule) when decision.isAllowed() ->
          new Explanation(true, "this ACL allows it: " + describe(rule), Optional.empty());
      case Decision.ByRule(Acl rule) ->
          new Explanation(
              false,
              "this ACL denies it, which overrides all allow ACLs: " + describe(rule),
              Optional.of(command("remove", rule)));
      case Decision.WithoutRule(boolean isAllowed) when isAllowed ->
          new Explanation(
              true,
              "the resource has no ACLs, and allow.everyone.if.no.acl.found is set",
              Optional.empty());
      case Decision.WithoutRule _ ->
          new Explanation(
              false,
              "no ACL allows it",
              Optional.of(
                  command(
                      "add",
                      new Acl(
                          type,
                          name,
                          PatternType.LITERAL,
                          principal.toString(),
                          "*",
                          operation,
                          AclPermissionType.ALLOW))));
    };
  }

  /**
   * Qualifies an explanation that was requested without a client address.
   *
   * @param acls the ACLs that apply to the resource
   * @return this explanation, with a note if some of them depend on the principal's address
   */
  public Explanation forUnknownHost(KafkaPrincipal principal, Collection<AclBinding> acls) {
    Set<String> principals = new HashSet<>(List.of(principal.toString(), USER + "*"));
    UserWithGroups.groupsOf(principal)
        .forEach(group -> principals.addAll(List.of(GROUP + group, GROUP + "*")));
    String hosts =
        acls.stream()
            .map(AclBinding::entry)
            .filter(entry -> principals.contains(entry.principal()) && !entry.host().equals("*"))
            .map(AccessControlEntry::host)
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    return hosts.isEmpty()
        ? this
        : new Explanation(
            isAllowed,
            "%s (other ACLs may apply to clients at %s: specify the host)".formatted(reason, hosts),
            remedy);
  }

  /** Describes an ACL, for example "Allow User:ana Read on topic orders". */
  public static String describe(Acl acl) {
    return (acl.permission() == AclPermissionType.ALLOW ? "Allow " : "Deny ")
        + describeRequest(acl);
  }

  /** Describes the access that an ACL applies to, without stating whether it is allowed. */
  public static String describeRequest(Acl acl) {
    return "%s %s on %s%s%s"
        .formatted(
            acl.principal(),
            title(acl.operation()),
            acl.type().name().toLowerCase(Locale.ROOT).replace('_', ' '),
            acl.pattern() == PatternType.PREFIXED ? "s with prefix " : " ",
            acl.name() + (acl.host().equals("*") ? "" : " from " + acl.host()));
  }

  /** Returns the name of an operation as Kafka's tools write it, such as DescribeConfigs. */
  public static String title(AclOperation operation) {
    return Arrays.stream(operation.name().split("_", -1))
        .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
        .collect(Collectors.joining());
  }

  /** Parses an operation name in the form of Kafka's tools or of the protocol, ignoring case. */
  public static Optional<AclOperation> operation(String text) {
    return Arrays.stream(AclOperation.values())
        .filter(each -> each != AclOperation.UNKNOWN && each != AclOperation.ANY)
        .filter(each -> title(each).equalsIgnoreCase(text.replaceAll("[_-]", "")))
        .findFirst();
  }

  private static String command(String verb, Acl acl) {
    StringBuilder command = new StringBuilder("bin/milena acls ").append(verb);
    option(
        command,
        acl.principal().startsWith(GROUP) ? "--principal" : "--user",
        nameOf(acl.principal()));
    option(command, "--operation", title(acl.operation()));
    switch (acl.type()) {
      case CLUSTER -> command.append(" --cluster");
      case USER -> option(command, "--tokens-of", nameOf(acl.name()));
      default ->
          option(
              command,
              "--" + acl.type().name().toLowerCase(Locale.ROOT).replace('_', '-'),
              acl.name());
    }
    if (acl.pattern() == PatternType.PREFIXED) {
      command.append(" --prefix");
    }
    if (!acl.host().equals("*")) {
      option(command, "--host", acl.host());
    }
    if (acl.permission() == AclPermissionType.DENY) {
      command.append(" --deny");
    }
    return command.toString();
  }

  private static String nameOf(String principal) {
    String name = principal.startsWith(USER) ? principal.substring(USER.length()) : principal;
    return isQualified(name) ? principal : name;
  }

  /** Appends an option, and quotes its value for the shell if necessary. */
  private static void option(StringBuilder command, String name, String value) {
    boolean isPlain = value.matches("[\\w.,=:/@+-]+");
    command
        .append(' ')
        .append(name)
        .append(' ')
        .append(isPlain ? value : "'" + value.replace("'", "'\\''") + "'");
  }
}
