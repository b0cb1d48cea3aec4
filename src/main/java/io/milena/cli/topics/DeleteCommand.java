package io.milena.cli.topics;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeleteTopicsResult;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes topics with all their records. */
@Command(
    name = "delete",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Delete topics, all their records and their dead letters. Only a backup can restore them.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena topics delete orders", "  bin/milena topics delete a b c --if-exists"})
final class DeleteCommand implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "TOPIC", description = "The topic names.")
  private List<String> topics = List.of();

  @Option(names = "--if-exists", description = "Do not fail if a topic does not exist.")
  private boolean isMissingAccepted;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    prompt.confirm(
        "Delete the topic(s) %s at %s, with all records?"
            .formatted(String.join(", ", topics), connection.bootstrap()));
    BulkOperation several = new BulkOperation(output, "topic");
    try (Admin admin = connection.admin()) {
      DeleteTopicsResult result = admin.deleteTopics(topics);
      for (String topic : topics) {
        String state = "deleted";
        try {
          Failures.await(result.topicNameValues().get(topic), "delete topic '" + topic + "'");
        } catch (CliException e) {
          if (e.exitCode() != ExitCode.NOT_FOUND || !isMissingAccepted) {
            several.failed(topic, e);
            continue;
          }
          state = "did not exist";
        }
        several.done(topic, state);
      }
    }
    return several.finish();
  }
}
