package io.milena.sql.kafka;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;

/** Keeps a valid delegation token for one user (KIP-373). This class is thread-safe. */
public final class TokenSource {

  /** The minimum interval between checks that the nodes still accept the token. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /** How long a new token is given to reach all nodes. A client does not retry an unknown token. */
  private static final long PROPAGATION_MS = 2_000;

  private final Admin admin;
  private final String user;
  private DelegationToken token;
  private DelegationToken previous;
  private long previousUntilMs;
  private long checkedNanos = System.nanoTime() - CHECK_INTERVAL.toNanos();

  /** Without the permission DescribeTokens, the server never sees the tokens of another user. */
  private boolean hasSeenToken;

  /**
   * Requests the first token.
   *
   * @param admin a client with the server's own credentials
   * @param user the owner of the tokens, or an empty string for the server itself
   * @throws StatementException if the server may not create tokens for the user
   */
  public TokenSource(Admin admin, String user) {
    this.admin = admin;
    this.user = user;
    this.token = request();
    this.previous = token;
  }

  private DelegationToken request() {
    if (user.isEmpty()) {
      return StatementException.await(
          admin.createDelegationToken().delegationToken(),
          "create the delegation token with which a job on a Flink cluster authenticates");
    }
    CreateDelegationTokenOptions options =
        new CreateDelegationTokenOptions()
            .owner(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user));
    return StatementException.await(
        admin.createDelegationToken(options).delegationToken(),
        "act as user '%s', for which the SQL server needs the permission CreateTokens on that user"
            .formatted(user));
  }

  /**
   * Returns the token. It is replaced after half of its validity, or if an administrator has
   * expired it. If that fails, the old token is used for as long as it is valid.
   */
  public synchronized Credentials.Token current() {
    TokenInformation info = token.tokenInfo();
    long nowMs = System.currentTimeMillis();
    boolean hasExpired = nowMs >= info.expiryTimestamp();
    if (hasExpired || System.nanoTime() - checkedNanos > CHECK_INTERVAL.toNanos()) {
      try {
        boolean isInvalid = hasExpired || wasExpired(info);
        if (isInvalid || nowMs > (info.issueTimestamp() + info.expiryTimestamp()) / 2) {
          previous = token;
          token = request();
          previousUntilMs =
              isInvalid
                  ? 0
                  : Math.min(
                      System.currentTimeMillis() + PROPAGATION_MS,
                      info.expiryTimestamp() - PROPAGATION_MS);
        }
      } catch (StatementException failure) {
        if (hasExpired) {
          throw failure;
        }
      } finally {
        checkedNanos = System.nanoTime();
      }
    }
    DelegationToken used = System.currentTimeMillis() < previousUntilMs ? previous : token;
    return new Credentials.Token(used.tokenInfo().tokenId(), used.hmacAsBase64String());
  }

  private boolean wasExpired(TokenInformation info) {
    boolean isKnown = isKnown(info);
    hasSeenToken |= isKnown;
    return hasSeenToken && !isKnown;
  }

  private boolean isKnown(TokenInformation info) {
    return StatementException.await(
            admin
                .describeDelegationToken(
                    new DescribeDelegationTokenOptions().owners(List.of(info.owner())))
                .delegationTokens(),
            "describe the delegation tokens")
        .stream()
        .map(DelegationToken::tokenInfo)
        .anyMatch(known ->
            known.tokenId().equals(info.tokenId())
                && known.expiryTimestamp() >= info.expiryTimestamp());
  }
}
