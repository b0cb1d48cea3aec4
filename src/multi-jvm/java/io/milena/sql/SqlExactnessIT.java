package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests on default settings that a value arrives exactly, or its record is rejected visibly. */
@Tag("sql")
@Timeout(300)
@ExtendWith(ServerLogCheck.class)
class SqlExactnessIT {
  private static final Schema KEY =
      SchemaBuilder.struct().name("db.public.t.Key").field("id", Schema.INT32_SCHEMA).build();
  private static final Schema NUMERIC =
      SchemaBuilder.struct()
          .name("io.debezium.data.VariableScaleDecimal")
          .optional()
          .field("scale", Schema.INT32_SCHEMA)
          .field("value", Schema.BYTES_SCHEMA)
          .build();
  private static final Schema ROW =
      SchemaBuilder.struct()
          .name("db.public.t.Value")
          .optional()
          .field("id", Schema.INT32_SCHEMA)
          .field(
              "amount",
              Decimal.builder(2).parameter("connect.decimal.precision", "12").optional().build())
          .field("fx", NUMERIC)
          .field(
              "at",
              SchemaBuilder.int64().name("io.debezium.time.MicroTimestamp").optional().build())
          .field(
              "paid",
              SchemaBuilder.string().name("io.debezium.time.ZonedTimestamp").optional().build())
          .build();

  private static final String OUTGROWN = "no longer fits the query's columns";

  private final String n = "X" + System.nanoTime();
  private SqlServerProcess server;
  private SqlClient client;
  private KafkaProducer<String, String> producer;

  @BeforeEach
  void connect() throws Exception {
    server = SqlServerProcess.shared();
    client = server.client();
    client.variables().put("n", n);
    producer = server.producer();
    try (Admin admin = server.admin()) {
      admin.createTopics(List.of(new NewTopic(n, 1, (short) 1))).all().get();
    }
  }

  @AfterEach
  void terminateQueries() throws IOException {
    producer.close();
    for (String id : client.execute("SHOW QUERIES").findValuesAsText("id")) {
      if (id.contains(n)) {
        client.execute("TERMINATE " + id);
      }
    }
  }

  private void produce(String... values) {
    produce(Stream.of(values));
  }

  private void produce(Stream<String> values) {
    values.forEach(value -> producer.send(new ProducerRecord<>(n, value.replace('\'', '"'))));
    producer.flush();
  }

  private void declare(String kind, String columns) throws IOException {
    client.execute(
        "CREATE %s ${n}_D (%s) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON')"
            .formatted(kind, columns));
  }

  /**
   * Writes a change as a Debezium pipeline with the JsonConverter does. A null amount deletes the
   * row.
   */
  private void capture(int id, String amount, String fx) throws Exception {
    capture(ROW, id, amount, fx);
  }

  private void capture(Schema schema, int id, String amount, String fx) throws Exception {
    BigDecimal rate = new BigDecimal(fx);
    Struct row =
        amount == null
            ? null
            : new Struct(schema)
                .put("id", id)
                .put("amount", new BigDecimal(amount))
                .put("at", 1_769_853_600_123_456L)
                .put("paid", "2026-01-31T1%d:00:00.000001+01:00".formatted(id))
                .put(
                    "fx",
                    new Struct(NUMERIC)
                        .put("scale", rate.scale())
                        .put("value", rate.unscaledValue().toByteArray()));
    send(KEY, new Struct(KEY).put("id", id), schema, row);
  }

  private void send(Schema keySchema, Struct key, Schema schema, Struct row) throws Exception {
    try (JsonConverter converter = new JsonConverter()) {
      converter.configure(Map.of(), false);
      ProducerRecord<String, String> record =
          new ProducerRecord<>(
              n,
              new String(converter.fromConnectData(n, keySchema, key), UTF_8),
              new String(converter.fromConnectData(n, schema, row), UTF_8));
      record.headers().add("__debezium.context.connectorName", "postgresql".getBytes(UTF_8));
      producer.send(record).get();
    }
  }

