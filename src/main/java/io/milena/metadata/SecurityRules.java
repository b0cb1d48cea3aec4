package io.milena.metadata;

import io.milena.common.IpNetwork;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.metadata.image.security.SecurityRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Validates and applies changes to ACLs, SCRAM credentials and delegation tokens, using Kafka's
 * errors.
 */
final class SecurityRules {

  private static final int ITERATIONS_MIN = 4096;
  private static final int ITERATIONS_MAX = 16384;

  private static final int TOKENS_MAX = 1_000;
  private static final int TOKEN_NAMES_MAX = 1_000;

  private SecurityRules() {}

  static Decision<MetadataReply.ItemResults<String>> createAcls(
      MetadataImage image, MetadataCommand.CreateAcls command) {
    Draft draft = new Draft(image);
    List<ItemResult<String>> results = new ArrayList<>();
    for (Acl acl : command.acls()) {
      try {
        check(acl);
        if (!draft.image().security().acls().contains(acl)) {
          add(draft, new SecurityRecord.AclAdded(acl));
        }
        results.add(new ItemResult<>(acl.name(), Errors.NONE, ""));
      } catch (Rejection e) {
        results.add(new ItemResult<>(acl.name(), e.error(), e.reason()));
      }
    }
    return draft.decided(new MetadataReply.ItemResults<>(results));
  }

  private static void check(Acl acl) {
    require(
        acl.type() != ResourceType.CLUSTER || acl.name().equals(Resource.CLUSTER_NAME),
        "The only valid name for the CLUSTER resource is " + Resource.CLUSTER_NAME);
    require(!acl.name().isEmpty(), "Invalid empty resource name");
    require(
        acl.type() != ResourceType.UNKNOWN && acl.type() != ResourceType.ANY,
        "Invalid resourceType " + acl.type());
    require(
        acl.pattern() == PatternType.LITERAL || acl.pattern() == PatternType.PREFIXED,
        "Invalid patternType " + acl.pattern());
    require(
        acl.operation() != AclOperation.UNKNOWN && acl.operation() != AclOperation.ANY,
        "Invalid operation " + acl.operation());
    require(
        acl.permission() == AclPermissionType.ALLOW || acl.permission() == AclPermissionType.DENY,
        "Invalid permissionType " + acl.permission());
    require(
        acl.principal().contains(":"),
        "Could not parse principal from `"
            + acl.principal()
            + "` (no colon is present separating the principal type from the principal name)");
    checkHost(acl);
  }

  /** Kafka also accepts a DENY for a host name, although it can never deny anything. */
  private static void checkHost(Acl acl) {
    String host = acl.host();
    require(!host.isEmpty(), "Host pattern cannot be null or empty");
    if (host.equals("*") || IpNetwork.isValid(host)) {
      return;
    }
    require(
        !host.contains("/"),
        "Invalid CIDR notation '%s': specify a network such as 10.0.0.0/8 or 2001:db8::/32"
            .formatted(host));
    require(
        acl.permission() == AclPermissionType.ALLOW,
        "A DENY for host '%s' would never apply: specify an IP address, a network such as 10.0.0.0/8, or *"
            .formatted(host));
  }

  private static void require(boolean isValid, String otherwise) {
    if (!isValid) {
      throw new Rejection(Errors.INVALID_REQUEST, otherwise);
    }
  }

  static Decision<MetadataReply.AclsDeleted> deleteAcls(
      MetadataImage image, MetadataCommand.DeleteAcls command) {
    Draft draft = new Draft(image);
    List<MetadataReply.AclsOfFilter> results = new ArrayList<>();
    Set<Acl> deleted = new HashSet<>();
    for (MetadataCommand.AclFilter each : command.filters()) {
      AclBindingFilter filter = each.toKafka();
      if (filter.isUnknown()) {
        results.add(
            new MetadataReply.AclsOfFilter(
                Errors.INVALID_REQUEST,
                filter.patternFilter().isUnknown()
                    ? "Unknown patternFilter."
                    : "Unknown entryFilter.",
                List.of()));
        continue;
      }
      List<Acl> matching =
          image.security().acls().stream().filter(acl -> filter.matches(acl.toBinding())).toList();
      matching.stream()
          .filter(deleted::add)
          .forEach(acl -> add(draft, new SecurityRecord.AclRemoved(acl)));
      results.add(new MetadataReply.AclsOfFilter(Errors.NONE, "", matching));
    }
    return draft.decided(new MetadataReply.AclsDeleted(results));
  }

