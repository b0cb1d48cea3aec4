package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.DurationConverter;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Progress;
import io.milena.cli.StartOffsetConverter;
import io.milena.cli.schemas.Decoding;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.StartOffset;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the records of a topic. */
@Command(
    name = "consume",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Print records of a topic to standard output.",
      "Reads to the current end of the topic and exits; --follow waits for new records. With"
          + " --group, it reads its assigned partitions from the group's committed offsets and"
          + " commits what it has printed, unless you add -X enable.auto.commit=false. With"
          + " --share, it takes the jobs that are ready in a share group, and accepts what it has"
          + " printed."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena consume orders",
      "  bin/milena consume orders --tail",
      "  bin/milena consume orders --offset -10 --partition 0",
      "  bin/milena consume orders --offset 2026-11-21T09:30:00Z --output json",
      "  bin/milena consume orders --offset -15m --format '%%p/%%o %%k: %%s\\n'",
      "  bin/milena consume counts --show key --key-deserializer long --value-deserializer double",
      "  bin/milena consume orders --offset -3d --csv > orders.csv",
      "  bin/milena consume orders --csv-fields > orders.csv",
      "  bin/milena consume orders --group billing --follow",
      "  bin/milena consume jobs --share mailer --count 1",
      "",
      "--format supports %%t topic, %%p partition, %%o offset, %%T timestamp, %%I timestamp (ISO),",
      "%%k key, %%s value, %%K and %%S their sizes, %%h headers, and \\n \\t \\r \\0."
    })
public final class ConsumeCommand implements Callable<Integer> {

  /** The separator between the fields that --show adds. */
  private static final String FIELD_SEPARATOR = "\\t";

  private static final int OUTPUT_BUFFER_SIZE_BYTES = 64 * 1024;
  private static final int POLL_RECORDS_MAX = 10_000;

  /** How long an interrupted command may take to commit and leave its group. */
  private static final long INTERRUPT_WAIT_MS = 5_000;

  /** The fields that --show can print before the value. */
  enum Field {
    PARTITION("%p"),
    OFFSET("%o"),
    TIMESTAMP("%I"),
    HEADERS("%h"),
    KEY("%k"),

    /** All of the fields above. */
    ALL("");

    private final String template;

