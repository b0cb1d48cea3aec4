package io.milena.cli.users;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Creates a user. */
@Command(
    name = "create",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Create a user. Grant it permissions with 'acls add'.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena users create ana                  # prompts for the password",
      "  bin/milena users create ana --password-file ana.txt"
    })
final class CreateCommand implements Callable<Integer> {

  @Parameters(paramLabel = "USER", description = "The user name.")
  private String user = "";

  @Mixin private PasswordInput password = new PasswordInput();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    Users.validateName(user);
    BulkOperation several = new BulkOperation(output, "user");
    try (Admin admin = connection.admin()) {
      if (Users.all(admin).containsKey(user)) {
        throw new CliException(
            ExitCode.CONFLICT,
            "user '%s' already exists: use 'bin/milena users password %s' to change the password"
                .formatted(user, user));
      }
      password.set(admin, user, output);
      several.done(user, "created");
    }
    return several.finish();
  }
}
