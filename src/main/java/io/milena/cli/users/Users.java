package io.milena.cli.users;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.security.ScramPasswords;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.admin.UserScramCredentialsDescription;

/** Looks up SCRAM users, and validates user names and passwords. */
public final class Users {

  /** Matches leading or trailing spaces, and control or format characters anywhere. */
  private static final Pattern UNCLEAR = Pattern.compile("^\\p{Z}|\\p{Z}$|[\\p{Cc}\\p{Cf}]");

  private static final int ITERATIONS = 4096;

  /** Shorter passwords cause a warning. This is the minimum length in NIST SP 800-63B. */
  private static final int SHORT = 8;

  private Users() {}

  /** Returns the users by their names. */
  public static Map<String, UserScramCredentialsDescription> all(Admin admin) {
    return Failures.await(admin.describeUserScramCredentials().all(), "list the users");
  }

  /**
   * Rejects a new user name that could be mistaken for another because of invisible characters.
   *
   * @throws CliException if the name is rejected
   */
  public static void validateName(String name) {
    if (UNCLEAR.matcher(name).find()) {
      throw CliException.usage(
          "user name '%s' has leading or trailing spaces or invisible characters: remove them"
              .formatted(name));
    }
  }

  /**
   * Returns the changes that set a password, and warns if it is short.
   *
   * @throws CliException if the password is empty
   */
  public static List<UserScramCredentialAlteration> upsertions(
      String user, String password, Output output) {
    if (password.isEmpty()) {
      throw CliException.usage("the password is empty");
    }
    if (password.length() < SHORT) {
      output.warning(
          "the password of '%s' has fewer than %d characters and is easy to guess"
              .formatted(user, SHORT));
    }
    return ScramPasswords.MECHANISMS.stream()
        .<UserScramCredentialAlteration>map(mechanism ->
            new UserScramCredentialUpsertion(
                user, new ScramCredentialInfo(mechanism, ITERATIONS), password))
        .toList();
  }

  /**
   * Returns the description of a user's credentials.
   *
   * @throws CliException if there is no such user
   */
  static UserScramCredentialsDescription require(Admin admin, String user) {
    UserScramCredentialsDescription found = all(admin).get(user);
    if (found == null) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "user '%s' does not exist: see 'bin/milena users list'".formatted(user));
    }
    return found;
  }

  /**
   * Returns the password in a line of a file.
   *
   * @throws CliException if it has a space at either end, which an editor would not show
   */
  public static String passwordIn(String line) {
    if (!line.equals(line.strip())) {
      throw CliException.usage(
          "the password begins or ends with a space: remove it, or type the password at the prompt"
              + " of 'bin/milena users password'");
    }
    return line;
  }
}
