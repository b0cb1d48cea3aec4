package io.milena.broker.nodes;

import io.milena.broker.AuditLog;
import io.milena.cluster.ClusterInfo;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.security.JoinToken;
import io.milena.security.TokenSecret;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles JOIN, which admits a node that presents a {@link JoinToken} to a secured cluster and
 * gives it the credentials that all nodes share. A token can be used once. A node that was given
 * the cluster's CA sends {@link JoinToken#AUTHORITY_ID} and a secret that it derives from the CA's
 * key instead.
 */
public final class JoinApi extends RpcHandler<JoinApi.Request, JoinResponse> {

  public static final Rpc<Request, JoinResponse> RPC =
      Rpc.of(JOIN, "JOIN", AccessLevel.UNAUTHENTICATED, Request.class, JoinResponse.class);

  /** The ID and the secret of a token. */
  public record Request(String id, String secret) {}

  private static final String INVALID_TOKEN_MESSAGE =
      "the token has already been used, has expired, or belongs to another cluster: create a new"
          + " one with 'bin/milena token' on a node of the cluster";

  /**
   * Rejections are logged at most once per interval, so that unauthenticated clients cannot flood
   * the log.
   */
  private static final long LINE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final MetadataService metadata;
  private final TokenSecret tokens;
  private final byte[] authoritySecret;
  private final BooleanSupplier hasAuthorityLeaked;
  private final Clock clock;
  private final Function<ClusterInfo, JoinResponse> joinHandler;
  private final Executor files;
  private final AtomicLong nextLineNanos;

  /**
   * Creates the handler.
   *
   * @param authoritySecret the secret that a node with the CA sends
   * @param hasAuthorityLeaked whether a removed node has the CA, which is then not sufficient
   * @param joinHandler builds the response for an admitted node by adding credentials to the node
   *     addresses; it reads files
   * @param files the executor for that function
   */
  public JoinApi(
      MetadataService metadata,
      TokenSecret tokens,
      String authoritySecret,
      BooleanSupplier hasAuthorityLeaked,
      Clock clock,
      Function<ClusterInfo, JoinResponse> joinHandler,
      Executor files) {
    super(RPC);
    this.metadata = metadata;
    this.tokens = tokens;
    this.authoritySecret = authoritySecret.getBytes(StandardCharsets.UTF_8);
    this.hasAuthorityLeaked = hasAuthorityLeaked;
    this.clock = clock;
    this.joinHandler = joinHandler;
    this.files = files;
    this.nextLineNanos = new AtomicLong(clock.monotonicNanos());
  }

  @Override
  protected CompletionStage<JoinResponse> respond(ConnectionContext context, Request request) {
    String id = request.id();
    String secret = request.secret();
    if (id.equals(JoinToken.AUTHORITY_ID)
        && MessageDigest.isEqual(authoritySecret, secret.getBytes(StandardCharsets.UTF_8))) {
      if (hasAuthorityLeaked.getAsBoolean()) {
        logRejection(context);
        return CompletableFuture.completedStage(
            JoinResponse.rejected(
                "a removed node has the CA's key, so a new node also needs a token: create one with"
                    + " 'bin/milena token', and start this node with MILENA_TOKEN=... in the"
                    + " environment"));
      }
      AuditLog.joined(context, "joined the cluster with the key of its CA");
      return CompletableFuture.supplyAsync(
          () -> joinHandler.apply(ClusterInfo.of(metadata.image())), files);
    }
    if (!tokens.isEnabled()) {
      logRejection(context);
      return CompletableFuture.completedStage(
          JoinResponse.rejected(
              "join tokens are disabled during a CA rotation: give this node the new CA with"
                  + " milena.cluster.ca-directory, or finish the rotation first"));
    }
    DelegationToken known = metadata.image().security().delegationTokens().get(id);
    if (known == null
        || !known.owner().equals(JoinToken.OWNER)
        || known.expiresMs() <= clock.wallClockMs()
        || !JoinToken.isProvedBy(secret, tokens.hmac(id))) {
      logRejection(context);
      return CompletableFuture.completedStage(JoinResponse.rejected(INVALID_TOKEN_MESSAGE));
    }
    return metadata
        .submit(new MetadataCommand.ChangeDelegationToken(id, Optional.empty()))
        .thenApplyAsync(
            reply -> {
              if (reply.error() != Errors.NONE) { // Another node has just used the token.
                return JoinResponse.rejected(INVALID_TOKEN_MESSAGE);
              }
              AuditLog.joined(context, "joined the cluster with token " + id);
              return joinHandler.apply(ClusterInfo.of(metadata.image()));
            },
            files);
  }

  private void logRejection(ConnectionContext context) {
    long nowNanos = clock.monotonicNanos();
    long nextNanos = nextLineNanos.get();
    if (nowNanos - nextNanos >= 0
        && nextLineNanos.compareAndSet(nextNanos, nowNanos + LINE_INTERVAL_NANOS)) {
      AuditLog.joined(context, "was rejected: its join token is invalid or has expired");
    }
  }
}
