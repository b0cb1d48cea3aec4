package io.milena.cli.users;

import io.milena.cli.BulkOperation;
import io.milena.cli.Connection;
import io.milena.cli.Output;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Changes a password. */
@Command(
    name = "password",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Change a user's password. This ends the user's connections.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena users password ana"})
final class PasswordCommand implements Callable<Integer> {

  @Parameters(paramLabel = "USER", description = "The user name.")
  private String user = "";

  @Mixin private PasswordInput password = new PasswordInput();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BulkOperation several = new BulkOperation(output, "user");
    try (Admin admin = connection.admin()) {
      Users.require(admin, user);
      password.set(admin, user, output);
      several.done(user, "changed");
    }
    return several.finish();
  }
}