    Field(String template) {
      this.template = template;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Whether records of open and aborted transactions are shown. */
  enum Isolation {
    READ_UNCOMMITTED,
    READ_COMMITTED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Parameters(paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(
      names = {"-o", "--offset"},
      paramLabel = "OFFSET",
      converter = StartOffsetConverter.class,
      description =
          "Start at: "
              + StartOffset.SYNTAX
              + ". With --group, only earliest or latest, which applies if there is no"
              + " committed offset. Default: earliest.")
  private @Nullable StartOffset offset;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      split = ",",
      description = "Read only these partitions. Repeatable or comma-separated.")
  private List<Integer> partitions = List.of();

  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      description = "Read as a member of this consumer group.")
  private @Nullable String group;

  @Option(
      names = "--share",
      paramLabel = "GROUP",
      description =
          "Take jobs as a member of this share group. A new group starts with the existing jobs.")
  private @Nullable String shareGroup;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Exit after N records.")
  private long count = Long.MAX_VALUE;

  @Option(
      names = {"-f", "--follow"},
      description = "Keep reading new records until interrupted.")
  private boolean isFollowing;

  @Option(
      names = "--idle-timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Like --follow, but exit when no record has arrived for this long.")
  private @Nullable Duration idleTimeout;

  @Option(names = "--tail", description = "Short for --offset latest --follow.")
  private boolean isTail;

  @Option(
      names = "--show",
      paramLabel = "FIELD",
      split = ",",
      description =
          "Comma-separated fields to print before each value, separated by tabs:"
              + " ${COMPLETION-CANDIDATES}.")
  private List<Field> displayed = List.of();

  @Option(
      names = {"-K", "--key-separator"},
      paramLabel = "TEXT",
      description = "Print the key and this separator before each value.")
  private @Nullable String keySeparator;

  @Option(names = "--format", paramLabel = "TEMPLATE", description = "Output template; see below.")
  private @Nullable String template;

  @Option(
      names = "--null-marker",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "Text to print for a null key or value. Default: empty.")
  private String nullMarker = "";

  @Option(
      names = "--isolation",
      paramLabel = "LEVEL",
      description =
          "${COMPLETION-CANDIDATES}. Default: read_committed, which omits the records of"
              + " aborted transactions, and stops at an open one.")
  private @Nullable Isolation isolation;

  @Option(
      names = "--raw",
      description = "Print keys and values byte for byte, without a deserializer.")
  private boolean isRaw;

  @Option(
      names = "--decode",
      description =
          "Decode keys and values with --output json, which otherwise preserves the bytes.")
  private boolean isDecoded;

  @Option(
      names = "--key-deserializer",
      paramLabel = "FORMAT",
      description =
          "How keys are decoded: ${COMPLETION-CANDIDATES}. Default: auto, which uses the schema"
              + " that a key names and recognizes binary integers.")
  private @Nullable DataFormat keyFormat;

  @Option(
      names = "--value-deserializer",
      paramLabel = "FORMAT",
      description = "How values are decoded; see --key-deserializer.")
  private @Nullable DataFormat valueFormat;

  @Mixin private CsvOutput csv = new CsvOutput();
  @Mixin private Output output = new Output();
  @Mixin private Connection connection = new Connection();

  private final OutputStream destination;

  public ConsumeCommand() {
    this(new FileOutputStream(FileDescriptor.out));
  }

  /** Creates a command that prints the records to a stream instead of standard output. */
  public ConsumeCommand(OutputStream destination) {
    this.destination = destination;
  }

  @Override
  public Integer call() {
    RecordFormat chosen = decoding(format());
    StartOffset start =
        offset != null ? offset : isTail ? new StartOffset.Latest() : new StartOffset.Earliest();
    checkOptions(start);
    CountDownLatch isDone = new CountDownLatch(1);
    // The stream is not closed, because standard output belongs to the process. Each poll flushes
    // it.
    OutputStream out = new BufferedOutputStream(destination, OUTPUT_BUFFER_SIZE_BYTES);
    // A progress line would garble the records on a terminal, also those that pass through a pipe.
    boolean isSaved = Progress.IS_TERMINAL && Files.isRegularFile(Path.of("/dev/stdout"));
    try (TransferProgress progress = new TransferProgress("consumed", 0, isSaved)) {
      RecordFormat format = progress.counting(chosen);
      if (shareGroup == null) {
        read(format, start, out, isDone);
      } else {
        takeJobs(shareGroup, format, out, isDone);
      }
      csv.warnAboutMissingFields(output::warning);
    } catch (WakeupException _) {
      // Interrupted. The printed records have been committed, and the consumer has left the group.
    } catch (ConsumeLoop.OutputClosedException _) {
      // The reader of the output, such as 'head', closed the pipe.
      Runtime.getRuntime().halt(ExitCode.OK);
    } catch (IOException | KafkaException e) {
      throw Failures.failed("consume from '" + topic + "'", e);
    } finally {
      isDone.countDown();
    }
    return ExitCode.OK;
  }

  private void takeJobs(String id, RecordFormat format, OutputStream out, CountDownLatch isDone)
      throws IOException {
    try (KafkaShareConsumer<byte[], byte[]> consumer =
        connection.shareConsumer(ShareLoop.settings(id, count))) {
      begin(consumer::wakeup, format, out, isDone);
      ShareLoop loop =
          new ShareLoop(consumer, connection, format, out, count, follows(), idleTimeout);
      if (loop.read(topic, id) == 0 && !output.isJson()) {
        output.note(
            "no ready jobs in '%s' for group '%s'. A new group without queue settings starts at the end of the topic: 'bin/milena groups reset-offsets' moves it"
                .formatted(topic, id));
      }
    }
  }

  /** Lets an interrupt end the command cleanly, and prints the header. */
  private void begin(Runnable wakeup, RecordFormat format, OutputStream out, CountDownLatch isDone)
      throws IOException {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> interrupt(wakeup, isDone), "interrupt"));
    format.flush(out);
  }

  private void read(RecordFormat format, StartOffset start, OutputStream out, CountDownLatch isDone)
      throws IOException {
    try (KafkaConsumer<byte[], byte[]> consumer = connection.consumer(settings())) {
      begin(consumer::wakeup, format, out, isDone);
      ConsumeLoop loop =
          new ConsumeLoop(
              consumer, connection, format, out, output::warning, count, follows(), idleTimeout);
      long printed =
          group == null ? loop.read(topic, partitions, start) : loop.readInGroup(topic, start);
      if (printed == 0 && !output.isJson()) {
        output.note(
            group == null
                ? "no records in that range of '" + topic + "'"
                : "no new records in '%s' for group '%s'".formatted(topic, group));
      }
    }
  }

