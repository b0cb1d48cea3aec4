package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Progress;
import io.milena.cli.records.InputEntries.Entry;
import io.milena.cli.records.InputEntries.Invalid;
import io.milena.cli.records.InputEntries.Valid;
import io.milena.cli.schemas.SchemaOptions;
import io.milena.common.files.TextFile;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.FieldFilterParser;
import io.milena.common.notation.Utf8;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessMode;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends the lines, rows or JSON values of files as records. */
@Command(
    name = "produce",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Send records from standard input or files: by default, one per line.",
      "Prints the number of acknowledged records to standard error. If a record is invalid or"
          + " rejected, the command stops and names its line. The records sent before it remain"
          + " in the topic."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  echo 'hello, world' | bin/milena produce hello",
      "  printf 'user1:{\"name\":\"Ada\"}\\n' | bin/milena produce users --key-separator :",
      "  bin/milena produce users --key-separator : --null-marker NULL < changes.txt",
      "  bin/milena produce orders --header source=import --compression zstd orders-*.txt",
      "  bin/milena produce orders --schema orders.avsc < orders.jsonl",
      "  bin/milena produce orders --input csv --key-column id --schema latest orders.csv",
      "  bin/milena produce orders --input documents --key-field id orders.json",
      "  bin/milena produce images --input file --key logo logo.png",
      "  bin/milena consume a --output json | bin/milena produce b --input json",
      "  curl -N 'http://127.0.0.1:8080/stream?topics=a' | bin/milena produce b --input json",
      "",
      "A record of --input json, in which only \"value\" is required:",
      "  {\"key\":\"k\",\"value\":\"v\",\"headers\":{\"h\":\"x\"},\"partition\":0,",
      "   \"timestamp\":1763700000000}",
      "A null value is a tombstone, an object is sent as its JSON text, and keyBase64",
      "and valueBase64 hold bytes that are not text."
    })
public final class ProduceCommand implements Callable<Integer> {

  static final String NOT_TEXT = "it is not UTF-8 text: save the file as UTF-8";

  /** The input format. */
  enum InputForm {
    TEXT,
    JSON,
    DOCUMENTS,
    CSV,
    FILE;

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
      description =
          "text (the default): a record per line. json: records with their keys and headers, also"
              + " those of kcat -J. documents: each JSON value is a record's value. Both take"
              + " arrays and indented JSON. csv: a record per row. file: a record per file.")
  private @Nullable InputForm chosenInput;

  @Option(
      names = "--start-line",
      paramLabel = "N",
      description =
          "Skip the records before this line of the first file, to continue after an error.")
  private long startLine = 1;

  @Option(
      names = "--null-marker",
      paramLabel = "TEXT",
      description =
          "Text that represents a null key, value or CSV cell. A null value is a tombstone.")
  private @Nullable String nullMarker;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Send all records to this partition. Default: partition by key.")
  private @Nullable Integer partition;

  @Option(
      names = "--by-key",
      description =
          "With --input json or csv, partition by key and ignore each record's partition.")
  private boolean isByKey;

  @Option(
      names = {"-q", "--quiet"},
      description = "Do not print the number of records sent.")
  private boolean isQuiet;

  @Mixin private CsvOptions csv = new CsvOptions();
  @Mixin private SchemaOptions schemas = new SchemaOptions();
  @Mixin private ProducerOptions producing = new ProducerOptions();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  private InputForm input = InputForm.TEXT;
  private boolean isDone;
  private int partitionCount;
  private final AtomicReference<Rejection> rejection = new AtomicReference<>();

  /** The failure to send the record that begins on a line. */
  private record Rejection(String file, long line, Exception cause) {}

  @Override
  public Integer call() {
    input = Objects.requireNonNullElse(chosenInput, InputForm.TEXT);
    checkCombinations();
    checkArguments();
    TransferProgress progress = new TransferProgress("produced", totalBytes(), showsProgress());
    try (progress;
        TopicProducer producer = new TopicProducer(connection, producing.settings())) {
      // If the command is interrupted, send the records that it has already read.
      Thread flush = new Thread(producer::flush, "flush");
      Runtime.getRuntime().addShutdownHook(flush);
      checkFiles();
      // An invalid schema must not leave a new topic behind.
      SchemaOptions.Encoder encoder = schemas.encoder(connection, topic);
      boolean isNew = !isQuiet && WritablePartitions.isMissing(connection, topic);
      WritablePartitions.require(producer.client(), connection, topic, partition, output::warning);
      if (isNew) {
        output.note("created the topic '%s', which did not exist".formatted(topic));
      }
      warnAboutForm();
      for (int i = 0; i < files.size(); i++) {
        String file = files.get(i);
        try (InputStream stream =
            file.equals("-")
                ? new FileInputStream(FileDescriptor.in)
                : Files.newInputStream(Path.of(file))) {
          send(producer, encoder, open(progress.counting(stream), encoder), i, progress);
        }
      }
      producer.flush();
      checkRejection();
      isDone = true;
      var _ = Runtime.getRuntime().removeShutdownHook(flush);
    } catch (CharacterCodingException _) {
      throw CliException.usage("the input is not valid text: save it as UTF-8");
    } catch (IOException | KafkaException e) {
      throw failed(e);
    } finally {
      printSummary(progress.records());
    }
    return ExitCode.OK;
  }

