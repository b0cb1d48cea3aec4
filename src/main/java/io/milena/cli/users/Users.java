package io.milena.cli.users;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.UserScramCredentialsDescription;

/** Looks up SCRAM users and validates user names. */
final class Users {

  /** Matches leading or trailing spaces, and control or format characters anywhere. */
  private static final Pattern UNCLEAR = Pattern.compile("^\\p{Z}|\\p{Z}$|[\\p{Cc}\\p{Cf}]");

  private Users() {}

  static Map<String, UserScramCredentialsDescription> all(Admin admin) {
    return Failures.await(admin.describeUserScramCredentials().all(), "list the users");
  }

  /**
   * Rejects a new user name that could be mistaken for another because of invisible characters.
   *
   * @throws CliException if the name is rejected
   */
  static void validateName(String name) {
    if (UNCLEAR.matcher(name).find()) {
      throw CliException.usage(
          "user name '%s' has leading or trailing spaces or invisible characters: remove them"
              .formatted(name));
    }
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
}
