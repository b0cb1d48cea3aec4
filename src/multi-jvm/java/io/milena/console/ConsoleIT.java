package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Verifies on a three-node cluster that every console page updates automatically and that its
 * actions work.
 */
@Timeout(240)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
@Isolated
class ConsoleIT {

  private static final int LATE = Order.DEFAULT + 1;

  @TempDir static Path directory;
  private static final List<TestNode> nodes = new ArrayList<>();
  private static Admin admin;
  private static KafkaProducer<String, String> producer;
  private static Visitor visitor;
  private static ScheduledExecutorService traffic;

  @BeforeAll
  static void start() throws Exception {
    nodes.clear();
    nodes.add(node("1", "milena.http", "127.0.0.1:0"));
    admin = nodes.getFirst().admin();
    producer = nodes.getFirst().producer(Map.of("client.id", "checkout"));
    visitor = new Visitor(directory, nodes.getFirst().http());
    for (String other : List.of("2", "3")) {
      nodes.add(node(other, "milena.cluster.join", nodes.getFirst().bootstrap()));
    }
    Await.until(
        () -> admin.describeCluster().nodes().get().size() == 3, "three nodes are registered");
    create("clicks");
    traffic = Executors.newSingleThreadScheduledExecutor();
    var _ =
        traffic.scheduleAtFixedRate(() -> orders("clicks", 0, 600), 0, 500, TimeUnit.MILLISECONDS);
  }

  /** Starts a node that is not fenced if the browser briefly uses all cores. */
  private static TestNode node(String name, String setting, String value) {
    return TestNode.start(
        directory.resolve(name), Map.of(setting, value, "milena.cluster.session.timeout", "5s"));
  }

  @AfterAll
  static void stop() {
    Stream.of(traffic, visitor, producer, admin)
        .forEach(each -> Utils.closeQuietly(each, "a client"));
    TestNode.closeAll(nodes);
  }

  @AfterEach
  void nothingWasLogged() {
    assertThat(visitor.takeErrors()).isEmpty();
  }

