package io.milena.connect.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.schemas.Decoding;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.PipelineStatus;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows a sink's dead letters by cause, and retries or drops them. */
@Command(
    name = "errors",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show a sink's dead letters by cause, and retry or drop them.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect errors search",
      "  bin/milena connect errors search --retry --cause 'field [price]'"
    })
final class ErrorsCommand implements Callable<Integer> {

  private static final int CAUSES_MAX = 50;

  /** The action for a dead letter whose key has a later record. */
  enum Outdated {
    SEND,
    DROP
  }

  private record Cause(long count, DeadLetterRecord first) {}

  @Parameters(paramLabel = "PIPELINE", description = "The pipeline name.")
  private String name = "";

  @Option(
      names = "--cause",
      paramLabel = "TEXT",
      description = "Select only dead letters whose cause contains this text.")
  private String text = "";

  @Option(
      names = "--retry",
      description = "Append them to their source topics again, where all consumers will see them.")
  private boolean isRetry;

  @Option(
      names = "--outdated",
      paramLabel = "send|drop",
      description =
          "With --retry, what to do with dead letters that would overwrite a later record with the"
              + " same key.")
  private @Nullable Outdated outdated;

  @Option(names = "--drop", description = "Delete them.")
  private boolean isDrop;

  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (isRetry && isDrop) {
      throw CliException.usage("specify --retry or --drop, not both");
    }
    PipelineStatus pipeline = Workers.pipeline(workers.overview(), name);
    if (pipeline.deadLetterTopic().isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "%s has no dead letter topic: only sinks with errors.tolerance = all have one. 'bin/milena connect status %s' shows other errors"
              .formatted(name, name));
    }
    try (DeadLetters letters = new DeadLetters(workers, pipeline)) {
      if (isRetry || isDrop) {
        remove(letters);
      } else {
        show(byCause(letters));
      }
    }
    return ExitCode.OK;
  }

  private boolean isChosen(DeadLetterRecord letter) {
    return letter.cause().contains(text);
  }

  private void remove(DeadLetters letters) {
    Predicate<DeadLetterRecord> toSend =
        isDrop || outdated == Outdated.SEND
            ? _ -> isRetry
            : letters.outdated(this::isChosen).negate();
    long sent = letters.count(toSend.and(this::isChosen));
    long dropped = letters.count(this::isChosen) - sent;
    if (isRetry && outdated == null && dropped > 0) {
      Set<String> topics = new TreeSet<>();
      letters.forEach(letter -> {
        if (isChosen(letter) && !toSend.test(letter)) {
          topics.add(letter.origin().topic());
        }
      });
      throw new CliException(
          ExitCode.CONFLICT,
          "%d of %d dead letters would overwrite a later record with the same key, or their original records are no longer in %s: use '--outdated drop' for table rows, or '--outdated send' for events"
              .formatted(dropped, sent + dropped, topics));
    }
    if (sent + dropped > 0) {
      letters.remove(this::isChosen, toSend);
    }
    if (output.isJson()) {
      output.json(Output.object().put("sent", sent).put("dropped", dropped));
    } else {
      output.line("%d sent again, %d dropped".formatted(sent, dropped));
    }
  }

  private List<Cause> byCause(DeadLetters letters) {
    Map<String, Cause> causes = new LinkedHashMap<>();
    AtomicLong others = new AtomicLong();
    letters.forEach(letter -> {
      if (isChosen(letter) && (causes.size() < CAUSES_MAX || causes.containsKey(letter.kind()))) {
        causes.merge(
            letter.kind(),
            new Cause(1, letter),
            (known, _) -> new Cause(known.count + 1, known.first));
      } else if (isChosen(letter)) {
        others.incrementAndGet();
      }
    });
    if (others.get() > 0) {
      output.note("%d more have other causes: filter with --cause".formatted(others.get()));
    }
    return causes.values().stream()
        .sorted(Comparator.comparingLong(Cause::count).reversed())
        .toList();
  }

  private void show(List<Cause> causes) {
    if (output.isJson()) {
      ArrayNode all = Output.array();
      for (Cause cause : causes) {
        DeadLetterRecord first = cause.first;
        ConsumerRecord<byte[], byte[]> record = decoded(first);
        all.addObject()
            .put("count", cause.count)
            .put("cause", first.cause())
            .putObject("first")
            .put("topic", first.origin().topic())
            .put("partition", first.origin().partition())
            .put("offset", first.offset())
            .put("timestamp", first.record().timestamp())
            .put("key", shown(record.key()))
            .put("value", shown(record.value()));
      }
      output.json(all);
      return;
    }
    for (Cause cause : causes) {
      DeadLetterRecord first = cause.first;
      ConsumerRecord<byte[], byte[]> record = decoded(first);
      output.line("%d x %s".formatted(cause.count, first.cause()));
      output.line(
          "    first  offset %d of %s, %s"
              .formatted(
                  first.offset(),
                  first.origin(),
                  Instant.ofEpochMilli(first.record().timestamp())));
      output.line("    key    " + shown(record.key()));
      output.line("    value  " + shown(record.value()));
    }
    output.note(causes.isEmpty() ? "no dead letters" : "--retry resends them, --drop deletes them");
  }

  /** Returns the letter's record with Avro, Protobuf and JSON Schema payloads as JSON. */
  private ConsumerRecord<byte[], byte[]> decoded(DeadLetterRecord letter) {
    // A dead letter that cannot be decoded is printed raw. Its cause usually explains why.
    return new Decoding(workers.connection(), letter.origin().topic(), _ -> {})
        .apply(letter.record());
  }

  /** Returns the data as text, without JsonConverter's schema envelope. */
  private static String shown(byte @Nullable [] bytes) {
    return bytes == null
        ? "null"
        : Messages.read(bytes, JsonNode.class)
            .filter(json -> json.has("schema") && json.has("payload"))
            .map(json -> json.get("payload").toString())
            .orElseGet(() -> Utf8.printable(new String(bytes, UTF_8)));
  }
}
