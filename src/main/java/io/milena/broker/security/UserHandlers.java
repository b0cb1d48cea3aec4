package io.milena.broker.security;

import io.milena.broker.AuditLog;
import io.milena.broker.Stages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.security.ScramPasswords;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** Handles DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554). */
public final class UserHandlers {

  private final MetadataService metadata;

  private UserHandlers(MetadataService metadata) {
    this.metadata = metadata;
  }

  /** Returns the handlers of both APIs. */
  public static List<ApiHandler> all(MetadataService metadata) {
    UserHandlers handlers = new UserHandlers(metadata);
    return List.of(
        new SecurityHandler(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, handlers::describe),
        new SecurityHandler(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, handlers::alter));
  }

  private CompletionStage<? extends ApiMessage> describe(
      RequestContext context, ApiMessage message) {
    context.requireOnCluster(AclOperation.DESCRIBE);
    DescribeUserScramCredentialsRequestData request =
        (DescribeUserScramCredentialsRequestData) message;
    var users = metadata.image().security().scramCredentials();
    Map<String, Integer> requested = new LinkedHashMap<>();
    if (request.users() == null || request.users().isEmpty()) {
      new TreeMap<>(users).keySet().forEach(user -> requested.put(user, 1));
    } else {
      request.users().forEach(user -> requested.merge(user.name(), 1, Integer::sum));
    }
    List<DescribeUserScramCredentialsResult> results = new ArrayList<>();
    requested.forEach(
        (user, occurrences) -> results.add(describeUser(user, occurrences, users.get(user))));
    return CompletableFuture.completedStage(
        new DescribeUserScramCredentialsResponseData().setErrorMessage("").setResults(results));
  }

  private static DescribeUserScramCredentialsResult describeUser(
      String user,
      int occurrences,
      @Nullable Map<ScramMechanism, ScramCredentialImage> credentials) {
    DescribeUserScramCredentialsResult result =
        new DescribeUserScramCredentialsResult().setUser(user);
    if (occurrences > 1) {
      return result
          .setErrorCode(Errors.DUPLICATE_RESOURCE.code())
          .setErrorMessage(
              "Cannot describe SCRAM credentials for the same user twice in a single request: "
                  + user);
    }
    if (credentials == null) {
      return result
          .setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
          .setErrorMessage("Attempt to describe a user credential that does not exist: " + user);
    }
    List<CredentialInfo> infos = new ArrayList<>();
    new TreeMap<>(credentials)
        .forEach((mechanism, credential) ->
            infos.add(
                new CredentialInfo()
                    .setMechanism(mechanism.type())
                    .setIterations(credential.iterations())));
    return result.setCredentialInfos(infos);
  }

  private CompletionStage<? extends ApiMessage> alter(RequestContext context, ApiMessage message) {
    context.requireOnCluster(AclOperation.ALTER);
    AlterUserScramCredentialsRequestData request = (AlterUserScramCredentialsRequestData) message;
    List<ScramChange> changes = new ArrayList<>();
    request
        .deletions()
        .forEach(it ->
            changes.add(
                new ScramChange(
                    it.name(), ScramMechanism.fromType(it.mechanism()), Optional.empty())));
    request.upsertions().forEach(it -> changes.add(toChange(it)));
    List<AlterUserScramCredentialsResult> results = new ArrayList<>();
    String caller = context.principal().getName();
    if (context.principal().getPrincipalType().equals(KafkaPrincipal.USER_TYPE)
        && deletesUser(changes, caller)) {
      // The caller is an administrator, so one always remains.
      changes.removeIf(change -> change.user().equals(caller));
      results.add(
          new AlterUserScramCredentialsResult()
              .setUser(caller)
              .setErrorCode(Errors.POLICY_VIOLATION.code())
              .setErrorMessage(
                  "Users cannot delete themselves, because no administrator might remain:"
                      + " authenticate as another user who has Alter on the cluster"));
    }
    Set<String> updated =
        request.upsertions().stream()
            .map(ScramCredentialUpsertion::name)
            .collect(Collectors.toSet());
    return metadata
        .submit(context.tenant(), new MetadataCommand.AlterScramCredentials(changes))
        .thenApply(reply -> {
          reply
              .results()
              .forEach(result -> {
                if (result.isDone()) {
                  AuditLog.changed(
                      context,
                      "%s SCRAM credentials of user '%s'"
                          .formatted(
                              updated.contains(result.key()) ? "changed the" : "deleted",
                              result.key()));
                }
                results.add(
                    new AlterUserScramCredentialsResult()
                        .setUser(result.key())
                        .setErrorCode(result.error().code())
                        .setErrorMessage(Stages.messageOf(result.error(), result.message())));
              });
          return new AlterUserScramCredentialsResponseData().setResults(results);
        });
  }

  /** Returns whether the changes would leave an existing user without any credential. */
  private boolean deletesUser(List<ScramChange> changes, String user) {
    var credentials = metadata.image().security().scramCredentials().get(user);
    List<ScramChange> own = changes.stream().filter(change -> change.user().equals(user)).toList();
    return credentials != null
        && own.stream().allMatch(change -> change.credential().isEmpty())
        && own.stream().map(ScramChange::mechanism).toList().containsAll(credentials.keySet());
  }

  private static ScramChange toChange(ScramCredentialUpsertion upsertion) {
    ScramMechanism mechanism = ScramMechanism.fromType(upsertion.mechanism());
    // No credential can be derived for an unknown mechanism. The metadata quorum rejects that
    // mechanism.
    return new ScramChange(
        upsertion.name(),
        mechanism,
        mechanism == ScramMechanism.UNKNOWN
            ? Optional.empty()
            : Optional.of(
                ScramPasswords.credential(
                    mechanism,
                    upsertion.salt(),
                    upsertion.saltedPassword(),
                    upsertion.iterations())));
  }
}
