package io.milena.cli.acls;

import io.milena.cli.CliException;
import io.milena.common.IpAddresses;
import io.milena.common.IpNetwork;
import io.milena.metadata.image.security.Acl;
import io.milena.security.Explanation;
import io.milena.security.ResourceOperations;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options that specify the principals, operations and resources of ACLs. */
final class RuleOptions {

  private static final String ANY = "*";

  @Option(
      names = {"-u", "--user", "--principal"},
      paramLabel = "NAME",
      required = true,
      description =
          "A user, '*' for all users, or Group:NAME for a group in OAuth tokens. Repeatable.")
  private List<String> users = new ArrayList<>();

  @Option(
      names = "--operation",
      paramLabel = "OPERATION",
      required = true,
      converter = OperationConverter.class,
      description =
          "Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs,"
              + " ClusterAction, IdempotentWrite, or All. Repeatable.")
  private List<AclOperation> operations = new ArrayList<>();

  @Option(
      names = {"-t", "--topic"},
      paramLabel = "TOPIC",
      description = "A topic, or '*' for all topics. Repeatable.")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      description = "A consumer group. Repeatable.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--transactional-id",
      paramLabel = "ID",
      description = "A transactional id. Repeatable.")
  private List<String> transactionalIds = new ArrayList<>();

  @Option(
      names = "--delegation-token",
      paramLabel = "ID",
      description = "A delegation token. Repeatable.")
  private List<String> delegationTokens = new ArrayList<>();

  @Option(
      names = "--tokens-of",
      paramLabel = "USER",
      description = "Tokens of another user, for CreateTokens and DescribeTokens. Repeatable.")
  private List<String> tokenOwners = new ArrayList<>();

  @Option(names = "--cluster", description = "The cluster itself.")
  private boolean isCluster;

  @Option(
      names = "--host",
      paramLabel = "ADDRESS",
      description = "Only from this IP address, or from this network (10.0.0.0/8).")
  private String host = ANY;

  /** Returns one ACL for each combination of principal, operation and resource. */
  List<Acl> rules(boolean isPrefix, boolean isDenied) {
    List<Acl> rules = new ArrayList<>();
    add(rules, ResourceType.TOPIC, topics, isPrefix, isDenied);
    add(rules, ResourceType.GROUP, groups, isPrefix, isDenied);
    add(rules, ResourceType.TRANSACTIONAL_ID, transactionalIds, isPrefix, isDenied);
    add(rules, ResourceType.DELEGATION_TOKEN, delegationTokens, isPrefix, isDenied);
    add(
        rules,
        ResourceType.USER,
        tokenOwners.stream().map(RuleOptions::principal).toList(),
        isPrefix,
        isDenied);
    if (isCluster) {
      add(rules, ResourceType.CLUSTER, List.of(Resource.CLUSTER_NAME), false, isDenied);
    }
    if (rules.isEmpty()) {
      throw CliException.usage(
          "no resource: specify --topic, --group, --transactional-id, --delegation-token,"
              + " --tokens-of or --cluster");
    }
    return rules;
  }

  /**
   * Returns the ACLs whose operation applies to their resource.
   *
   * @throws CliException if that leaves an operation or a resource without any ACL
   */
  List<Acl> applicableRules(boolean isPrefix, boolean isDenied) {
    List<Acl> all = rules(isPrefix, isDenied);
    List<Acl> applicable = all.stream().filter(RuleOptions::isApplicable).toList();
    for (Acl each : all) {
      if (applicable.stream().noneMatch(other -> other.type() == each.type())
          || applicable.stream().noneMatch(other -> other.operation() == each.operation())) {
        throw CliException.usage(ResourceOperations.mismatch(each.operation(), each.type()));
      }
    }
    return applicable;
  }

  static boolean isApplicable(Acl acl) {
    return ResourceOperations.applies(acl.operation(), acl.type());
  }

  /** Returns the principal for a user name, or for {@code User:NAME} or {@code Group:NAME}. */
  static String principal(String user) {
    return Explanation.principal(user).toString();
  }

  /** Rejects a host that matches no client, because an ACL for it would never apply. */
  void requireAddressOrNetwork() {
    if (!host.equals(ANY) && !IpNetwork.isValid(host)) {
      throw CliException.usage(
          "--host %s is not an IP address or network: specify one such as 10.0.0.7, ::1 or 10.0.0.0/8, or '*'; host names never match"
              .formatted(host));
    }
  }

  /** Rejects a host that is not the address of a single client. */
  void requireAddress() {
    if (!host.equals(ANY) && !IpAddresses.isValid(host)) {
      throw CliException.usage(
          "--host %s is not an IP address: specify the address of one client, such as 10.0.0.7 or ::1"
              .formatted(host));
    }
  }

  private void add(
      List<Acl> rules, ResourceType type, List<String> names, boolean isPrefix, boolean isDenied) {
    for (String name : names) {
      for (String user : users) {
        for (AclOperation operation : operations) {
          rules.add(
              new Acl(
                  type,
                  name,
                  isPrefix ? PatternType.PREFIXED : PatternType.LITERAL,
                  principal(user),
                  host,
                  operation,
                  isDenied ? AclPermissionType.DENY : AclPermissionType.ALLOW));
        }
      }
    }
  }

  /** Parses an operation name as spelled by Kafka's tools or by the protocol, ignoring case. */
  static final class OperationConverter implements ITypeConverter<AclOperation> {

    @Override
    public AclOperation convert(String value) {
      return Explanation.operation(value)
          .orElseThrow(
              () -> new TypeConversionException("'" + value + "' is not an operation: see --help"));
    }
  }
}
