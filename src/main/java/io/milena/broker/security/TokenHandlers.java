package io.milena.broker.security;

import io.milena.broker.AuditLog;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.Principals;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.security.JoinToken;
import io.milena.security.TokenSecret;
import io.milena.security.oidc.OidcSettings;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.requests.DescribeDelegationTokenResponse;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.TokenInformation;

/**
 * Handles CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and
 * DescribeDelegationToken (KIP-48, KIP-373).
 */
public final class TokenHandlers {

  /** The timestamp in the response to a client that may not make token requests. */
  private static final long NO_TIME = -1;

  private final MetadataService metadata;
  private final Settings settings;
  private final Clock clock;

  /**
   * The delegation token settings.
   *
   * @param lifetimeMsMax {@code delegation.token.max.lifetime.ms}
   * @param expiryMs {@code delegation.token.expiry.time.ms}: how long a token is valid after its
   *     creation or renewal
   */
  public record Settings(TokenSecret secret, long lifetimeMsMax, long expiryMs) {}

  private TokenHandlers(MetadataService metadata, Settings settings, Clock clock) {
    this.metadata = metadata;
    this.settings = settings;
    this.clock = clock;
  }

  /** Returns the handlers of all four APIs. */
  public static List<ApiHandler> all(MetadataService metadata, Settings settings, Clock clock) {
    TokenHandlers shared = new TokenHandlers(metadata, settings, clock);
    return List.of(
        new SecurityHandler(ApiKeys.CREATE_DELEGATION_TOKEN, shared::create),
        new SecurityHandler(ApiKeys.RENEW_DELEGATION_TOKEN, shared::renew),
        new SecurityHandler(ApiKeys.EXPIRE_DELEGATION_TOKEN, shared::expire),
        new SecurityHandler(ApiKeys.DESCRIBE_DELEGATION_TOKEN, shared::describe));
  }

  /**
   * Returns whether the client may make token requests. It must have authenticated, and not with a
   * delegation token.
   */
  private static boolean allowsTokenRequests(RequestContext context) {
    return !Principals.base(context.principal()).equals(KafkaPrincipal.ANONYMOUS)
        && !Principals.base(context.principal()).tokenAuthenticated();
  }

  private CompletionStage<? extends ApiMessage> create(RequestContext context, ApiMessage message) {
    CreateDelegationTokenRequestData request = (CreateDelegationTokenRequestData) message;
    KafkaPrincipal requester = Principals.base(context.principal());
    boolean isForOther =
        request.ownerPrincipalName() != null && !request.ownerPrincipalName().isEmpty();
    if (isForOther && request.ownerPrincipalType() == null) {
      throw Errors.INVALID_PRINCIPAL_TYPE.exception();
    }
    KafkaPrincipal owner =
        isForOther
            ? new KafkaPrincipal(request.ownerPrincipalType(), request.ownerPrincipalName())
            : requester;
    List<KafkaPrincipal> renewers =
        request.renewers().stream()
            .map(it -> new KafkaPrincipal(it.principalType(), it.principalName()))
            .toList();
    long nowMs = clock.wallClockMs();
    long maxMs =
        Durations.deadlineMs(
            nowMs,
            request.maxLifetimeMs() > 0
                ? Math.min(request.maxLifetimeMs(), settings.lifetimeMsMax())
                : settings.lifetimeMsMax());
    DelegationToken token =
        new DelegationToken(
            Uuid.randomUuid().toString(),
            owner,
            requester,
            renewers,
            nowMs,
            Math.min(maxMs, Durations.deadlineMs(nowMs, settings.expiryMs())),
            maxMs);
    Errors error = validateCreation(context, token, isForOther);
    if (error != Errors.NONE) {
      return CompletableFuture.completedStage(rejected(context, error, token));
    }
    return metadata
        .submit(context.tenant(), new MetadataCommand.CreateDelegationToken(token))
        .thenApply(reply -> {
          if (reply.error() != Errors.NONE) {
            return rejected(context, reply.error(), token);
          }
          AuditLog.changed(context, "created delegation token " + token.id() + " for " + owner);
          return CreateDelegationTokenResponse.prepareResponse(
                  context.apiVersion(),
                  0,
                  Errors.NONE,
                  owner,
                  requester,
                  token.issuedMs(),
                  token.expiresMs(),
                  token.maxMs(),
                  token.id(),
                  ByteBuffer.wrap(settings.secret().hmac(token.id())))
              .data();
        });
  }

