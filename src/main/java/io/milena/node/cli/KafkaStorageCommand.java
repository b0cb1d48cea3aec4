package io.milena.node.cli;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.kafka.ScramArgument;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.joining.FormattedUsers;
import io.milena.node.settings.DataLocation;
import io.milena.node.settings.StartupException;
import io.milena.security.ScramPasswords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kafka-storage format --add-scram} (KIP-900). A node needs no other formatting. */
@Command(
    name = "kafka-storage",
    hidden = true,
    mixinStandardHelpOptions = true,
    description = "Store the SCRAM credentials with which a new cluster starts.")
public final class KafkaStorageCommand implements Callable<Integer> {

  private static final Set<String> FIELDS =
      Set.of("name", "password", "iterations", "salt", "saltedpassword");

  @Parameters(paramLabel = "format")
  private String action = "";

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE")
  private Path config = Path.of("");

  @Option(
      names = {"-S", "--add-scram"},
      paramLabel = "MECHANISM=[name=NAME,password=PASSWORD]")
  private List<String> credentials = new ArrayList<>();

  @Option(names = {"-g", "--ignore-formatted"})
  private boolean ignoresFormatted;

  @SuppressWarnings("UnusedVariable") // Nodes choose the cluster ID, the features and the voters.
  @Option(
      names = {
        "-t",
        "--cluster-id",
        "-r",
        "--release-version",
        "-f",
        "--feature",
        "-I",
        "--initial-controllers"
      },
      hidden = true)
  private List<String> unusedValues = new ArrayList<>();

  @SuppressWarnings("UnusedVariable") // See above.
  @Option(
      names = {"-s", "--standalone", "-N", "--no-initial-controllers"},
      hidden = true)
  private boolean unusedFlag;

  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (!action.equals("format")) {
      throw CliException.usage("kafka-storage: only 'format' and 'random-uuid' are supported");
    }
    List<ScramChange> users = credentials.stream().map(KafkaStorageCommand::parse).toList();
    Path data = dataDirectory();
    if (DataDirectory.hasServed(data)) {
      String message =
          "%s is already formatted, so no users were added. Add them with kafka-configs"
              .formatted(data);
      if (!ignoresFormatted) {
        throw new CliException(ExitCode.CONFLICT, message + ", or use --ignore-formatted");
      }
      output.line(message);
      return ExitCode.OK;
    }
    try {
      FormattedUsers.write(data, users);
    } catch (IOException failure) {
      throw Failures.failed("store the credentials in " + data, failure);
    }
    output.line("Stored %d SCRAM credential(s) in %s".formatted(users.size(), data));
    return ExitCode.OK;
  }

  private Path dataDirectory() {
    try {
      return DataLocation.checked(List.of(config), io.milena.cli.DataDirectory.defaultPath());
    } catch (StartupException invalid) {
      throw new CliException(invalid.exitCode(), String.valueOf(invalid.getMessage()), invalid);
    }
  }

  private static ScramChange parse(String text) {
    ScramArgument argument = ScramArgument.parse(text, FIELDS);
    argument.fields().replaceAll((_, value) -> value.replaceFirst("(?s)^\"(.*)\"$", "$1"));
    ScramCredentialImage credential =
        argument.fields().containsKey("saltedpassword")
            ? ScramPasswords.credential(
                argument.mechanism(),
                decode(argument, "salt"),
                decode(argument, "saltedpassword"),
                argument.iterations())
            : ScramPasswords.credential(
                argument.mechanism(), argument.required("password"), argument.iterations());
    return new ScramChange(
        argument.required("name"), argument.mechanism(), Optional.of(credential));
  }

  private static byte[] decode(ScramArgument argument, String field) {
    try {
      return Base64.getDecoder().decode(argument.required(field));
    } catch (IllegalArgumentException malformed) {
      throw new CliException(ExitCode.USAGE, "'" + field + "' must be in Base64", malformed);
    }
  }
}
