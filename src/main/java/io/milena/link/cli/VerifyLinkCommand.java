package io.milena.link.cli;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkRequest.Action;
import io.milena.link.api.LinkResponse;
import io.milena.link.api.LinkStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Compares the topics of a link in both clusters. */
@Command(
    name = "verify",
    description = {
      "Compare the records of both clusters by checksum.",
      "COMPACTED counts the records that compaction has removed in only one cluster, and NOT COPIED"
          + " the latest offsets that only one cluster has. The exit code is 1 if a topic differs."
    },
    footer = {"  bin/milena link verify old"})
final class VerifyLinkCommand extends AbstractLinkCommand {

  @Mixin private LinkSelection selection = new LinkSelection();

  @Override
  public Integer call() throws InterruptedException {
    Table table = new Table("TOPIC", "COMPARED", "COMPACTED", "NOT COPIED", "RESULT");
    ArrayNode json = Output.array();
    boolean differs = false;
    for (LinkStatus link : send(selection.request(Action.STATUS)).links()) {
      for (LinkStatus.TopicStatus topic : link.topics()) {
        LinkResponse.Verified result = verify(topic.name());
        differs |= !result.differences().isEmpty();
        table.row(
            topic.name(),
            result.offsets(),
            result.compacted(),
            result.notCopied(),
            result.differences().isEmpty() ? "identical" : String.join("; ", result.differences()));
        json.addObject()
            .put("topic", topic.name())
            .put("compared", result.offsets())
            .put("compacted", result.compacted())
            .put("notCopied", result.notCopied())
            .putPOJO("differences", result.differences());
      }
    }
    if (table.isEmpty()) {
      throw new CliException(ExitCode.NOT_FOUND, "the link has no topic that matches --topics");
    }
    output.either(table, json);
    return differs ? ExitCode.FAILURE : ExitCode.OK;
  }

  private LinkResponse.Verified verify(String topic) throws InterruptedException {
    List<String> differences = new ArrayList<>();
    var total =
        new LinkResponse.Verified(0, 0, 0, differences, new LinkRequest.Cursor(topic, 0, 0, -1));
    while (total.next() != null) {
      LinkResponse.Verified part =
          requireNonNull(
              send(new LinkRequest(
                      Action.VERIFY,
                      selection.link,
                      selection.topics,
                      null,
                      null,
                      total.next(),
                      List.of()))
                  .verified());
      differences.addAll(part.differences());
      total =
          new LinkResponse.Verified(
              total.offsets() + part.offsets(),
              total.compacted() + part.compacted(),
              total.notCopied() + part.notCopied(),
              differences,
              part.next());
    }
    return total;
  }
}
