package io.milena.apply;

import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.cli.users.Users;
import io.milena.common.files.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A reference to a password, in an environment variable or in the first line of a file. */
record Password(String variable, @Nullable Path file) {

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(?:env:(\\w+)|file:([^}]+))}");

  /** Parses a reference. The error for anything else does not quote it. */
  static Password of(YamlValue value, Function<String, Path> files) {
    Matcher reference = REFERENCE.matcher(value.text());
    if (!reference.matches()) {
      throw value.error(
          "a password must not be in these files: write ${env:NAME} or ${file:PATH} instead");
    }
    return reference.group(1) != null
        ? new Password(reference.group(1), null)
        : new Password("", files.apply(reference.group(2)));
  }

  /** Returns whether the caller has provided a value. */
  boolean isAvailable() {
    return file == null ? System.getenv(variable) != null : Files.exists(file);
  }

  String read() {
    if (file != null) {
      try {
        return Users.passwordIn(TextFile.read(file).lines().findFirst().orElse(""));
      } catch (IOException failure) {
        throw Failures.failed("read the password", failure);
      }
    }
    String value = System.getenv(variable);
    if (value == null) {
      throw CliException.usage(
          "the variable %s is not set: set it to the password".formatted(variable));
    }
    return value;
  }
}
