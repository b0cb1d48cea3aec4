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
import io.milena.share.Redriver;
import io.milena.share.Redriver.Result;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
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

  @Option(
      names = "--send-unconfirmed",
      description = "With --retry, also send those that an interrupted request may have sent.")
  private boolean sendsUnconfirmed;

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
      if (isRetry) {
        retry(letters);
      } else if (isDrop) {
        drop(letters);
      } else {
        show(byCause(letters));
      }
    }
    return ExitCode.OK;
  }

  private boolean isChosen(DeadLetterRecord letter) {
    return letter.cause().contains(text);
  }

  private void drop(DeadLetters letters) {
    long dropped = letters.count(this::isChosen);
    if (dropped > 0) {
      letters.remove(this::isChosen);
    }
    print(0, dropped, 0);
  }

  private void retry(DeadLetters letters) {
    if (outdated == null) {
      rejectOutdated(letters);
    }
    Map<Result, Long> counts = new EnumMap<>(Result.class);
    Map<String, String> errorsByPosition = new LinkedHashMap<>();
    letters.send(
        this::isChosen,
        new Redriver.Options(false, outdated == Outdated.SEND, sendsUnconfirmed),
        output,
        (letter, outcome) -> {
          Result result = outcome.result();
          if (result == Result.SENT
              || result == Result.ALREADY_SENT
              || (result == Result.OUTDATED && outdated == Outdated.DROP)) {
            counts.merge(result, 1L, Long::sum);
          } else {
            errorsByPosition.put(positionOf(letter), String.valueOf(outcome.error()));
          }
        });
    print(
        counts.getOrDefault(Result.SENT, 0L),
        counts.getOrDefault(Result.OUTDATED, 0L),
        counts.getOrDefault(Result.ALREADY_SENT, 0L));
    if (!counts.isEmpty()) {
      letters.remove(each -> isChosen(each) && !errorsByPosition.containsKey(positionOf(each)));
    }
    if (!errorsByPosition.isEmpty()) {
      throw new CliException(
          ExitCode.FAILURE,
          "%d dead letters remain; the first, because %s"
              .formatted(errorsByPosition.size(), errorsByPosition.values().iterator().next()));
    }
  }

  private static String positionOf(DeadLetterRecord letter) {
    return letter.record().partition() + ":" + letter.record().offset();
  }

  /** Fails before anything is sent if the user has to decide about outdated letters. */
  private void rejectOutdated(DeadLetters letters) {
    Set<String> topics = new TreeSet<>();
    AtomicLong count = new AtomicLong();
    letters.send(
        this::isChosen,
        new Redriver.Options(true, false, sendsUnconfirmed),
        output,
        (each, outcome) -> {
          if (outcome.result() == Result.OUTDATED) {
            count.incrementAndGet();
            topics.add(each.letter().source().topic());
          }
        });
    if (count.get() > 0) {
      throw new CliException(
          ExitCode.CONFLICT,
          "%d of %d dead letters would overwrite a later record with the same key, or their original records are no longer in %s: use '--outdated drop' for table rows, or '--outdated send' for events"
              .formatted(count.get(), letters.count(this::isChosen), topics));
    }
  }

  private void print(long sent, long dropped, long alreadySent) {
    if (output.isJson()) {
      output.json(
          Output.object()
              .put("sent", sent)
              .put("dropped", dropped)
              .put("alreadySent", alreadySent));
    } else {
      output.line(
          "%d sent again, %d dropped%s"
              .formatted(
                  sent, dropped, alreadySent == 0 ? "" : ", " + alreadySent + " sent before"));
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
            .put("topic", first.letter().source().topic())
            .put("partition", first.letter().source().partition())
            .put("offset", first.letter().offset())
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
                  first.letter().offset(),
                  first.letter().source(),
                  Instant.ofEpochMilli(first.record().timestamp())));
      output.line("    key    " + shown(record.key()));
      output.line("    value  " + shown(record.value()));
    }
    output.note(causes.isEmpty() ? "no dead letters" : "--retry resends them, --drop deletes them");
  }

  /** Returns the letter's record with Avro, Protobuf and JSON Schema payloads as JSON. */
  private ConsumerRecord<byte[], byte[]> decoded(DeadLetterRecord letter) {
    // A dead letter that cannot be decoded is printed raw. Its cause usually explains why.
    return new Decoding(workers.connection(), letter.letter().source().topic(), _ -> {})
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
