package io.milena.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.jspecify.annotations.Nullable;

/**
 * Collects the results of a command that operates on several resources, such as topics, and
 * continues after a failure. The first failure becomes the command's failure, and later ones are
 * printed as warnings immediately. The JSON report has one entry per resource.
 */
public final class BulkOperation {

  private final Output output;

  /** The JSON key for the resource name in the report. */
  private final String kind;

  private final ArrayNode report = Output.array();
  private @Nullable CliException failure;

  public BulkOperation(Output output, String kind) {
    this.output = output;
    this.kind = kind;
  }

  /** Records a success. {@code result} is a short status such as "created". */
  public void done(String name, String result) {
    if (output.isJson()) {
      entry(name).put("result", result);
    } else {
      output.line(result + ": " + name);
    }
  }

  /** Adds an entry to the report for the caller to fill in. */
  public ObjectNode entry(String name) {
    return report.addObject().put(kind, name);
  }

  /** Records a failure. */
  public void failed(String name, CliException rejection) {
    entry(name).put("result", "failed").put("error", rejection.getMessage());
    if (failure == null) {
      failure = rejection;
    } else {
      output.warning(String.valueOf(rejection.getMessage()));
    }
  }

  /**
   * Prints the report in JSON mode and returns the exit code.
   *
   * @throws CliException the first recorded failure, if any
   */
  public int finish() {
    if (output.isJson()) {
      output.json(report);
    }
    if (failure != null) {
      throw failure;
    }
    return ExitCode.OK;
  }
}
