package io.milena.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.Utf8;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code --output} option and the methods that commands print with. In JSON mode, standard
 * output contains one document with the result. Standard error contains one {@code {"note":"..."}}
 * line per notice, and {@code {"error":"...","exitCode":N}} if the command fails.
 */
public final class Output {

  /** The output format. */
  public enum Form {
    TEXT,
    JSON;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The prefix of errors and warnings, which identifies their source in a shell pipeline. */
  private static final String PREFIX = "milena: ";

  @Option(
      names = {"-O", "--output"},
      paramLabel = "FORM",
      defaultValue = "text",
      description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private Form form = Form.TEXT;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /** Returns the output of a running command, for its other mixins. */
  static Output of(CommandSpec command) {
    Output output = new Output();
    output.command = command;
    output.form =
        isJsonRequested(command.root().commandLine().getParseResult().originalArgs())
            ? Form.JSON
            : Form.TEXT;
    return output;
  }

  public boolean isJson() {
    return form == Form.JSON;
  }

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  public static ArrayNode array() {
    return JsonNodeFactory.instance.arrayNode();
  }

  /** Prints to standard output. Text cannot control the terminal, whatever names it includes. */
  public void line(String text) {
    data((isJson() ? text : Utf8.printableLines(text)) + System.lineSeparator());
  }

  /** Prints the content of a file to standard output, exactly and without adding a line end. */
  public void data(String text) {
    out().print(text);
    out().flush();
  }

  /** Returns whether standard output is closed, for example because a pipe's reader has exited. */
  public boolean isClosed() {
    return out().checkError();
  }

  /** Prints a notice to standard error, which keeps it out of piped output. */
  public void note(String text) {
    PrintWriter err = spec().commandLine().getErr();
    Progress.clear();
    err.println(isJson() ? object().put("note", text) : Utf8.printableLines(text));
    err.flush();
  }

  /** Prints a non-fatal problem to standard error. */
  public void warning(String text) {
    note(isJson() ? text : PREFIX + text);
  }

  /** Prints a command's failure to standard error, in the format that its arguments specify. */
  public static void failure(
      PrintWriter err, List<String> arguments, String message, int exitCode) {
    err.println(
        isJsonRequested(arguments)
            ? object().put("error", message).put("exitCode", exitCode)
            : PREFIX + Utf8.printableLines(message));
  }

  /**
   * Returns whether the arguments request JSON output. Works even if they are otherwise invalid.
   */
  public static boolean isJsonRequested(List<String> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      boolean isValueNext = argument.equals("--output") || argument.equals("-O");
      String value = isValueNext && i + 1 < arguments.size() ? arguments.get(i + 1) : "";
      if (value.equalsIgnoreCase("json") || argument.matches("(--output=|-O=?)(?i:json)")) {
        return true;
      }
    }
    return false;
  }

  public void json(JsonNode node) {
    data(node.toPrettyString() + System.lineSeparator());
  }

  /** Prints the table in text mode, or the node in JSON mode. */
  public void either(Table table, JsonNode node) {
    if (isJson()) {
      json(node);
    } else {
      table.lines().forEach(out()::println);
      out().flush();
    }
  }

  /** Prints the text in text mode, or the node in JSON mode. */
  public void either(String text, JsonNode node) {
    if (isJson()) {
      json(node);
    } else {
      line(text);
    }
  }

  private PrintWriter out() {
    return spec().commandLine().getOut();
  }

  private CommandSpec spec() {
    if (command == null) {
      throw new IllegalStateException("Output must be a @Mixin field of a picocli command");
    }
    return command;
  }
}
