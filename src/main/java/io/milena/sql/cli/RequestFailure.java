package io.milena.sql.cli;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.common.notation.Utf8;
import io.milena.sql.client.SqlClient;
import java.io.IOException;

/** Maps the exceptions of {@link SqlClient} to error messages and exit codes. */
final class RequestFailure {

  private RequestFailure() {}

  /** Returns the failure of a command whose statement was rejected or whose connection failed. */
  static CliException of(Exception failure) {
    // The message can quote the content of a record.
    String message = Utf8.printableLines(String.valueOf(failure.getMessage()));
    return failure instanceof IOException
        ? new CliException(
            ExitCode.UNREACHABLE,
            "the connection to the SQL server has failed (%s): check the server with 'bin/milena sql status'"
                .formatted(message),
            failure)
        : new CliException(ExitCode.FAILURE, message, failure);
  }
}
