package io.milena.cli.users;

import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.files.TextFile;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Reads a new password from a file, a prompt or standard input. It is never taken from the command
 * line, which other local users can see.
 */
final class PasswordInput {

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "File whose first line is the password. Default: prompt, or read standard input.")
  private @Nullable Path file;

  /** Reads the password and sets it for the user. */
  void set(Admin admin, String user, Output output) {
    Failures.await(
        admin.alterUserScramCredentials(Users.upsertions(user, read(user), output)).all(),
        "set the password of user '" + user + "'");
  }

  @SuppressWarnings("SystemConsoleNull") // The console is null without the JDK's terminal support.
  private String read(String user) {
    Console console = System.console();
    try {
      if (file != null) {
        return firstLine(new StringReader(TextFile.read(file)));
      }
      if (console == null || !console.isTerminal()) {
        return firstLine(TextFile.reader(System.in));
      }
    } catch (CharacterCodingException _) {
      throw CliException.usage("the password on standard input is not UTF-8 text");
    } catch (IOException failure) {
      throw Failures.failed("read the password", failure);
    }
    char[] password = console.readPassword("Password for %s: ", user);
    if (!Arrays.equals(password, console.readPassword("Confirm password: "))) {
      throw CliException.usage("the passwords do not match");
    }
    return password == null ? "" : new String(password);
  }

  private static String firstLine(Reader text) throws IOException {
    String line = new BufferedReader(text).readLine();
    return line == null ? "" : Users.passwordIn(line);
  }
}
