package io.milena.cli.users;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import io.milena.security.UserGrants;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.errors.SecurityDisabledException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes users. */
@Command(
    name = "delete",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Delete users, with their delegation tokens and the ACLs that allow them something. Their"
            + " connections end within seconds.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena users delete ana"})
final class DeleteCommand implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "USER", description = "The user names.")
  private List<String> users = List.of();

  @Option(names = "--if-exists", description = "Do not fail if a user does not exist.")
  private boolean isMissingAccepted;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    prompt.confirm("Delete the user(s) " + String.join(", ", users) + "?");
    BulkOperation several = new BulkOperation(output, "user");
    try (Admin admin = connection.admin()) {
      for (String user : users) {
        try {
          List<UserScramCredentialAlteration> deletions =
              Users.require(admin, user).credentialInfos().stream()
                  .<UserScramCredentialAlteration>map(
                      it -> new UserScramCredentialDeletion(user, it.mechanism()))
                  .toList();
          Failures.await(
              admin.alterUserScramCredentials(deletions).all(), "delete user '" + user + "'");
          removeGrants(admin, user);
          several.done(user, "deleted");
        } catch (CliException e) {
          if (e.exitCode() == ExitCode.NOT_FOUND && isMissingAccepted) {
            several.done(user, "did not exist");
          } else {
            several.failed(user, e);
          }
        }
      }
    }
    return several.finish();
  }

  private static void removeGrants(Admin admin, String user) {
    try {
      Failures.await(
          admin.deleteAcls(List.of(UserGrants.of(user))).all(),
          "remove the ACLs of the deleted user '%s' (use 'bin/milena acls remove')"
              .formatted(user));
    } catch (CliException failure) {
      if (!(failure.getCause() instanceof SecurityDisabledException)) {
        throw failure;
      }
    }
  }
}
