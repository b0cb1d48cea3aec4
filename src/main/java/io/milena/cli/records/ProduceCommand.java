package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.schemas.SchemaOptions;
import io.milena.common.notation.InputException;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends lines of text, or of JSON, as records. */
@Command(
    name = "produce",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Send records, one per line, from standard input or files.",
      "Prints the number of acknowledged records to standard error. If a record is rejected, the"
          + " command exits with code 1, and the records sent before it remain in the topic."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  echo 'hello, world' | bin/milena produce hello",
      "  printf 'user1:{\"name\":\"Ada\"}\\n' | bin/milena produce users --key-separator :",
      "  bin/milena produce users --key-separator : --null-marker NULL < changes.txt",
      "  bin/milena produce orders --header source=import --compression zstd orders-*.txt",
      "  bin/milena produce orders --schema orders.avsc < orders.jsonl",
      "  bin/milena consume a --output json | bin/milena produce b --input json",
      "  curl -N 'http://127.0.0.1:8080/stream?topics=a' | bin/milena produce b --input json",
      "",
      "A line of JSON input, in which only \"value\" is required:",
      "  {\"key\":\"k\",\"value\":\"v\",\"headers\":{\"h\":\"x\"},\"partition\":0,",
      "   \"timestamp\":1763700000000}",
      "A null value is a tombstone, an object is sent as its JSON text, and keyBase64",
      "and valueBase64 hold bytes that are not text."
    })
public final class ProduceCommand implements Callable<Integer> {

  /** The input format. */
  enum InputForm {
    TEXT,
    JSON;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(
      index = "1..*",
      paramLabel = "FILE",
      description = "Files to read, '-' is standard input. Default: standard input.")
  private List<String> files = List.of("-");