  private void captureChanges() throws Exception {
    capture(1, "10.00", "1");
    capture(2, "20.00", "1");
    capture(3, "30.00", "0.000740740740740741");
    capture(1, "11.00", "0.33333333333333333333");
    capture(2, null, "0");
  }

  private void awaitRows(String query, String... expected) {
    Await.await(query)
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(() -> assertThat(rows(client, query)).containsExactlyInAnyOrder(expected));
  }

  private void awaitCounter(String sink, String name, int expected) {
    Await.await(name)
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(
            () -> assertThat(server.query(n + sink).path(name).asInt()).isEqualTo(expected));
  }

  private void assertFails(String query, String reason) {
    assertThatThrownBy(() -> rows(client, query)).hasMessageContaining(reason);
  }

  @Test
  void aCapturedTableHasItsCurrentRows() throws Exception {
    captureChanges();

    assertThat(rows(client, "SELECT COUNT(*), SUM(amount), SUM(fx), MIN(fx), MAX(at) FROM ${n}"))
        .containsExactly(
            "[2,41.00,0.33407407407407407433,0.000740740740740741,\"2026-01-31T10:00:00.123456\"]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          k STRING PRIMARY KEY, id INT     | VALUE_FORMAT
          id BIGINT PRIMARY KEY            | VALUE_FORMAT
          id INT PRIMARY KEY               | FORMAT
          k STRUCT<id BIGINT> PRIMARY KEY, id INT | FORMAT
          """)
  void aDeclaredTableReadsThePayloadOfCapturedRows(String key, String property) throws Exception {
    captureChanges();
    client.execute(
        "CREATE TABLE ${n}_D (%s, amount DECIMAL(12, 2)) WITH (KAFKA_TOPIC = '${n}', %s = 'JSON')"
            .formatted(key, property));

    assertThat(rows(client, "SELECT id, amount FROM ${n}_D"))
        .containsExactly("[1,11.00]", "[3,30.00]");
  }

  @Test
  void anInvalidColumnAffectsOnlyTheQueriesThatUseIt() throws Exception {
    capture(1, "27.21", "1");
    declare("TABLE", "id INT PRIMARY KEY, amount DECIMAL(12, 2), fx DECIMAL(38, 10)");
    client.execute(
        "CREATE TABLE ${n}_AMOUNT AS SELECT id, amount FROM (SELECT * FROM ${n}_D) t; CREATE TABLE"
            + " ${n}_BOTH AS SELECT * FROM ${n}_D");
    awaitRows("SELECT amount FROM ${n}_BOTH", "[27.21]");

    capture(1, "1027.21", "0.33333333333333333333");

    awaitRows("SELECT amount FROM ${n}_AMOUNT", "[1027.21]");
    awaitRows("SELECT amount FROM ${n}_BOTH");
    awaitCounter("_BOTH", "skippedRecords", 1);
    awaitCounter("_AMOUNT", "skippedRecords", 0);
    assertThat(rows(client, "SELECT SUM(amount) FROM ${n}_D")).containsExactly("[1027.21]");
    assertFails("SELECT SUM(fx) FROM ${n}_D", "is not a value of type DECIMAL(38, 10)");
    assertFails("SELECT * FROM ${n}_D WHERE id = 1", "would be incomplete");

    capture(1, "5.00", "2");

    assertThat(rows(client, "SELECT amount FROM ${n}_D WHERE fx = 2")).containsExactly("[5.00]");
  }

  @Test
  void aWidenedColumnStopsTheQueryInsteadOfDeletingRows() throws Exception {
    capture(1, "11.00", "1");
    client.execute("CREATE TABLE ${n}_OLD AS SELECT id, amount FROM ${n}");
    awaitRows("SELECT amount FROM ${n}_OLD", "[11.00]");
    SchemaBuilder wider = SchemaBuilder.struct().name(ROW.name()).optional();
    Schema amount = Decimal.builder(4).parameter("connect.decimal.precision", "14").build();
    ROW.fields()
        .forEach(each ->
            wider.field(each.name(), each.name().equals("amount") ? amount : each.schema()));

    capture(wider.build(), 1, "3.6667", "1");

    server.awaitFailure(n + "_OLD", OUTGROWN);
    client.execute("CREATE TABLE ${n}_NEW AS SELECT id, amount FROM ${n}");
    awaitRows("SELECT amount FROM ${n}_NEW", "[3.6667]");
    client.properties().put("errors.tolerance", "all");
    assertThat(rows(client, "SELECT amount FROM ${n}_OLD"))
        .satisfiesExactly(
            row -> assertThat(row).isEqualTo("[11.00]"),
            warning -> assertThat(warning).contains("had not caught up"));
  }

  @Test
  void theResultOfACapturedTableHasSchemasForItsKeyAndValue() throws Exception {
    captureChanges();
    client.execute("CREATE TABLE ${n}_R AS SELECT id, amount * fx AS converted, at FROM ${n}");

    assertThat(rows(client, "SELECT id, converted FROM ${n}_R"))
        .containsExactly("[1,3.66666666666666666663]", "[3,0.02222222222222223]");
    assertThat(client.execute("DESCRIBE ${n}_R").toString())
        .contains("\"keyFormat\":\"AVRO\",\"valueFormat\":\"AVRO\"");
    assertThat(rows(client, "PRINT ${n}_R FROM BEGINNING LIMIT 1").getFirst().replace("\\\"", ""))
        .contains("{id:1}", "10:00:00.123456");
  }

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON_SR"})
  void aTimestampWithATimeZoneKeepsItsType(String format) throws Exception {
    captureChanges();
    client.execute(
        """
        CREATE TABLE ${n}_R WITH (VALUE_FORMAT = '%s') AS
        SELECT paid, MAX(TIMESTAMPADD(HOURS, 1, paid)) AS due, MAX(at) AS at, MIN(COALESCE(paid, at)) AS either
        FROM ${n} WHERE paid < at AND UNIX_TIMESTAMP(paid) > 0 AND paid > '2026-01-31T09:00' GROUP BY paid\
        """
            .formatted(format));

    assertThat(rows(client, "SELECT paid, due FROM ${n}_R"))
        .containsExactly("[\"2026-01-31T10:00:00.000001\",\"2026-01-31T11:00:00.000001\"]");
    assertThat(client.execute("DESCRIBE ${n}_R").findValuesAsText("sqlType"))
        .containsExactly("TIMESTAMPTZ", "TIMESTAMPTZ", "TIMESTAMP", "TIMESTAMPTZ");
    for (String part : List.of("key", "value")) {
      URI schema =
          URI.create("%s/subjects/%s_R-%s/versions/latest".formatted(server.nodeUrl(), n, part));
      assertThat(schema.toURL().openStream())
          .asString(UTF_8)
          .contains("io.debezium.time.ZonedTimestamp");
    }
  }

  @Test
  void aFractionInAnIntegerColumnFailsAQueryUnlessItsUserSkipsIt() throws Exception {
    produce("{'v':1.9}", "{'v':2.9}", "{'v':4}");
    declare("STREAM", "v INT");

    assertFails("SELECT SUM(v) FROM ${n}_D", "'1.9' is not a value of type INTEGER");
    assertThat(rows(client, "SELECT COUNT(*) FROM ${n}_D")).containsExactly("[3]");
    client.properties().put("errors.tolerance", "all");
    assertThat(rows(client, "SELECT SUM(v) FROM ${n}_D"))
        .satisfiesExactly(
            row -> assertThat(row).isEqualTo("[4]"),
            warning -> assertThat(warning).startsWith("Skipped 2 invalid records"));
  }

  @Test
  void aggregatesAreNeitherCappedNorOverflowed() throws Exception {
    produce(IntStream.range(0, 1500).mapToObj("{'s':'%d','v':2000000000}"::formatted));
    declare("STREAM", "s STRING, v INT");

    assertThat(
            rows(
                client,
                "SELECT ARRAY_LENGTH(COLLECT_LIST(s)), ARRAY_LENGTH(COLLECT_SET(s)),"
                    + " ARRAY_LENGTH(MAP_KEYS(HISTOGRAM(s))), SUM(v) FROM ${n}_D"))
        .containsExactly("[1500,1500,1500,3000000000000]");
  }

  @Test
  void inferredColumnsHoldEveryRecord() throws Exception {
    produce(
        IntStream.rangeClosed(1, 200)
            .mapToObj(i -> i == 100 ? "{'v':99.5,'refund':12345678901234567.89}" : "{'v':1}"));

    assertThat(rows(client, "SELECT * FROM ${n} WHERE v > 1"))
        .containsExactly("[99.5,12345678901234567.89]");
    assertThat(rows(client, "SELECT SUM(v) FROM ${n}")).containsExactly("[298.5]");
  }

  @Test
  void inferredFractionsAreSummedExactly() throws Exception {
    produce("{'g':1,'v':0.1}", "{'g':1,'v':0.2}", "{'g':2,'v':-10}");
    client.execute(
        "CREATE TABLE ${n}_R AS SELECT g, SUM(v) AS s, AVG(v) AS a FROM ${n} GROUP BY g");

    assertThat(rows(client, "SELECT g, SUM(v), AVG(v) FROM ${n} GROUP BY g ORDER BY 2"))
        .containsExactly("[2,-10,-10.0]", "[1,0.3,0.15]");
    assertThat(rows(client, "SELECT * FROM ${n}_R"))
        .containsExactly("[1,0.3,0.15]", "[2,-10,-10.0]");
  }

  @Test
  void whatTheSampleOfALargeTopicLacksFailsTheQuery() throws Exception {
    produce(
        IntStream.rangeClosed(1, 20_000)
            .mapToObj(i -> i == 10_000 ? "{'v':1,'w':0.5,'refund':1}" : "{'v':1,'w':1}"));

    assertThat(rows(client, "SELECT SUM(v) FROM ${n}")).containsExactly("[20000]");
    assertFails("SELECT SUM(w) FROM ${n}", "'0.5' is not a value of type BIGINT");
    assertFails("SELECT * FROM ${n} WHERE v = 2", "the field 'refund'");
  }

  @Test
  void theNameOfAFieldIsNeverSqlText() throws Exception {
    produce("{'id':1,'unit\\nprice':2,'$absent':3,'s':{'a\\n*/`':4}}");

    assertThat(rows(client, "SELECT * FROM ${n}")).containsExactly("[1,2,3,{\"a\\n*/`\":4}]");
    assertThat(rows(client, "SELECT s, COUNT(*) FROM ${n} GROUP BY s EMIT CHANGES LIMIT 1"))
        .containsExactly("[{\"a\\n*/`\":4},1]");
  }

  @Test
  void allFormsOfAQueryKeepNanosecondsAndTheGroupNull() throws Exception {
    produce(
        "{'g':'a','ts':'2026-01-31T10:00:00.123456789','t':'10:00:00.000000001'}",
        "{'ts':0,'t':0}");
    declare("STREAM", "g STRING, ts TIMESTAMP, t TIME");
    String query =
        "SELECT g, MAX(TIMESTAMPADD(SECONDS, 1, ts)) AS ts, MAX(t) AS t FROM ${n}_D GROUP BY g";
    String[] expected = {
      "[\"a\",\"2026-01-31T10:00:01.123456789\",\"10:00:00.000000001\"]",
      "[null,\"1970-01-01T00:00:01.000\",\"00:00\"]"
    };
    client.execute("CREATE TABLE ${n}_R AS " + query);

    assertThat(rows(client, query)).containsExactlyInAnyOrder(expected);
    assertThat(rows(client, query + " EMIT CHANGES LIMIT 2")).containsExactly(expected);
    assertThat(rows(client, "SELECT * FROM ${n}_R")).containsExactly(expected);
  }

  /** Returns the key, the value and the reason of each dead letter of a topic. */
  private List<String> deadLetters(String suffix) {
    return server.consume(n + suffix + "-sql-dead-letters").stream()
        .map(letter ->
            String.join(
                    " ",
                    letter.key(),
                    letter.value(),
                    new String(
                        letter.headers().lastHeader("__streams.errors.message").value(), UTF_8))
                .replace('"', '\''))
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          VALUE_FORMAT = 'AVRO'     | GROUP BY g
          VALUE_FORMAT = 'PROTOBUF' | GROUP BY g, v
          VALUE_FORMAT = 'JSON_SR'  | WINDOW TUMBLING (SIZE 1 DAY) GROUP BY g
          KEY_FORMAT = 'KAFKA'      | WINDOW SESSION (1 DAY) GROUP BY g
          VALUE_FORMAT = 'JSON'     | GROUP BY g
          FORMAT = 'JSON'           | GROUP BY g
          FORMAT = 'DELIMITED'      | GROUP BY g
          """)
  void aTableKeepsTheGroupNullWithEveryKindOfKey(String format, String grouping) throws Exception {
    produce("{'v':1}", "{'g':'','v':1}", "{'g':'null','v':1}", "{'v':1}");
    declare("STREAM", "g STRING, v INT");
    client.properties().put("cache.max.bytes.buffering", "1");

    client.execute(
        "CREATE TABLE ${n}_R WITH (%s) AS SELECT g, COUNT(*) AS c FROM ${n}_D %s"
            .formatted(format, grouping));

    awaitRows("SELECT g, c FROM ${n}_R", "[null,2]", "[\"\",1]", "[\"null\",1]");
  }

  @Test
  void theGroupNullPassesThroughFurtherQueriesAndIsDeleted() throws Exception {
    declare("TABLE", "id STRING PRIMARY KEY, g INT");
    client.execute(
        """
        INSERT INTO ${n}_D VALUES ('a', NULL), ('b', 0), ('c', NULL);
        CREATE TABLE ${n}_R AS SELECT g, COUNT(*) AS c FROM ${n}_D GROUP BY g;
        CREATE TABLE ${n}_COPY AS SELECT * FROM ${n}_R;
        CREATE TABLE ${n}_ALL AS SELECT 1 AS k, COUNT(g) AS named, SUM(c) AS c FROM ${n}_R GROUP BY 1;
        CREATE TABLE ${n}_PAIRS AS SELECT a.g, b.c FROM ${n}_R a LEFT JOIN ${n}_COPY b ON a.g = b.g;
        CREATE STREAM ${n}_S (g INT) WITH (KAFKA_TOPIC = '${n}_S', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO ${n}_S VALUES (NULL), (0)\
        """);

    awaitRows("SELECT * FROM ${n}_COPY", "[null,2]", "[0,1]");
    awaitRows("SELECT named, c FROM ${n}_ALL", "[1,3]");
    awaitRows("SELECT * FROM ${n}_PAIRS", "[null,null]", "[0,1]");
    awaitRows("SELECT r.c FROM ${n}_S s LEFT JOIN ${n}_R r ON s.g = r.g", "[null]", "[1]");
    client.execute("INSERT INTO ${n}_D VALUES ('a', 0), ('c', 0)");
    awaitRows("SELECT * FROM ${n}_COPY", "[0,3]");
  }

  /** Writes a record whose key and value each have one field of the given schema. */
  private void capture(Schema idType, Object id, Schema type, Object value) throws Exception {
    Schema key = SchemaBuilder.struct().field("id", idType).build();
    Schema row = SchemaBuilder.struct().field("v", type).field("w", Schema.INT32_SCHEMA).build();
    send(key, new Struct(key).put("id", id), row, new Struct(row).put("v", value).put("w", 1));
  }

  @Test
  void aNewTypeStopsOnlyTheQueriesThatUseItsColumn() throws Exception {
    capture(Schema.INT32_SCHEMA, 1, Schema.INT32_SCHEMA, 5);
    declare("STREAM", "v INT");
    client.execute(
        """
        CREATE STREAM ${n}_S (id INT) WITH (KAFKA_TOPIC = '${n}_S', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        CREATE TABLE ${n}_V AS SELECT id, v FROM ${n};
        CREATE TABLE ${n}_W AS SELECT id, w FROM ${n};
        CREATE STREAM ${n}_LOG AS SELECT v FROM ${n}_D;
        CREATE STREAM ${n}_J AS SELECT s.id, t.v FROM ${n}_S s JOIN ${n} t ON s.id = t.id\
        """);

    capture(Schema.INT32_SCHEMA, 2, Schema.STRING_SCHEMA, "five");
    client.execute("INSERT INTO ${n}_S VALUES (2)");

    for (String sink : List.of("_V", "_LOG", "_J")) {
      server.awaitFailure(n + sink, OUTGROWN);
    }
    awaitRows("SELECT * FROM ${n}_W", "[1,1]", "[2,1]");
  }

  @Test
  void aWidenedKeyStopsTheQuery() throws Exception {
    capture(Schema.INT32_SCHEMA, 1, Schema.INT32_SCHEMA, 5);
    declare("TABLE", "id INT PRIMARY KEY, w INT");
    client.execute(
        "CREATE TABLE ${n}_A AS SELECT id, w FROM ${n}; CREATE TABLE ${n}_B AS SELECT * FROM"
            + " ${n}_D");

    capture(Schema.INT64_SCHEMA, 1L << 40, Schema.INT32_SCHEMA, 5);

    server.awaitFailure(n + "_A", OUTGROWN);
    server.awaitFailure(n + "_B", OUTGROWN);
  }

  @Test
  void aNewFieldOfThePrimaryKeyStopsTheQuery() throws Exception {
    capture(1, "1.00", "1");
    client.execute("CREATE TABLE ${n}_R AS SELECT id, amount FROM ${n}");
    Schema key =
        SchemaBuilder.struct()
            .field("id", Schema.INT32_SCHEMA)
            .field("shop", Schema.INT32_SCHEMA)
            .build();

    send(key, new Struct(key).put("id", 1).put("shop", 2), ROW, new Struct(ROW).put("id", 1));

    server.awaitFailure(n + "_R", "its fields are not the key columns");
  }

  @Test
  void anUnconstrainedNumberStopsTheQueryOfADeclaredTable() throws Exception {
    Schema cents = Decimal.builder(2).parameter("connect.decimal.precision", "12").build();
    capture(Schema.INT32_SCHEMA, 1, cents, new BigDecimal("1.00"));
    declare("TABLE", "id INT PRIMARY KEY, v DECIMAL(12, 2)");
    client.execute("CREATE TABLE ${n}_R AS SELECT * FROM ${n}_D");

    capture(
        Schema.INT32_SCHEMA,
        1,
        NUMERIC,
        new Struct(NUMERIC).put("scale", 3).put("value", new byte[] {1}));

    server.awaitFailure(n + "_R", OUTGROWN);
  }

  @Test
  void aDroppedTableCanBeCreatedAgainWithOtherTypes() throws Exception {
    produce("{'g':'a','v':1}");
    String create =
        "CREATE TABLE ${n}_R WITH (VALUE_FORMAT = 'AVRO') AS SELECT %1$s AS k, MAX(%2$s) AS m FROM"
            + " ${n} GROUP BY %1$s";
    client.execute(create.formatted("g", "v"));
    awaitRows("SELECT * FROM ${n}_R", "[\"a\",1]");

    client.execute("DROP TABLE ${n}_R DELETE TOPIC");
    client.execute(create.formatted("v", "g"));

    awaitRows("SELECT * FROM ${n}_R", "[1,\"a\"]");
  }

  @Test
  void anOpenTransactionDelaysAQuery() throws Exception {
    produce("{'v':1}");
    client.execute("CREATE STREAM ${n}_R AS SELECT v FROM ${n}");
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server.bootstrap(), "transactional.id", n);
    try (var open = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      open.initTransactions();
      open.beginTransaction();
      open.send(new ProducerRecord<>(n, "{}")).get();

      Await.await("the delay grows")
          .pollInterval(Duration.ofMillis(250))
          .until(() -> server.query(n + "_R").path("delayMs").asLong() > 3_000);
      assertThat(server.query(n + "_R").path("lag").asLong()).isPositive();
      open.commitTransaction();
    }
    awaitCounter("_R", "delayMs", 0);
  }