  private static void interrupt(Runnable wakeup, CountDownLatch isDone) {
    if (isDone.getCount() == 0) {
      return;
    }
    wakeup.run();
    try {
      var _ = isDone.await(INTERRUPT_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean follows() {
    return isFollowing || isTail || idleTimeout != null;
  }

  private Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put(
        ConsumerConfig.ISOLATION_LEVEL_CONFIG,
        Objects.requireNonNullElse(isolation, Isolation.READ_COMMITTED).toString());
    // With any other policy, the consumer would silently pass deleted offsets.
    settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    settings.put(ConsumerConfig.RECEIVE_BUFFER_CONFIG, "-1"); // The kernel adapts the size.
    if (!follows()) {
      // Closing the consumer waits for its last fetch, which finds no records.
      settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "10");
    }
    if (group != null) {
      settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    } else {
      // A member keeps the default, because it must poll again in time despite a slow pipe.
      settings.put(
          ConsumerConfig.MAX_POLL_RECORDS_CONFIG, Long.toString(Math.min(count, POLL_RECORDS_MAX)));
    }
    return settings;
  }

  private void checkOptions(StartOffset start) {
    if (count < 1) {
      throw CliException.usage("--count must be at least 1");
    }
    if (template != null && (output.isJson() || keySeparator != null || !displayed.isEmpty())) {
      throw CliException.usage(
          "--format cannot be combined with --output json, --show or --key-separator");
    }
    if (csv.isChosen()
        && (template != null || output.isJson() || keySeparator != null || !displayed.isEmpty())) {
      throw CliException.usage(
          "--csv cannot be combined with --output json, --format, --show or --key-separator");
    }
    if (shareGroup != null
        && (group != null
            || offset != null
            || isTail
            || isolation != null
            || !partitions.isEmpty())) {
      throw CliException.usage(
          "--share cannot be combined with --group, --offset, --tail, --partition or --isolation:"
              + " the group decides what is delivered. See 'bin/milena groups config'");
    }
    if (group == null) {
      return;
    }
    if (!partitions.isEmpty()) {
      throw CliException.usage(
          "--partition cannot be combined with --group: the group assigns partitions");
    }
    if (!(start instanceof StartOffset.Earliest || start instanceof StartOffset.Latest)) {
      throw CliException.usage(
          "with --group, --offset must be earliest or latest: for other offsets, use 'bin/milena"
              + " groups reset-offsets'");
    }
  }

  private RecordFormat decoding(RecordFormat format) {
    if (isRaw && (isDecoded || keyFormat != null || valueFormat != null)) {
      throw CliException.usage("--raw cannot be combined with --decode or a deserializer");
    }
    DataFormat fallback =
        isRaw || (output.isJson() && !isDecoded) ? DataFormat.STRING : DataFormat.AUTO;
    // A guess about keys that are not printed would only cause a confusing warning.
    boolean printsKeys =
        csv.isChosen()
            || output.isJson()
            || template != null
            || keySeparator != null
            || !displayed.isEmpty();
    DataFormat keys =
        printsKeys ? Objects.requireNonNullElse(keyFormat, fallback) : DataFormat.STRING;
    DataFormat values = Objects.requireNonNullElse(valueFormat, fallback);
    if (keys == DataFormat.STRING && values == DataFormat.STRING && !csv.isChosen()) {
      return format;
    }
    Decoding decoding = new Decoding(connection, topic, keys, values, output::warning);
    if (csv.isChosen()) {
      return csv.format(decoding, output::warning);
    }
    return new DecodingFormat(decoding, format);
  }

  private RecordFormat format() {
    if (output.isJson()) {
      return RecordFormat.json();
    }
    if (template != null) {
      return RecordFormat.template(template, nullMarker);
    }
    StringBuilder fields = new StringBuilder();
    boolean isEachShown = displayed.contains(Field.ALL);
    for (Field field : Field.values()) {
      if (field != Field.ALL && (isEachShown || displayed.contains(field))) {
        fields.append(field.template).append(FIELD_SEPARATOR);
      }
    }
    if (keySeparator != null) {
      String literal = RecordFormat.unescape(keySeparator).replace("\\", "\\\\").replace("%", "%%");
      fields.append("%k").append(literal);
    }
    return RecordFormat.template(fields.append("%s\\n").toString(), nullMarker);
  }
}