  @Option(
      names = {"-K", "--key-separator"},
      paramLabel = "TEXT",
      description = "Separator between the key and the value in each line, such as ':' or '\\t'.")
  private @Nullable String keySeparator;

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "The key of every record.")
  private @Nullable String key;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      description = "A header of every record. Repeatable.")
  private Map<String, String> fixedHeaders = new LinkedHashMap<>();

  @Option(
      names = "--headers",
      description = "Each line begins with its headers: name=value,name=value and a tab.")
  private boolean hasHeaders;

  @Option(
      names = {"-i", "--input"},
      paramLabel = "FORM",
      defaultValue = "text",
      description = "Input format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private InputForm input = InputForm.TEXT;

  @Option(
      names = "--null-marker",
      paramLabel = "TEXT",
      description = "Text that represents a null key or value. A null value is a tombstone.")
  private @Nullable String nullMarker;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Send all records to this partition. Default: partition by key.")
  private @Nullable Integer partition;

  @Option(
      names = "--by-key",
      description = "With --input json, partition by key and ignore each line's partition.")
  private boolean isByKey;

  @Option(
      names = {"-q", "--quiet"},
      description = "Do not print the number of records sent.")
  private boolean isQuiet;

  @Mixin private SchemaOptions schemas = new SchemaOptions();
  @Mixin private ProducerOptions producing = new ProducerOptions();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  private boolean isDone;
  private int partitionCount;
  private final LongAdder acknowledged = new LongAdder();
  private final AtomicReference<Exception> sendFailure = new AtomicReference<>();

  @Override
  public Integer call() {
    if (input == InputForm.JSON && (keySeparator != null || hasHeaders || key != null)) {
      throw CliException.usage(
          "--input json takes the key and headers from each line and cannot be combined with --key,"
              + " --key-separator or --headers");
    }
    if (isByKey && (input != InputForm.JSON || partition != null)) {
      throw CliException.usage(
          "--by-key requires --input json and cannot be combined with --partition");
    }
    checkArguments();
    try (KafkaProducer<byte[], byte[]> producer = connection.producer(producing.settings())) {
      // If the command is interrupted, send the records that it has already read.
      Thread flush = new Thread(producer::flush, "flush");
      Runtime.getRuntime().addShutdownHook(flush);
      boolean isNew = !isQuiet && WritablePartitions.isMissing(connection, topic);
      WritablePartitions.require(producer, connection, topic, partition, output::warning);
      if (isNew) {
        output.note("created the topic '%s', which did not exist".formatted(topic));
      }
      UnaryOperator<ProducerRecord<byte[], byte[]>> encoder =
          schemas.encoder(connection, topic, input == InputForm.TEXT ? output::warning : _ -> {});
      for (String file : files) {
        send(producer, encoder, file);
      }
      producer.flush();
      checkSendFailure();
      isDone = true;
      var _ = Runtime.getRuntime().removeShutdownHook(flush);
    } catch (IOException | KafkaException e) {
      throw failed(e);
    } finally {
      printSummary();
    }
    return ExitCode.OK;
  }

  private void send(
      KafkaProducer<byte[], byte[]> producer,
      UnaryOperator<ProducerRecord<byte[], byte[]>> encoder,
      String file)
      throws IOException {
    LineReader lineReader =
        new LineReader(
            topic,
            keySeparator == null ? null : RecordFormat.unescape(keySeparator),
            hasHeaders,
            nullMarker,
            partition,
            key);
    Callback onResponse =
        (_, failure) -> {
          if (failure == null) {
            acknowledged.increment();
          } else {
            sendFailure.compareAndSet(null, failure);
          }
        };
    try (InputStream stream =
        file.equals("-")
            ? new FileInputStream(FileDescriptor.in)
            : Files.newInputStream(Path.of(file))) {
      InputLines lines = new InputLines(stream);
      for (long lineNumber = 1; ; lineNumber++) {
        ProducerRecord<byte[], byte[]> record;
        try {
          byte[] line = lines.next();
          if (line == null) {
            break;
          }
          ProducerRecord<byte[], byte[]> read =
              input == InputForm.JSON
                  ? RecordJson.read(line, topic, partition, isByKey)
                  : lineReader.read(line);
          if (read == null) {
            continue;
          }
          checkPartition(producer, read.partition());
          record = encoder.apply(read);
        } catch (CliException | InputException | IllegalArgumentException e) {
          throw new CliException(
              e instanceof CliException reported ? reported.exitCode() : ExitCode.USAGE,
              "%s, line %d: %s"
                  .formatted(
                      file.equals("-") ? "standard input" : file, lineNumber, e.getMessage()));
        }
        fixedHeaders.forEach(
            (name, value) -> record.headers().add(name, value.getBytes(StandardCharsets.UTF_8)));
        producer.send(record, onResponse);
        checkSendFailure();
      }
    }
  }

  /** Fails if the partition does not exist. The producer would wait for it until its timeout. */
  private void checkPartition(KafkaProducer<?, ?> producer, @Nullable Integer wanted) {
    if (wanted == null || wanted < partitionCount) {
      return;
    }
    partitionCount = producer.partitionsFor(topic).size();
    if (wanted >= partitionCount) {
      throw WritablePartitions.missing(
          topic, wanted, partitionCount, "; use --by-key to partition by key");
    }
  }

  /**
   * Rejects arguments that contain U+FFFD, which the JVM substitutes for bytes that it cannot
   * decode.
   */
  private void checkArguments() {
    String all = String.join("", fixedHeaders.keySet()) + String.join("", fixedHeaders.values());
    for (String argument : Arrays.asList(key, keySeparator, nullMarker, all)) {
      if (argument != null && argument.indexOf('\ufffd') >= 0) {
        throw CliException.usage(
            "'%s' is not valid text in this terminal's locale: for binary data, use --input json with fields such as \"keyBase64\""
                .formatted(argument));
      }
    }
  }

  private void checkSendFailure() {
    Exception failure = sendFailure.get();
    if (failure != null) {
      throw failed(failure);
    }
  }

  private CliException failed(Exception failure) {
    WritablePartitions.explain(connection, topic, failure);
    return Failures.failed("produce to '" + topic + "'", failure);
  }

  private void printSummary() {
    long count = acknowledged.sum();
    if (isQuiet || (!isDone && count == 0 && !output.isJson())) {
      return; // the error message already implies that nothing was sent
    }
    if (output.isJson()) {
      output.json(Output.object().put("topic", topic).put("records", count));
    } else {
      output.note("produced %d record%s to %s".formatted(count, count == 1 ? "" : "s", topic));
    }
  }
}