  @Test
  void theDeadLetterOfAGroupHasItsKeyAndNamesTheExpression() throws Exception {
    produce("{'g':'a','v':6,'w':0}", "{'g':'b','v':0,'w':3}");
    declare("STREAM", "g STRING, v INT, w INT");
    client.execute(
        """
        CREATE TABLE ${n}_R AS SELECT g, SUM(v) / SUM(w) AS q FROM ${n}_D GROUP BY g HAVING 1 / MAX(v) >= 0\
        """);

    awaitCounter("_R", "skippedRecords", 2);
    assertThat(deadLetters("_R"))
        .containsExactly(
            "{'G':'a'} {'SUM(V)':6,'SUM(W)':0} the expression SUM(V) / SUM(W) of the column `Q` has"
                + " failed: / by zero",
            "{'G':'b'} {'MAX(V)':0} the expression (1 / MAX(V)) >= 0 has failed: / by zero");
  }

  @Test
  void theDeadLetterOfAJoinOfTablesHasItsKey() throws Exception {
    capture(7, "0.00", "1");
    client.execute(
        "CREATE TABLE ${n}_R AS SELECT a.id, a.fx / b.amount AS q FROM ${n} a JOIN ${n} b ON a.id ="
            + " b.id");

    awaitCounter("_R", "skippedRecords", 1);
    assertThat(deadLetters("_R"))
        .singleElement()
        .asString()
        .contains(
            "':7} {'A.FX':1,'B.AMOUNT':0.00} the expression A.FX / B.AMOUNT of the column `Q`");
  }

