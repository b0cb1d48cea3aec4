package io.milena.sql;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A session on the shared SQL server that removes its definitions and topics when it is closed. */
final class SqlSession implements AutoCloseable {
  private static final Duration ROWS_TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern CREATE =
      Pattern.compile("CREATE (STREAM|TABLE|TYPE) (`[^`]+`|\\w+)");
  private static final Pattern SET = Pattern.compile("SET '(.+)' = '(.+)';");
  private static final Pattern DEFINE = Pattern.compile("DEFINE (\\w+) = '(.+)';");

  private final SqlServerProcess server = SqlServerProcess.shared();
  private final SqlClient client = server.client();
  private final Admin admin = server.admin();
  private final KafkaProducer<String, String> producer = server.producer();
  private final Deque<String> drops = new ArrayDeque<>();
  private final Set<String> topics = new LinkedHashSet<>();

  SqlSession() throws Exception {}

  /** Runs a statement. It returns all rows of a query that ends, and otherwise the given number. */
  List<String> run(String statement, int unboundedRows) throws IOException {
    if (statement.matches("(?s)\\(?(SELECT|WITH|PRINT)\\b.*")) {
      return query(statement, unboundedRows);
    }
    JsonNode results = client.execute(statement);
    if (results.findPath("queryId").isTextual()) {
      client.variables().put("query", results.findPath("queryId").asText());
    }
    Matcher matcher = CREATE.matcher(statement);
    if (matcher.lookingAt()) {
      drops.push("DROP " + matcher.group(1) + " IF EXISTS " + matcher.group(2));
      if (!matcher.group(1).equals("TYPE")) {
        topics.add(client.execute("DESCRIBE " + matcher.group(2)).findPath("topic").asText());
      }
    } else if (matcher.usePattern(SET).matches()) {
      client.properties().put(matcher.group(1), matcher.group(2));
    } else if (matcher.usePattern(DEFINE).matches()) {
      client.variables().put(matcher.group(1), matcher.group(2));
    }
    return List.of(results.toString());
  }

  private List<String> query(String statement, int unboundedRows) throws IOException {
    List<String> rows = new ArrayList<>();
    boolean isComplete = true;
    try (SqlClient.Result result = client.query(statement)) {
      int wanted =
          result.isUnbounded() && !statement.contains(" LIMIT ")
              ? unboundedRows
              : Integer.MAX_VALUE;
      long deadline = System.nanoTime() + ROWS_TIMEOUT.toNanos();
      for (JsonNode message;
          rows.size() < wanted
              && System.nanoTime() < deadline
              && (message = result.next()) != null; ) {
        if (message.has("row")) {
          rows.add(
              (message.at("/row/tombstone").asBoolean() ? "-" : "") + message.at("/row/columns"));
        }
        isComplete &= !message.path("warning").asText().contains("had not caught up");
      }
    }
    // The server waits only briefly for the persistent queries that write a source.
    return isComplete ? rows : query(statement, unboundedRows);
  }

  void produce(String topic, long timestamp, String key, String value) throws Exception {
    if (topics.add(topic)) {
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
    }
    producer.send(new ProducerRecord<>(topic, null, timestamp, key, value)).get();
  }

  /** Returns the records of partition 0, each as its timestamp, key and value. */
  List<String> records(String topic) {
    return server.consume(topic).stream()
        .map(r -> r.timestamp() + " " + r.key() + " " + r.value())
        .map(text -> text.replace("\0", "\\0"))
        .toList();
  }

  @Override
  public void close() throws Exception {
    try (admin;
        producer) {
      for (String drop : drops) {
        client.execute(drop);
      }
      admin.deleteTopics(topics).all().get();
    }
  }
}