  /**
   * Alters SCRAM credentials. One request may change two mechanisms of the same user, which Kafka
   * rejects although its documentation shows such a request.
   */
  static Decision<MetadataReply.ItemResults<String>> alterUsers(
      MetadataImage image, MetadataCommand.AlterScramCredentials command) {
    Map<String, List<ScramChange>> byUser = new LinkedHashMap<>();
    command
        .changes()
        .forEach(it -> byUser.computeIfAbsent(it.user(), _ -> new ArrayList<>()).add(it));
    Draft draft = new Draft(image);
    List<ItemResult<String>> results = new ArrayList<>();
    byUser.forEach((user, changes) -> {
      try {
        checkUser(image, changes);
        if (changes.stream()
            .anyMatch(
                change -> image.security().scramCredential(user, change.mechanism()) != null)) {
          removeTokens(draft, new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user));
        }
        changes.forEach(change -> apply(draft, change));
        results.add(new ItemResult<>(user, Errors.NONE, ""));
      } catch (Rejection e) {
        results.add(new ItemResult<>(user, e.error(), e.reason()));
      }
    });
    return draft.decided(new MetadataReply.ItemResults<>(results));
  }

  /** Anyone who knew a user's old password may hold the tokens that the user owns or requested. */
  private static void removeTokens(Draft draft, KafkaPrincipal user) {
    draft.image().security().delegationTokens().values().stream()
        .filter(token -> token.owner().equals(user) || token.requester().equals(user))
        .forEach(token -> add(draft, new SecurityRecord.DelegationTokenRemoved(token.id())));
  }

  private static void apply(Draft draft, ScramChange change) {
    add(
        draft,
        change
            .credential()
            .<SecurityRecord>map(credential ->
                new SecurityRecord.ScramCredentialSet(
                    change.user(), change.mechanism(), credential))
            .orElseGet(() ->
                new SecurityRecord.ScramCredentialRemoved(change.user(), change.mechanism())));
  }

  private static void checkUser(MetadataImage image, List<ScramChange> changes) {
    Set<ScramMechanism> mechanisms = new HashSet<>();
    for (ScramChange change : changes) {
      if (!mechanisms.add(change.mechanism())) {
        throw new Rejection(
            Errors.DUPLICATE_RESOURCE,
            "A user credential cannot be altered twice in the same request");
      }
      if (change.user().isEmpty()) {
        throw new Rejection(Errors.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
      }
      if (change.mechanism() == ScramMechanism.UNKNOWN) {
        throw new Rejection(Errors.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
      }
      if (change.credential().isPresent()) {
        checkIterations(change.credential().get());
      } else if (image.security().scramCredential(change.user(), change.mechanism()) == null) {
        throw new Rejection(
            Errors.RESOURCE_NOT_FOUND, "Attempt to delete a user credential that does not exist");
      }
    }
  }

  private static void checkIterations(ScramCredentialImage credential) {
    if (credential.iterations() < ITERATIONS_MIN) {
      throw new Rejection(Errors.UNACCEPTABLE_CREDENTIAL, "Too few iterations");
    }
    if (credential.iterations() > ITERATIONS_MAX) {
      throw new Rejection(Errors.UNACCEPTABLE_CREDENTIAL, "Too many iterations");
    }
  }

  static Decision<MetadataReply.Done> createToken(
      MetadataImage image, MetadataCommand.CreateDelegationToken command) {
    Draft draft = new Draft(image);
    image.security().delegationTokens().values().stream()
        .filter(token -> token.expiresMs() < command.token().issuedMs())
        .forEach(token -> add(draft, new SecurityRecord.DelegationTokenRemoved(token.id())));
    if (exceedsTokenLimits(draft.image(), command.token())) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.POLICY_VIOLATION,
              "Delegation token limit exceeded: a user may request at most %d tokens, each with at most %d characters of owner and renewer names"
                  .formatted(TOKENS_MAX, TOKEN_NAMES_MAX)));
    }
    add(draft, new SecurityRecord.DelegationTokenSet(command.token()));
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  /**
   * Returns whether a new token exceeds the limits. They exist because creating a token requires no
   * permission, and every node holds all tokens on its heap.
   */
  private static boolean exceedsTokenLimits(MetadataImage image, DelegationToken token) {
    return token.owner().toString().length() + token.renewers().toString().length()
            > TOKEN_NAMES_MAX
        || image.security().delegationTokens().values().stream()
                .filter(other -> other.requester().equals(token.requester()))
                .count()
            >= TOKENS_MAX;
  }

  static Decision<MetadataReply.Done> changeToken(
      MetadataImage image, MetadataCommand.ChangeDelegationToken command) {
    Draft draft = new Draft(image);
    DelegationToken token = image.security().delegationTokens().get(command.id());
    if (token == null) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.DELEGATION_TOKEN_NOT_FOUND, "The delegation token does not exist"));
    }
    add(
        draft,
        command
            .expiresMs()
            .<SecurityRecord>map(
                expiresMs -> new SecurityRecord.DelegationTokenSet(token.expiringAt(expiresMs)))
            .orElseGet(() -> new SecurityRecord.DelegationTokenRemoved(token.id())));
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  private static void add(Draft draft, SecurityRecord record) {
    draft.add(new MetadataRecord.SecurityChanged(record));
  }
}