  @Test
  void aFailedExpressionRejectsItsRecord() throws Exception {
    produce("{'v':0}", "{'v':5}");
    declare("STREAM", "v INT");
    client.execute("CREATE STREAM ${n}_R AS SELECT 10 / v AS q FROM ${n}_D");

    assertFails("SELECT 10 / v FROM ${n}_D", "by zero");
    assertFails("SELECT v FROM ${n}_D WHERE 10 / v > 1", "by zero");
    assertThat(rows(client, "SELECT 10 / v FROM ${n}_D WHERE v <> 0")).containsExactly("[2]");
    assertThat(rows(client, "SELECT q FROM ${n}_R")).containsExactly("[2]");
    assertThat(server.consume(n + "-sql-dead-letters"))
        .map(ConsumerRecord::value)
        .containsExactly("{\"v\":0}");
  }

  @Test
  void aRowOfATableLeavesItsGroupWhileItsExpressionFails() throws Exception {
    capture(1, "2.00", "1");
    capture(2, "5.00", "1");
    client.execute(
        "CREATE TABLE ${n}_R AS SELECT fx, COUNT(*) AS c, SUM(CAST(10 / amount AS INT)) AS s FROM"
            + " ${n} WHERE id > 0 AND amount >= 0 GROUP BY fx");
    awaitRows("SELECT c, s FROM ${n}_R", "[2,7]");

    capture(1, "0.00", "1");
    awaitRows("SELECT c, s FROM ${n}_R", "[1,2]");
    capture(1, "1.00", "1");
    awaitRows("SELECT c, s FROM ${n}_R", "[2,12]");
    awaitCounter("_R", "skippedRecords", 1);
    assertThat(deadLetters("_R"))
        .singleElement()
        .asString()
        .startsWith(
            "{'id':1} {'amount':0.00} the expression CAST(10 / AMOUNT AS INTEGER) has failed");
  }

