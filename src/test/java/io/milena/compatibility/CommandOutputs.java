package io.milena.compatibility;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.IOException;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs commands with {@code --output json} against a healthy node, and records their exit codes and
 * fields. No schema describes that output. In a command line, {@code $D} is a directory.
 */
final class CommandOutputs {
  /** The command line of a release. */
  interface Cli {
    int run(Writer out, Writer err, String[] arguments) throws Exception;
  }

  private final Cli cli;
  private final String bootstrap;
  private final Path directory;
  private final String classPath;
  private final Interfaces interfaces;

  private CommandOutputs(
      Cli cli, String classPath, String bootstrap, Path directory, Interfaces interfaces) {
    this.cli = cli;
    this.bootstrap = bootstrap;
    this.directory = directory;
    this.classPath = classPath;
    this.interfaces = interfaces;
  }

  /** Returns the settings that the node needs. Its data must be in {@code directory/data}. */
  static Map<String, String> nodeSettings(Path directory) {
    return Map.of(
        "milena.tier.url", "file:" + directory.resolve("bucket"),
        "milena.tier.all-topics", "true",
        "milena.tier.secret", "s".repeat(32),
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users", "User:ANONYMOUS",
        "group.initial.rebalance.delay.ms", "0",
        "offsets.topic.num.partitions", "1",
        "transaction.state.log.num.partitions", "1");
  }

  /** Adds the outputs to the documented interfaces of the same release. */
  static void addTo(
      Interfaces interfaces, Cli cli, String classPath, String bootstrap, Path directory)
      throws Exception {
    CommandOutputs outputs = new CommandOutputs(cli, classPath, bootstrap, directory, interfaces);
    outputs.topics();
    outputs.groups();
    outputs.transactions();
    outputs.schemas();
    outputs.security();
    outputs.cluster();
    outputs.failures();
    outputs.links();
  }

  private void topics() throws Exception {
    Files.writeString(directory.resolve("records"), "key=first\nkey=second\n");
    run("topics create orders --partitions 1 --config retention.ms=3d");
    run("produce orders $D/records --key-separator = --header a=b");
    record("consume orders", execute(this::runAsProcess, "consume orders -b " + bootstrap));
    run("topics list");
    run("topics describe orders");
    run("topics alter orders --config retention.ms=4d");
    run("topics delete-records orders --before 1");
    run("perf produce bench --records 10");
    run("topics delete bench --yes");
  }

  private void groups() throws Exception {
    try (var consumer =
        new KafkaConsumer<>(
            Map.<String, Object>of(
                "bootstrap.servers", bootstrap,
                "group.id", "billing",
                "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      Await.until(() -> !consumer.poll(Duration.ofMillis(10)).isEmpty(), "a record is consumed");
      consumer.commitSync();
      run("groups list");
      run("groups describe billing");
    }
    run("groups config billing --config consumer.session.timeout.ms=50000");
    run("groups reset-offsets billing --topic orders --to earliest");
    run("groups delete-offsets billing --topic orders");
    run("groups delete billing");
  }

  private void transactions() throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap, "transactional.id", "payments"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "third")).get();
      run("transactions list");
      run("transactions describe payments");
      producer.commitTransaction();
    }
  }

  private void schemas() throws Exception {
    Files.writeString(directory.resolve("order.avsc"), "\"string\"");
    run("schemas register orders-value $D/order.avsc");
    Files.writeString(directory.resolve("incompatible.avsc"), "\"int\"");
    run("schemas register orders-value $D/incompatible.avsc");
    run("schemas list");
    run("schemas get orders-value");
    run("schemas compatibility orders-value");
    run("schemas delete orders-value");
  }

  private void security() throws Exception {
    Files.writeString(directory.resolve("password"), "correct horse battery");
    run("users create ana --password-file $D/password");
    run("users list");
    run("users whoami");
    run("users delete ana");
    run("acls add --user ana --operation Read --topic orders");
    run("acls list");
    run("acls explain --user ana --operation Read --topic orders");
    run("acls remove --user ana --operation Read --topic orders");
    run("quotas set --user ana producer_byte_rate=1000");
    run("quotas list");
    run("quotas remove --user ana producer_byte_rate");
  }

  private void cluster() throws Exception {
    run("ready");
    run("status");
    run("cluster");
    run("cluster config --config log.retention.ms=9d");
    run("cluster rebalance --dry-run");
    run("features");
    run("debug log-level");
    run("scrub --start --wait");
    run("tier --back-up");
    run("check");
  }

  private void links() throws Exception {
    try (TestNode source = TestNode.start(directory.resolve("source"))) {
      execute(cli, "topics create mirrored -b " + source.bootstrap());
      execute(
          cli,
          "link create old --topics mirrored --from %s -b %s"
              .formatted(source.bootstrap(), bootstrap));
      record(
          "link status",
          Await.await("the link is current")
              .until(
                  () -> execute(cli, "link status -b " + bootstrap),
                  status -> status.exitCode() == 0 && status.json().contains("mirroring")));
    }
  }

  private void failures() throws Exception {
    run("topics create wide --replication-factor 9");
    run("topics list --no-such-option");
    run("topics describe missing");
    record("topics list without a node", execute(cli, "topics list -b 127.0.0.1:1"));
    run("topics create orders");
  }

  private void run(String command) throws Exception {
    record(command, execute(cli, command + " --bootstrap " + bootstrap));
  }

  private record Result(int exitCode, String json) {}

  private Result execute(Cli commands, String command) throws Exception {
    String[] arguments =
        Stream.of((command + " --output=json").split(" "))
            .map(word -> word.replace("$D", directory.toString()))
            .toArray(String[]::new);
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exitCode = commands.run(out, err, arguments);
    return new Result(exitCode, exitCode == 0 ? out.toString() : out + "\n" + err);
  }

  private void record(String command, Result result) throws IOException {
    List<String> names = new ArrayList<>(List.of("exit=" + result.exitCode()));
    try (JsonParser documents = new ObjectMapper().createParser(result.json())) {
      documents.readValuesAs(JsonNode.class).forEachRemaining(each -> addFields(names, "", each));
    }
    interfaces.add("output of " + command, names);
  }

  /** Records bypass the writers of a command, so only a process can capture them. */
  private int runAsProcess(Writer out, Writer err, String[] arguments) throws Exception {
    ProcessBuilder java =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "@config/cli-jvm.options",
            "-cp",
            classPath,
            Main.class.getName());
    java.command().addAll(List.of(arguments));
    Path errors = directory.resolve("errors");
    Process process = java.redirectError(errors.toFile()).start();
    out.write(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    int exitCode = process.waitFor();
    err.write(Files.readString(errors));
    return exitCode;
  }

  private static void addFields(List<String> fields, String path, JsonNode node) {
    if (node.isArray()) {
      node.forEach(element -> addFields(fields, path + "[]", element));
    }
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      fields.add(path + "." + field.getKey());
      addFields(fields, path + "." + field.getKey(), field.getValue());
    }
  }
}
