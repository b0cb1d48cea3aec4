package io.milena.share.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.groups.GroupReports;
import io.milena.cli.schemas.Decoding;
import io.milena.common.notation.Utf8;
import io.milena.share.Redriver;
import io.milena.share.ResendState;
import io.milena.share.cli.DeadLetterSelection.Selected;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the dead letters of a share group. */
@Command(
    name = "dead-letters",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List the failed jobs in the dead-letter topics of a share group.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups dead-letters mailer",
      "  bin/milena groups dead-letters mailer --from -1h --cause expired",
      "  bin/milena groups dead-letters mailer --letter 0:17 --output json"
    })
public final class DeadLettersCommand implements Callable<Integer> {

  private static final int CELL_CHARACTERS_MAX = 60;

  @Mixin private DeadLetterSelection selection = new DeadLetterSelection();

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Show at most N letters. Default: ${DEFAULT-VALUE}.")
  private int countMax = 100;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  private final Table table =
      new Table("LETTER", "AGE", "JOB", "STATUS", "ATTEMPTS", "CAUSE", "KEY", "VALUE");
  private final ArrayNode report = Output.array();
  private final Map<String, Decoding> decodings = new HashMap<>();
  private final List<Selected> shown = new ArrayList<>();
  private long count;

  @Override
  public Integer call() {
    Set<String> missing;
    try (Admin admin = connection.admin();
        SourcePartitions partitions = new SourcePartitions(connection, admin, output)) {
      missing = selection.forEach(connection, admin, output, this::add);
      Iterator<Optional<ResendState>> states =
          Redriver.states(shown.stream().map(Selected::toSend).toList(), partitions).iterator();
      shown.forEach(each -> show(each, states.next().map(ResendState::label).orElse(null)));
    }
    if (count == 0 && !output.isJson()) {
      output.note("no dead letters");
    } else {
      output.either(table, report);
    }
    if (count > countMax) {
      output.note(
          "%d more are not shown: raise --count, or narrow the list with --from or --cause"
              .formatted(count - countMax));
    }
    selection.requireFound(missing);
    return ExitCode.OK;
  }

  private void add(Selected each) {
    if (++count <= countMax) {
      shown.add(each);
    }
  }

  private void show(Selected each, @Nullable String status) {
    ConsumerRecord<byte[], byte[]> decoded =
        decodings
            .computeIfAbsent(
                each.letter().source().topic(), topic -> new Decoding(connection, topic, _ -> {}))
            .apply(each.record());
    boolean hasPayload = each.letter().hasPayload();
    ObjectNode json =
        each.json()
            .put("status", status)
            .put("hasPayload", hasPayload)
            .put("key", text(decoded.key()))
            .put("value", text(decoded.value()));
    ArrayNode headers = json.putArray("headers");
    each.record()
        .headers()
        .forEach(header ->
            headers.addObject().put("key", header.key()).put("value", text(header.value())));
    report.add(json);
    table.row(
        each.id(),
        GroupReports.age(each.record().timestamp()),
        each.origin(),
        cell(status),
        each.letter().deliveryCount(),
        cell(each.reason()),
        cell(text(decoded.key())),
        hasPayload ? cell(text(decoded.value())) : "(not copied)");
  }

  private static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : Utils.utf8(bytes);
  }

  private static String cell(@Nullable String text) {
    if (text == null) {
      return "-";
    }
    return Utf8.printable(
        text.length() > CELL_CHARACTERS_MAX
            ? text.substring(0, CELL_CHARACTERS_MAX) + "..."
            : text);
  }
}