  private void checkCombinations() {
    csv.check();
    if (input == InputForm.JSON && (keySeparator != null || hasHeaders || key != null)) {
      throw CliException.usage(
          "--input json takes the key and headers from each line and cannot be combined with --key,"
              + " --key-separator or --headers");
    }
    if (input != InputForm.TEXT && (keySeparator != null || hasHeaders)) {
      throw CliException.usage(
          "--key-separator and --headers apply to lines of text: see --key-column and --header");
    }
    if (isByKey && ((input != InputForm.JSON && input != InputForm.CSV) || partition != null)) {
      throw CliException.usage(
          "--by-key requires --input json or csv and cannot be combined with --partition");
    }
    if (input != InputForm.CSV && csv.isUsed()) {
      throw CliException.usage(
          "--delimiter, --columns, --ignore-column, --skip-lines and --decimal-separator require"
              + " --input csv");
    }
    int keyColumnsMax =
        input == InputForm.CSV ? Integer.MAX_VALUE : input == InputForm.DOCUMENTS ? 1 : 0;
    if (csv.keyColumns.size() > (key == null ? keyColumnsMax : 0)) {
      throw CliException.usage(
          "--key-column requires --input csv, or --input documents and a single field, and cannot"
              + " be combined with --key");
    }
  }

  /** A mistyped name must not stop the command after it has sent the other files. */
  private void checkFiles() throws IOException {
    for (String file : files) {
      if (!file.equals("-")) {
        FileSystems.getDefault().provider().checkAccess(Path.of(file), AccessMode.READ);
      }
      if (fileOf(file).isDirectory()) {
        throw CliException.usage(
            "%s is a directory: name its files, as in %s/*".formatted(file, file));
      }
    }
  }

  private void warnAboutForm() {
    if (input == InputForm.TEXT || input == InputForm.DOCUMENTS) {
      schemas.unusedSchema(connection, topic).ifPresent(output::warning);
    }
    if (chosenInput == null && keySeparator == null) {
      files.stream()
          .filter(file -> file.matches("(?i).*\\.[ct]sv"))
          .limit(1)
          .forEach(file ->
              output.warning(
                  file
                      + " is sent line by line, including its headings. --input csv reads it as a"
                      + " table, and --input text turns this warning off"));
    }
  }

  /** A progress line would overwrite what the user types. */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null without a terminal.
  private boolean showsProgress() {
    return Progress.IS_TERMINAL
        && !isQuiet
        && !output.isJson()
        && (!files.contains("-") || System.console() == null);
  }

  /** Returns the size of all files, or 0 if one of them is a pipe. */
  private long totalBytes() {
    List<File> all = files.stream().map(ProduceCommand::fileOf).toList();
    return all.stream().allMatch(File::isFile) ? all.stream().mapToLong(File::length).sum() : 0;
  }

  private static File fileOf(String argument) {
    return new File(argument.equals("-") ? "/dev/stdin" : argument);
  }

  /** Returns whether a blank line could only be an error. */
  private boolean skipsBlankLines() {
    return keySeparator != null
        ? !RecordFormat.unescape(keySeparator).isBlank()
        : schemas.hasValueSchema() && !"".equals(nullMarker);
  }

  private RecordInput open(InputStream in, SchemaOptions.Encoder encoder) throws IOException {
    Destination destination = new Destination(topic, partition, isByKey);
    byte[] fixedKey = key == null || key.equals(nullMarker) ? null : Utils.utf8(key);
    return switch (input) {
      case TEXT ->
          new LineInput(
              TextFile.utf8(in),
              new LineReader(
                  topic,
                  keySeparator == null ? null : RecordFormat.unescape(keySeparator),
                  hasHeaders,
                  nullMarker,
                  partition,
                  key),
              skipsBlankLines(),
              chosenInput != null);
      case JSON -> new JsonInput(TextFile.utf8(in), new JsonRecords(destination));
      case DOCUMENTS ->
          new JsonInput(
              TextFile.utf8(in),
              new JsonDocuments(
                  destination,
                  fixedKey,
                  csv.keyColumns.isEmpty()
                      ? null
                      : FieldFilterParser.column(csv.keyColumns.getFirst()),
                  schemas.hasKeySchema()));
      case CSV ->
          new CsvInput(
              in,
              csv,
              encoder,
              destination,
              fixedKey,
              nullMarker,
              () -> schemas.unusedSchema(connection, topic).ifPresent(output::warning));
      // A serializer reads text, but otherwise even a byte order mark belongs to the value.
      case FILE ->
          new FileInput(encoder.encodesValues() ? TextFile.utf8(in) : in, destination, fixedKey);
    };
  }

