package io.milena.cli;

import io.milena.common.notation.DurationText;
import io.milena.common.notation.InputException;
import io.milena.security.JoinToken;
import java.io.Console;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Creates a token that allows one node to join a secured cluster. */
@Command(
    name = "token",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create a token that allows one node to join this secured cluster.",
      "The token grants access to all of the cluster's secrets, so treat it like a password. It can"
          + " be used once. Pass it in the new node's environment, not on the command line, which"
          + " other users of that machine can read."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena token                                  # in the cluster",
      "  MILENA_TOKEN=... bin/milena start --secure --join broker.example:9092   # new node"
    })
public final class TokenCommand implements Callable<Integer> {

  @Option(
      names = {"--valid-for", "--minutes"},
      paramLabel = "DURATION",
      description = "How long the token is valid, such as 3d. A number is in minutes. Default: 1h.")
  private String validFor = "1h";

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  @SuppressWarnings("SystemConsoleNull") // The console is null without the JDK's terminal support.
  public Integer call() {
    long lifetimeMs;
    try {
      lifetimeMs = DurationText.parseMs(validFor.matches("\\d+") ? validFor + "m" : validFor);
    } catch (InputException e) {
      throw CliException.usage("--valid-for: " + e.getMessage());
    }
    if (lifetimeMs < Duration.ofMinutes(1).toMillis()) {
      throw CliException.usage("--valid-for must be at least 1m");
    }
    try (Admin admin = connection.admin()) {
      X509Certificate authority = connection.caCertificate();
      DelegationToken created =
          Failures.await(
              admin
                  .createDelegationToken(
                      new CreateDelegationTokenOptions()
                          .owner(JoinToken.OWNER)
                          .maxLifetimeMs(lifetimeMs))
                  .delegationToken(),
              "create a token");
      JoinToken token =
          new JoinToken(
              created.tokenInfo().tokenId(),
              JoinToken.secretOf(created.hmac()),
              JoinToken.fingerprint(authority));
      Instant expires = Instant.ofEpochMilli(created.tokenInfo().expiryTimestamp());
      if (output.isJson()) {
        output.json(Output.object().put("token", token.text()).put("expires", expires.toString()));
        return ExitCode.OK;
      }
      output.line(token.text());
      Console console = System.console();
      if (console != null && console.isTerminal()) {
        output.note(
            "Valid for one node until %s: MILENA_TOKEN=... bin/milena start --secure --join %s"
                .formatted(
                    OffsetDateTime.ofInstant(expires, ZoneId.systemDefault())
                        .truncatedTo(ChronoUnit.MINUTES),
                    connection.bootstrap()));
      }
      return ExitCode.OK;
    }
  }
}