  @Test
  void aRecordThatMatchesAnInvalidRowIsRejected() throws Exception {
    capture(1, "1.50", "1");
    capture(2, "2.00", "1");
    declare("TABLE", "id INT PRIMARY KEY, amount INT");
    client.execute(
        """
        CREATE STREAM ${n}_S (id INT) WITH (KAFKA_TOPIC = '${n}_S', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO ${n}_S VALUES (1), (2), (3);
        CREATE STREAM ${n}_R AS SELECT s.id, t.amount FROM ${n}_S s LEFT JOIN ${n}_D t ON s.id = t.id\
        """);

    assertThat(rows(client, "SELECT * FROM ${n}_R")).containsExactly("[2,2]", "[3,null]");
    assertThat(server.consume(n + "_S-sql-dead-letters-expiring"))
        .map(ConsumerRecord::value)
        .containsExactly("{\"ID\":1}");
  }

  @Test
  void aJoinWithTheResultOfAQueryFindsNoRowBeforeItsTime() throws Exception {
    declare("TABLE", "id STRING PRIMARY KEY, v INT");
    client.execute(
        """
        CREATE STREAM ${n}_S (id STRING) WITH (KAFKA_TOPIC = '${n}_S', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        CREATE TABLE ${n}_T AS SELECT * FROM ${n}_D;
        INSERT INTO ${n}_D (ROWTIME, id, v) VALUES (10, 'a', 1)\
        """);
    assertThat(rows(client, "SELECT v FROM ${n}_T")).containsExactly("[1]");
    client.execute(
        """
        INSERT INTO ${n}_D (ROWTIME, id, v) VALUES (30, 'b', 2);
        INSERT INTO ${n}_S (ROWTIME, id) VALUES (20, 'b'), (30, 'b')\
        """);

    assertThat(
            rows(client, "SELECT s.ROWTIME, t.v FROM ${n}_S s LEFT JOIN ${n}_T t ON s.id = t.id"))
        .containsExactly("[20,null]", "[30,2]");
  }

  @Test
  void onlyARecordThatMissesItsWindowIsADeadLetter() throws Exception {
    produce("{'t':15000}", "{'t':11000}", "{'t':9000}");
    client.execute(
        """
        CREATE STREAM ${n}_D (t BIGINT) WITH (KAFKA_TOPIC = '${n}', VALUE_FORMAT = 'JSON', TIMESTAMP = 't');
        CREATE TABLE ${n}_R AS SELECT 1 AS k, COUNT(*) AS c FROM ${n}_D WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 1 SECOND) GROUP BY 1\
        """);

    assertThat(rows(client, "SELECT c FROM ${n}_R")).containsExactly("[2]");
    assertThat(server.consume(n + "-sql-dead-letters"))
        .map(ConsumerRecord::value)
        .containsExactly("{\"t\":9000}");
    assertThat(server.consume(n + "_R").getLast().key())
        .isEqualTo("{\"K\":1,\"WINDOWSTART\":10000,\"WINDOWEND\":20000}");
    assertFails(
        "SELECT COUNT(*) FROM ${n}_D WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 1 SECOND)",
        "Skipped 1 late record");
  }
}