  private void send(
      TopicProducer producer,
      SchemaOptions.Encoder encoder,
      RecordInput file,
      int fileIndex,
      TransferProgress progress) {
    InputEntries entries = new InputEntries(file, fileIndex == 0 ? startLine : 1);
    String name = files.get(fileIndex);
    FileSender sender =
        new FileSender(name.equals("-") ? "standard input" : name, producer, progress);
    // The record of a pipe must not wait for later ones.
    if ((encoder.encodesKeys() || encoder.encodesValues()) && fileOf(name).isFile()) {
      ParallelMap.forEach(entries, Entry::sizeBytes, entry -> entry.encoded(encoder), sender::send);
    } else {
      entries.forEachRemaining(entry -> sender.send(entry.encoded(encoder)));
    }
  }

  /** Sends the entries of one file, up to the first that is invalid. */
  private final class FileSender {
    private final String file;
    private final TopicProducer producer;
    private final TransferProgress progress;
    private long sent;
    private long lastSentLine;

    FileSender(String file, TopicProducer producer, TransferProgress progress) {
      this.file = file;
      this.producer = producer;
      this.progress = progress;
    }

    void send(Entry entry) {
      switch (entry) {
        case Invalid invalid -> throw stopAt(invalid);
        case Valid(long line, var text, var record) -> {
          try {
            checkPartition(producer.client(), record.partition());
          } catch (CliException missing) {
            throw stopAt(new Invalid(line, text.get(), missing));
          }
          send(record, line);
        }
      }
    }

    private void send(ProducerRecord<byte[], byte[]> record, long line) {
      fixedHeaders.forEach(
          (name, value) -> record.headers().add(name, value.getBytes(StandardCharsets.UTF_8)));
      producer.send(
          record,
          (_, failure) -> {
            if (failure == null) {
              progress.add();
            } else {
              rejection.compareAndSet(null, new Rejection(file, line, failure));
            }
          });
      sent++;
      lastSentLine = line;
      checkRejection();
    }

    private CliException stopAt(Invalid entry) {
      producer.flush();
      checkRejection();
      if (entry.cause() instanceof IOException unreadable
          && !(unreadable instanceof CharacterCodingException)) {
        return failed(unreadable);
      }
      // Lines cannot identify the elements of an array that is on one line.
      String resumption =
          sent == 0 || lastSentLine == entry.line()
              ? ""
              : " After correcting it, continue with --start-line " + entry.line();
      return invalid(file, entry, sent, resumption);
    }
  }

  /**
   * Describes an entry that is no record.
   *
   * @param sent the number of records of this file that are in the topic
   */
  private CliException invalid(String file, Invalid entry, long sent, String resumption) {
    Exception cause = entry.cause();
    // A decoder reads ahead, so the invalid bytes may be on a later line.
    boolean isNotText = cause instanceof CharacterCodingException;
    String problem = isNotText ? NOT_TEXT : String.valueOf(cause.getMessage());
    if (input == InputForm.TEXT && problem.startsWith("the value is not JSON")) {
      problem += ". Each line must be a value: see --input for indented JSON, arrays and CSV";
    }
    StringBuilder message = new StringBuilder(file);
    if (input != InputForm.FILE) {
      message.append(", line ").append(entry.line()).append(isNotText ? " or later" : "");
    }
    message.append(": ").append(Utf8.printable(problem));
    if (!entry.text().isEmpty()) {
      message.append("\n  ").append(Utf8.printable(Excerpts.of(entry.text())));
    }
    if (sent > 0) {
      message
          .append(
              sent == 1
                  ? "\nThe record before it was"
                  : "\nThe %d records before it were".formatted(sent))
          .append(" sent, and none after it.")
          .append(resumption);
    }
    return new CliException(
        cause instanceof CliException reported ? reported.exitCode() : ExitCode.USAGE,
        message.toString());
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

  private void checkRejection() {
    Rejection first = rejection.get();
    if (first == null) {
      return;
    }
    CliException failure = failed(first.cause());
    boolean isAboutRecord =
        first.cause() instanceof RecordTooLargeException
            || first.cause() instanceof InvalidRecordException
            || first.cause() instanceof InvalidTimestampException;
    throw isAboutRecord
        ? new CliException(
            failure.exitCode(),
            "%s, line %d or a later one of its batch: %s"
                .formatted(first.file(), first.line(), failure.getMessage()),
            failure)
        : failure;
  }

  private CliException failed(Exception failure) {
    WritablePartitions.explain(connection, topic, failure);
    return Failures.failed("produce to '" + topic + "'", failure);
  }

  private void printSummary(long count) {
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