  private Errors validateCreation(
      RequestContext context, DelegationToken token, boolean isForOther) {
    // A token would outlive its owner's account at the provider, which reports no deletions.
    if (!allowsTokenRequests(context) || OidcSettings.isOfProvider(token.owner())) {
      return Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    if (isForOther) {
      Errors error =
          context.check(AclOperation.CREATE_TOKENS, ResourceType.USER, token.owner().toString());
      if (error != Errors.NONE) {
        return error;
      }
    }
    if (token.owner().equals(JoinToken.OWNER)
        && !context.allowsOnCluster(AclOperation.CLUSTER_ACTION)) {
      return Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
    }
    if (!token.renewers().stream()
        .allMatch(it -> it.getPrincipalType().equals(KafkaPrincipal.USER_TYPE))) {
      return Errors.INVALID_PRINCIPAL_TYPE;
    }
    return settings.secret().isEnabled() ? Errors.NONE : Errors.DELEGATION_TOKEN_AUTH_DISABLED;
  }

  private static ApiMessage rejected(RequestContext context, Errors error, DelegationToken token) {
    return CreateDelegationTokenResponse.prepareResponse(
            context.apiVersion(), 0, error, token.owner(), token.requester())
        .data();
  }

  private CompletionStage<? extends ApiMessage> renew(RequestContext context, ApiMessage message) {
    RenewDelegationTokenRequestData request = (RenewDelegationTokenRequestData) message;
    long periodMs =
        request.renewPeriodMs() > 0
            ? Math.min(request.renewPeriodMs(), settings.expiryMs())
            : settings.expiryMs();
    return change(context, request.hmac(), Math.max(0, periodMs))
        .thenApply(changed ->
            new RenewDelegationTokenResponseData()
                .setErrorCode(changed.error().code())
                .setExpiryTimestampMs(changed.expiresMs()));
  }

  private CompletionStage<? extends ApiMessage> expire(RequestContext context, ApiMessage message) {
    ExpireDelegationTokenRequestData request = (ExpireDelegationTokenRequestData) message;
    return change(context, request.hmac(), request.expiryTimePeriodMs())
        .thenApply(changed ->
            new ExpireDelegationTokenResponseData()
                .setErrorCode(changed.error().code())
                .setExpiryTimestampMs(changed.expiresMs()));
  }

  private record Changed(Errors error, long expiresMs) {}

  /**
   * Renews or expires a token.
   *
   * @param periodMs how long the token remains valid from now, or a negative value to remove it
   */
  private CompletionStage<Changed> change(RequestContext context, byte[] hmac, long periodMs) {
    if (!allowsTokenRequests(context)) {
      return rejected(Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, NO_TIME);
    }
    if (!settings.secret().isEnabled()) {
      return rejected(Errors.DELEGATION_TOKEN_AUTH_DISABLED, 0);
    }
    Optional<DelegationToken> found =
        metadata.image().security().delegationTokens().values().stream()
            .filter(it -> MessageDigest.isEqual(settings.secret().hmac(it.id()), hmac))
            .findFirst();
    if (found.isEmpty()) {
      return rejected(Errors.DELEGATION_TOKEN_NOT_FOUND, 0);
    }
    DelegationToken token = found.get();
    if (!isOfOwnerOrRenewer(token, Principals.base(context.principal()))) {
      return rejected(Errors.DELEGATION_TOKEN_OWNER_MISMATCH, 0);
    }
    long nowMs = clock.wallClockMs();
    if (periodMs >= 0 && token.expiresMs() < nowMs) {
      return rejected(Errors.DELEGATION_TOKEN_EXPIRED, 0);
    }
    long expiresMs =
        periodMs < 0 ? nowMs : Math.min(token.maxMs(), Durations.deadlineMs(nowMs, periodMs));
    return metadata
        .submit(
            context.tenant(),
            new MetadataCommand.ChangeDelegationToken(
                token.id(), periodMs < 0 ? Optional.empty() : Optional.of(expiresMs)))
        .thenApply(reply -> {
          if (reply.error() != Errors.NONE) {
            return new Changed(reply.error(), 0);
          }
          AuditLog.changed(
              context,
              (periodMs < 0 ? "removed" : "changed the expiry of")
                  + " delegation token "
                  + token.id());
          return new Changed(Errors.NONE, expiresMs);
        });
  }

  private static CompletionStage<Changed> rejected(Errors error, long expiresMs) {
    return CompletableFuture.completedStage(new Changed(error, expiresMs));
  }

  private static boolean isOfOwnerOrRenewer(DelegationToken token, KafkaPrincipal principal) {
    return token.owner().equals(principal) || token.renewers().contains(principal);
  }

  /** As in Kafka, the requester can describe a token, but cannot renew or expire it. */
  private static boolean isParticipant(DelegationToken token, KafkaPrincipal principal) {
    return isOfOwnerOrRenewer(token, principal) || token.requester().equals(principal);
  }

  private CompletionStage<? extends ApiMessage> describe(
      RequestContext context, ApiMessage message) {
    DescribeDelegationTokenRequestData request = (DescribeDelegationTokenRequestData) message;
    Errors error =
        !allowsTokenRequests(context)
            ? Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED
            : settings.secret().isEnabled() ? Errors.NONE : Errors.DELEGATION_TOKEN_AUTH_DISABLED;
    List<KafkaPrincipal> owners =
        request.owners() == null
            ? null
            : request.owners().stream()
                .map(it -> new KafkaPrincipal(it.principalType(), it.principalName()))
                .toList();
    List<org.apache.kafka.common.security.token.delegation.DelegationToken> tokens =
        error != Errors.NONE
            ? List.of()
            : metadata.image().security().delegationTokens().values().stream()
                .filter(it -> it.expiresMs() >= clock.wallClockMs() && !it.isSignOut())
                .filter(it ->
                    owners == null || owners.stream().anyMatch(each -> isParticipant(it, each)))
                .filter(it -> mayDescribe(context, it))
                .map(this::toKafka)
                .toList();
    return CompletableFuture.completedStage(
        new DescribeDelegationTokenResponse(context.apiVersion(), 0, error, tokens).data());
  }

  private static boolean mayDescribe(RequestContext context, DelegationToken token) {
    if (token.owner().equals(JoinToken.OWNER)) {
      // Anyone who can see a join token can use it to join the cluster as a node.
      return context.allowsOnCluster(AclOperation.CLUSTER_ACTION);
    }
    return isParticipant(token, Principals.base(context.principal()))
        || context.allows(AclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN, token.id())
        || context.allows(
            AclOperation.DESCRIBE_TOKENS, ResourceType.USER, token.owner().toString());
  }

  private org.apache.kafka.common.security.token.delegation.DelegationToken toKafka(
      DelegationToken token) {
    return new org.apache.kafka.common.security.token.delegation.DelegationToken(
        new TokenInformation(
            token.id(),
            token.owner(),
            token.requester(),
            token.renewers(),
            token.issuedMs(),
            token.maxMs(),
            token.expiresMs()),
        settings.secret().hmac(token.id()));
  }
}