  /** Creates a topic with three partitions, each led by a different node. */
  private static void create(String topic) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(
                    topic, Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2)))))
        .all()
        .get();
    Await.until(() -> nodes.stream().allMatch(each -> each.knows(topic)), "all know " + topic);
  }

  private static void orders(String topic, int from, int to) {
    for (int id = from; id < to; id++) {
      String order =
          "{\"id\":%d,\"customer\":{\"id\":%d,\"city\":\"%s\"},\"amount\":%d.50}"
              .formatted(
                  id,
                  id % 40,
                  List.of("Praha", "Łódź", "São Paulo", "Malmö").get(id % 4),
                  id * 37 % 400);
      producer.send(new ProducerRecord<>(topic, id % 3, "order-" + id, order));
    }
    producer.flush();
  }

  private static ConsumerRecord<String, String> read(String topic, int partition, long offset) {
    try (KafkaConsumer<String, String> consumer =
        nodes.getFirst().consumer(Map.of("fetch.max.wait.ms", "10"))) {
      consumer.assign(List.of(new TopicPartition(topic, partition)));
      consumer.seek(new TopicPartition(topic, partition), offset);
      return consumer.poll(Duration.ofMinutes(1)).iterator().next();
    }
  }

  private static String setting(ConfigResource.Type type, String of, String name) throws Exception {
    ConfigResource resource = new ConfigResource(type, of);
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(name).value();
  }

  @Test
  @Order(1)
  void theFirstPageIsSmall() throws Exception {
    visitor.open("/", "3 nodes", "Node 3 live");
    int sizeBytes =
        visitor
            .evaluate(
                "performance.getEntries().filter(each => each.encodedBodySize &&"
                    + " !/uPlot/.test(each.name)).reduce((sum, each) => sum + each.encodedBodySize,"
                    + " 0)")
            .asInt();
    assertThat(sizeBytes).isBetween(10_000, 40_000);
  }

  @Test
  void createsWatchesConfiguresAndDeletesTopic() throws Exception {
    visitor.open("/topics");
    visitor.press("New topic");
    visitor.type("Name", "returns");
    visitor.type("Partitions", "3");
    visitor.enter();
    visitor.sees("Offsets 0 in 3 partitions");
    orders("returns", 0, 7);
    visitor.sees("Offsets 7 in 3 partitions", "checkout writes 127.0.0.1");
    visitor.inspect("topic");

    visitor.press("Settings");
    visitor.type("Filter settings", "retention.");
    visitor.sees("604800000 7 days", "the maximum time we will retain a log");
    visitor.seesNo("compression.type");
    visitor.press("Change retention.ms");
    visitor.type("New value", "soon");
    visitor.enter();
    visitor.sees("Invalid value soon");
    assertThat(visitor.takeErrors()).singleElement().asString().contains("400");
    visitor.type("New value", "7");
    visitor.enter();
    visitor.sees("Add a unit, as in 7d");
    visitor.type("New value", "2h");
    visitor.enter();
    visitor.sees("retention.ms set for this topic", "7200000 2 h");
    Await.until(
        () -> setting(ConfigResource.Type.TOPIC, "returns", "retention.ms").equals("7200000"),
        "it is set");
    visitor.inspect("settings");

    visitor.open("/topics", "returns 3 1 7 ");
    visitor.whileAway(() -> producer.send(new ProducerRecord<>("returns", "one more")).get());
    visitor.sees("returns 3 1 8 ", "Cleanup Retention", " 2 h ");
    visitor.inspect("topics");

    visitor.press("returns");
    visitor.sees("8 records shown");
    visitor.press("Partitions and clients");
    visitor.press("Delete");
    visitor.type("Type its name to confirm", "return");
    visitor.enter();
    visitor.sees("nothing was deleted");
    visitor.type("Type its name to confirm", "returns");
    visitor.enter();
    visitor.sees("Deleted topic returns", "Internal topics");
    Await.until(
        () -> !admin.listTopics().names().get().contains("returns"), "the topic is deleted");
  }

  @Test
  void recordsAppearLiveAndCanBeBrowsedSearchedAndSaved() throws Exception {
    create("orders");
    orders("orders", 0, 80);
    visitor.open("/topics/orders/records", "50 records shown, searched 50 of 80");
    orders("orders", 80, 81);
    visitor.sees("order-80", "51 records shown, searched 51 of 81");
    visitor.press("Pause");
    orders("orders", 81, 82);
    visitor.press("Older records");
    visitor.sees("81 records shown, searched all 81", "order-0 ");
    assertThat(visitor.text()).doesNotContain("order-81");
    visitor.press("Resume");
    visitor.sees("order-81", "searched all 82");

    visitor.open(
        "/topics/orders/records?partition=1&from=26", "oldest first 1 record shown", "order-79");
    visitor.open("/topics/orders/records?text=praha", "21 records shown, searched all 82");
    visitor.type("JSON field", "customer.id=0");
    visitor.enter();
    visitor.sees("3 records shown, searched all 82");
    visitor.press("Download CSV");
    assertThat(visitor.downloaded("orders.csv"))
        .hasSize(4)
        .first()
        .asString()
        .startsWith("\ufefftopic,");
    visitor.press("Download table");
    assertThat(visitor.downloaded("orders-table.csv"))
        .hasSize(4)
        .first()
        .asString()
        .contains("customer,", ",_key,");
    visitor.press("Download JSON");
    assertThat(visitor.downloaded("orders.ndjson"))
        .hasSize(3)
        .allMatch(line -> line.matches(".*\"order-[48]?0\".*"));
    visitor.press("order-40");
    visitor.sees("\"amount\": 280.50");
    visitor.inspect("records");
  }

  @Test
  void aSearchCanBeRepeatedAndCountsAllItsMatches() throws Exception {
    create("repeated");
    visitor.open("/topics/repeated/records?from=-15m", "No records here yet");
    orders("repeated", 0, 560);
    visitor.press("Search");
    visitor.sees("50 records shown");
    for (int shown = 100; shown <= 500; shown += 50) {
      visitor.press("Newer records");
      visitor.sees(shown + " records shown");
    }
    visitor.press("Newer records");
    visitor.sees("550 records found, the last 500 shown");
    visitor.press("First page");
    visitor.sees("50 records shown", "of 560 offsets");
    visitor.open("/topics/repeated/records?until=-15m", "No record matches");
  }

  @Test
  void aRecordIsWrittenAndShownAsItIs() throws Exception {
    String value = "{\"n\":9223372036854775807,\"s\":\"<img src=x>a\u202eb\"}";
    create("customers");
    visitor.open("/topics/customers/records", "No records here yet");
    visitor.openDialog("Produce");
    visitor.type("Key", "zoë");
    visitor.type("Value", value);
    visitor.type("Partition", "2");
    visitor.type("Headers", "trace: abc");
    visitor.press("Produce");
    visitor.sees("as name=value");
    visitor.type("Headers", "trace=a=b");
    visitor.inspect("produce");
    visitor.press("Produce");
    visitor.press("zoë");
    visitor.sees("\"n\": 9223372036854775807", "<img src=x>aU+202Eb", "trace a=b");
    visitor.press("Produce again");
    visitor.press("Produce again");
    visitor.sees("Written to partition 2 at offset 1");
    assertThat(read("customers", 2, 1).value()).isEqualTo(value);
    visitor.press("Tombstone");
    visitor.press("Write tombstone");
    assertThat(read("customers", 2, 2))
        .extracting(ConsumerRecord::key, ConsumerRecord::value)
        .containsExactly("zoë", null);
  }

  @Test
  void aCopyKeepsWhatWasNotEditedAndNoRecordOutlivesItsTopic() throws Exception {
    create("notes");
    producer.send(new ProducerRecord<>("notes", 0, "two\nlines", "dear\r\nall")).get();
    visitor.open("/topics/notes/records");
    visitor.press("dear");
    visitor.press("Edit a copy");
    visitor.type("Partition", "1");
    visitor.enter();
    assertThat(read("notes", 1, 0))
        .extracting(ConsumerRecord::key, ConsumerRecord::value)
        .containsExactly("two\nlines", "dear\r\nall");
    visitor.press("Edit a copy");
    visitor.type("Key", "\"three\\nlines\"");
    visitor.type("Value", "hello\nall");
    visitor.type("Partition", "2");
    visitor.enter();
    assertThat(read("notes", 2, 0))
        .extracting(ConsumerRecord::key, ConsumerRecord::value)
        .containsExactly("three\nlines", "hello\r\nall");

    visitor.whileAway(() -> {
      admin.deleteTopics(List.of("notes")).all().get();
      create("notes");
      return null;
    });
    visitor.sees("No records here yet");
    // The page may have been updated between the topic's deletion and its recreation.
    assertThat(visitor.takeErrors()).allMatch(error -> error.contains("404"));
  }

  @Test
  void anOpenDialogKeepsItsActionWhenItsButtonChanges() throws Exception {
    visitor.open("/groups");
    visitor.evaluate(
        """
        (async () => {
          const { html, render } = await import('./lib/html.js');
          const { Action } = await import('./components/form.js');
          const parent = document.body.appendChild(document.createElement('div'));
          window.show = label =>
            render(label && html`<${Action} label=${label} onSubmit=${() => `Did ${label}`} />`, parent);
          show('Pause');
        })()\
        """);
    visitor.openDialog("Pause");
    visitor.evaluate("show('Resume')");
    visitor.press("Pause");
    visitor.sees("Did Pause", "Resume");
    visitor.evaluate("show(null)");
  }

  @Test
  void deadLettersGoBackAfterAPreview() throws Exception {
    create("mails");
    create("mails-errors");
    ProducerRecord<String, String> letter = new ProducerRecord<>("mails-errors", "dear all");
    Map.of("topic", "mails", "partition", "1", "offset", "0", "exception.message", "no such street")
        .forEach(
            (name, value) -> letter.headers().add("__connect.errors." + name, Utils.utf8(value)));
    producer.send(new ProducerRecord<>("mails", 1, null, "dear all")).get();
    producer.send(letter).get();
    visitor.open("/topics/mails-errors/records");
    visitor.press("Send 1 back");
    visitor.press("Preview");
    visitor.sees("mails-1 no such street");
    producer.send(new ProducerRecord<>("mails", 1, null, "before it")).get();
    visitor.press("Send back");
    assertThat(read("mails", 1, 2).value()).isEqualTo("dear all");
  }

  @Test
  void aGroupsLagMovesAndIsResetAfterAPreview() throws Exception {
    create("invoices");
    orders("invoices", 0, 30);
    try (KafkaConsumer<String, String> consumer =
        nodes.getFirst().consumer(Map.of("group.id", "billing/eu", "client.id", "billing-1"))) {
      consumer.subscribe(List.of("invoices"));
      for (int count = 0; count < 30; ) {
        count += consumer.poll(Duration.ofMillis(100)).count();
      }
      consumer.commitSync();
      visitor.open("/groups", "billing/eu classic Stable 1 0 0 s invoices");
      producer
          .send(
              new ProducerRecord<>(
                  "invoices",
                  2,
                  System.currentTimeMillis() - Duration.ofHours(30).toMillis(),
                  null,
                  "old"))
          .get();
      visitor.sees("1 1 30 h invoices");
      visitor.inspect("groups");
      visitor.press("billing/eu");
      visitor.sees("billing-1 127.0.0.1 invoices 0-2", "billing-1 at 127.0.0.1 joined");
      orders("invoices", 30, 41);
      visitor.sees("Lag 12 records");
    }
    visitor.sees("has no members", "billing-1 at 127.0.0.1 left (the consumer is being closed)");
    visitor.inspect("group");
    visitor.press("Reset offsets");
    visitor.press("Preview");
    visitor.sees("invoices-0 10 0 reads 10 again");
    assertThat(
            admin
                .listConsumerGroupOffsets("billing/eu")
                .partitionsToOffsetAndMetadata()
                .get()
                .values())
        .allMatch(each -> each.offset() == 10);
    visitor.press("Reset offsets");
    visitor.sees("Lag 42 records");
  }

  @Test
  void aConsumerGroupShowsEpochsAndTheMemberThatMustRevoke() throws Exception {
    create("pallets");
    Map<String, String> settings =
        Map.of("group.id", "packing", "group.protocol", "consumer", "client.id", "packer");
    try (KafkaConsumer<String, String> slow = nodes.getFirst().consumer(settings);
        KafkaConsumer<String, String> joining = nodes.getFirst().consumer(settings)) {
      slow.subscribe(List.of("pallets"));
      Await.until(
          () -> slow.poll(Duration.ofMillis(100)).isEmpty() && slow.assignment().size() == 3,
          "the assignment");
      visitor.open("/groups", "packing consumer Stable 1", "pallets");
      visitor.press("packing");
      visitor.sees("consumer group, epoch", "pallets 0-2");
      joining.subscribe(List.of("pallets"));
      Await.until(
          () ->
              joining.poll(Duration.ofMillis(100)).isEmpty()
                  && visitor.text().contains("revoking 1 partition"),
          "the pending revocation");
      visitor.sees("pallets 0 packer", "pallets 1 packer", "pallets 2 packer");
      assertThat(
              Commands.run(0, "groups", "describe", "packing", "-b", nodes.getFirst().bootstrap()))
          .contains("consumer group, epoch", "packer at 127.0.0.1 joined")
          .containsPattern("pallets:\\S+ +pallets:\\d");
      visitor.inspect("consumer-group");
    }
  }

  @Test
  void aQueueShowsItsJobsAndSendsADeadLetterBack() throws Exception {
    create("newsletters");
    Commands.run(
        0,
        "groups",
        "config",
        "mailer",
        "-b",
        nodes.getFirst().bootstrap(),
        "--config=share.order=key");
    orders("newsletters", 0, 1);
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            nodes.getFirst().bootstrap(),
            "group.id",
            "mailer",
            "client.id",
            "mailer-1",
            "share.acknowledgement.mode",
            "explicit");
    try (var worker =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      worker.subscribe(List.of("newsletters"));
      worker.acknowledge(
          worker.poll(Duration.ofMinutes(1)).iterator().next(), AcknowledgeType.REJECT);
      worker.commitSync();
      visitor.open("/groups", "mailer");
      visitor.open(
          "/groups/mailer",
          "share group, epoch",
          "Dead-lettered 1",
          "mailer-1 127.0.0.1",
          "newsletters 0-2");
    }
    orders("newsletters", 1, 31);
    orders("newsletters", 1, 5);
    visitor.sees("has no members", "Lag 34 records", "Ready 30", "Blocked 4");
    visitor.inspect("queue");
    visitor.press("Dead letters");
    visitor.sees("newsletters-0 · 0 rejected: The record was rejected. 1 order-0");
    visitor.inspect("dead-letters");
    visitor.openDialog("Send 1 back");
    visitor.press("Preview");
    visitor.sees("newsletters-0 for mailer");
    visitor.press("Send back");
    visitor.sees("Sent 1 record back", "Sent back");
    visitor.press("Settings");
    visitor.press("Change share.order");
    visitor.type("New value", "none");
    visitor.enter();
    visitor.sees("Changed share.order");
    visitor.inspect("group-settings");
    visitor.open("/groups", "mailer share Empty 0 35", "newsletters");
    visitor.press("mailer");
    visitor.openDialog("Reset offsets");
    visitor.type("To", "latest");
    visitor.press("Preview");
    visitor.sees("newsletters-1 0 12 skips 12");
    visitor.press("Reset offsets");
    visitor.sees("Lag 0 records", "Dead-lettered 0");
  }

  @Test
  void aSchemaIsRegisteredAndRecordsAreWrittenAndReadByIt() throws Exception {
    String schema =
        "{\"type\":\"record\",\"name\":\"Payment\",\"fields\":[{\"name\":\"cents\",\"type\":\"long\"}]}";
    create("payments");
    visitor.open("/schemas", "No schemas yet");
    visitor.press("New schema");
    visitor.type("Subject", "payments-value");
    visitor.type("Schema", schema);
    visitor.press("Register");
    visitor.sees("Version 1", "\"name\": \"cents\"", "Compatibility Backward");
    visitor.press("New version");
    visitor.press("Register");
    visitor.sees("Nothing was added");
    visitor.press("Compatibility");
    visitor.choose("Required compatibility of a new version", 'n');
    visitor.press("Save");
    visitor.sees("Compatibility None");
    visitor.inspect("schema");
    visitor.open("/schemas", "payments-value Avro 1 1");
    visitor.inspect("schemas");

    visitor.open("/topics/payments/records");
    producer.send(new ProducerRecord<>("payments", "\0\0\0\0\1\2")).get();
    visitor.sees("{\"cents\":1}");
    visitor.openDialog("Produce");
    assertThat(visitor.evaluate("document.querySelector('[name=value]').value").asText())
        .isEqualToIgnoringWhitespace("{\"cents\":0}");
    visitor.inspect("produce-template");
    visitor.type("Value", "{\"cents\": 9007199254740993}");
    visitor.press("Produce");
    visitor.sees("{\"cents\":9007199254740993}");
  }

  @Test
  @Order(LATE)
  void decimalsAreWrittenAndSearchedAsNumbersAndSchemaVersionsAreCompared() throws Exception {
    String schema =
        """
        {"type":"record","name":"Sale","fields":[
          {"name":"total","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}}%s]}\
        """;
    create("sales");
    visitor.open("/schemas");
    visitor.press("New schema");
    visitor.type("Subject", "sales-value");
    visitor.type("Schema", schema.formatted(""));
    visitor.press("Register");
    visitor.press("New version");
    visitor.type(
        "Schema",
        schema.formatted(
            ",{\"name\":\"day\",\"type\":[\"null\",{\"type\":\"int\",\"logicalType\":\"date\"}],\"default\":null}"));
    visitor.press("Register");
    visitor.sees("Version 2");
    visitor.choose("Compare with", 'v');
    visitor.sees("Changes from version 1 to version 2", "+ \"name\": \"day\"", "0 lines removed");
    visitor.inspect("schema-diff");

    visitor.open("/topics/sales/records");
    visitor.openDialog("Produce");
    visitor.type("Key", "42");
    visitor.type("Value", "{\"total\": 498.5, \"day\": \"2026-01-31\"}");
    visitor.choose("Format of the key", 'l');
    visitor.press("Produce");
    visitor.sees("42 long {\"total\":498.50,\"day\":\"2026-01-31\"}");
    visitor.openDialog("Produce");
    visitor.choose("Format of the value", 't');
    visitor.sees("The values of this topic have a schema");
    visitor.inspect("produce-warning");
    visitor.press("Cancel");

    visitor.type("JSON field", "total => 498");
    visitor.enter();
    visitor.sees("'=>' is not an operator");
    assertThat(visitor.takeErrors()).isNotEmpty().allMatch(error -> error.contains("400"));
    visitor.type("JSON field", "$.total > 498");
    visitor.enter();
    visitor.sees("1 record shown");
    visitor.choose("Key deserializer", 'h');
    visitor.press("000000000000002a");
    visitor.sees("\"total\": 498.50");
    visitor.inspect("records-typed");
  }

  @Test
  void timesAreTypedInTheZoneInWhichTheyAreShown() throws Exception {
    create("events");
    long noonMs = Instant.parse("2026-07-01T12:00:00Z").toEpochMilli();
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, "events"),
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("retention.ms", "-1"), AlterConfigOp.OpType.SET))))
        .all()
        .get();
    producer.send(new ProducerRecord<>("events", 0, noonMs - 1, null, "early")).get();
    producer.send(new ProducerRecord<>("events", 0, noonMs, null, "noon")).get();
    visitor.open("/topics/events/records", "Europe/Berlin", "2026-07-01 14:00:00.000 +02:00");
    visitor.type("From offset or time", "2026-07-02 9:30");
    visitor.enter();
    visitor.sees("No record");
    for (String typed : List.of("2026-07-01 14:00:00.000 +02:00", "2026-07-01 14:00")) {
      visitor.open("/topics/events/records", "2 records shown");
      visitor.type("From offset or time", typed);
      visitor.enter();
      visitor.sees("1 record shown", "noon");
    }

    admin
        .alterConsumerGroupOffsets(
            "replay",
            Map.of(new TopicPartition("events", 0), new OffsetAndMetadata(Long.MAX_VALUE - 1)))
        .all()
        .get();
    // The views share a snapshot that may be older than the group.
    visitor.open("/groups", "replay");
    visitor.open("/groups/replay", "9,223,372,036,854,775,806");
    visitor.press("Reset offsets");
    visitor.type("To", "2026-07-01 14:00");
    visitor.press("Preview");
    visitor.sees("806 1 reads 9,223,372,036,854,775,805 again");
    visitor.press("Cancel");
  }

  @Test
  void aLargeRecordIsRenderedOnDemandAndAnAbortedOneIsMarked() throws Exception {
    create("catalogs");
    String large = "[" + "{\"a\":[1,2],\"b\":\"x\"},".repeat(45_000) + "\"the end\"]";
    try (var transactional = nodes.getFirst().producer(Map.of("transactional.id", "catalogs"))) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("catalogs", "large", large)).get();
      visitor.open("/topics/catalogs/records?uncommitted=true", "large pending");
      transactional.abortTransaction();
    }
    visitor.sees("large aborted");
    visitor.press("large");
    visitor.sees("Its transaction was aborted", "more characters");
    String shown = "document.querySelectorAll('.record-details pre')[1].textContent";
    assertThat(visitor.evaluate(shown + ".length").asInt()).isLessThanOrEqualTo(20_000);
    visitor.inspect("record-large");
    visitor.press("Show the rest");
    visitor.seesNo("more characters");
    assertThat(visitor.evaluate(shown + ".replace(/\\s/g, '')").asText())
        .isEqualTo(large.replace(" ", ""));
  }

  @Test
  void lagWithoutACommitIsShownAsUnknown() throws Exception {
    create("refunds");
    orders("refunds", 0, 30);
    try (KafkaConsumer<String, String> consumer =
        nodes.getFirst().consumer(Map.of("group.id", "refunding", "enable.auto.commit", "false"))) {
      consumer.subscribe(List.of("refunds"));
      while (consumer.assignment().isEmpty()) {
        consumer.poll(Duration.ofMillis(100));
      }
      consumer.commitSync(Map.of(new TopicPartition("refunds", 0), new OffsetAndMetadata(10)));
      visitor.open("/groups", "refunding classic Stable 1 unknown – refunds");
      visitor.press("refunding");
      visitor.sees("Lag unknown 2 partitions", "has no committed offset in refunds-1 and 1 more");
      visitor.inspect("group-unknown");
    }
  }

  @Test
  void movesLeadersAndReplicasAndConfiguresNodes() throws Exception {
    create("shipments");
    visitor.open("/topics/shipments", "0 Node 1 1 2 3 ");
    visitor.press("Move");
    visitor.type("Replica nodes, leader first", "2, 1");
    visitor.enter();
    visitor.sees("0 Node 2 2 1 0 ");
    visitor.open("/copies", "has no backup", "No topic is linked");
    visitor.inspect("copies");
    visitor.open("/cluster", "voter", "Version");
    visitor.inspect("cluster");
    visitor.press("Elect preferred leaders");
    visitor.press("Elect");
    visitor.sees("Moved ", "Planned replicas");
    visitor.openDialog("Rebalance");
    visitor.press("Preview");
    visitor.sees("Cancel Rebalance");
    visitor.press("Cancel");
    visitor.open("/cluster/2?filter=log.retention.");
    visitor.press("Change log.retention.bytes");
    visitor.type("New value", "5000000000");
    visitor.enter();
    visitor.sees("set for this node", "5 GB");
    assertThat(setting(ConfigResource.Type.BROKER, "2", "log.retention.bytes"))
        .isEqualTo("5000000000");
    visitor.inspect("node");
  }

  @Test
  @Order(LATE + 1)
  void overviewUpdatesAndExplainsImpactOfLostNode() throws Exception {
    // Test nodes default to one replica, so these letters of an earlier case could be on node 3.
    if (nodes.getFirst().image().topic("__dlq.newsletters") != null) {
      admin.deleteTopics(List.of("__dlq.newsletters")).all().get();
    }
    admin.createTopics(List.of(new NewTopic("audit", Map.of(0, List.of(3))))).all().get();

    visitor.open("/", "Node 3 live");
    visitor.seesNo("Measuring");
    String stored = visitor.text().replaceAll(".*(Stored \\S+ \\S+).*", "$1");
    visitor.seesNo(stored);
    visitor.seesNo("Records in 0/s");
    visitor.inspect("overview");
    traffic.close();
    visitor.press("Diagnostics");
    nodes.removeLast().close();
    visitor.sees(
        "Node 3 is unavailable",
        "Partition 0 of audit: no leader",
        "the only replica is on node 3",
        "a replica is missing");
    visitor.inspect("diagnostics");
    visitor.open("/cluster", "Planned replicas", "Node 3 fenced");
    visitor.seesNo("Node 3 active");
    visitor.inspect("cluster-fenced");
    visitor.open("/topics/audit", "Offsets – in 1 partition");
    visitor.open(
        "/topics/audit/records",
        "because there is no leader: 1 partition (0)",
        "Nothing found so far");
  }

  /** A browser opens at most six connections to a host. */
  @Test
  void pagesThatWereLeftKeepNoConnection() throws Exception {
    for (int i = 0; i < 8; i++) {
      visitor.leave();
      visitor.open("/topics", "Partitions");
    }
  }
}
