package io.milena.faults;

import io.milena.node.Await;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes numbered transactions over HTTP to one node during faults. Each writes the record {@code
 * NODE:NUMBER} to every partition and commits the number as an offset of the group {@code
 * writer-NODE}.
 */
final class HttpTransactions implements AutoCloseable {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final HttpClient http;
  private final HttpRequest.Builder transactions;
  private final String prefix;
  private final String body;
  private final Set<Integer> committed = new ConcurrentSkipListSet<>();
  private final Set<Integer> rejected = new ConcurrentSkipListSet<>();
  private final Thread thread = new Thread(this::write, "transactions by HTTP");
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private volatile boolean stopped;
  private volatile long longestNanos;

  HttpTransactions(FaultCluster cluster, int node, List<TopicPartition> partitions)
      throws IOException {
    http = cluster.access().httpClient();
    transactions = cluster.access().request(cluster.node(node).http() + "/transactions");
    prefix = node + ":";
    String records =
        partitions.stream()
            .map(each ->
                "{\"topic\":\"%s\",\"partition\":%d,\"value\":\"%sNUMBER\"}"
                    .formatted(each.topic(), each.partition(), prefix))
            .collect(Collectors.joining(","));
    body =
        "{\"records\":[%s],\"group\":\"writer-%d\",\"position\":\"%s:0=NUMBER\"}"
            .formatted(records, node, partitions.getFirst().topic());
    thread.start();
  }

  private void write() {
    for (int number = 1; !stopped; number++) {
      HttpRequest request =
          transactions
              .copy()
              .header("Content-Type", "application/json")
              .timeout(Duration.ofSeconds(90))
              .POST(
                  HttpRequest.BodyPublishers.ofString(
                      body.replace("NUMBER", Integer.toString(number))))
              .build();
      long startNanos = System.nanoTime();
      try {
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 200) {
          committed.add(number);
          longestNanos = Math.max(longestNanos, System.nanoTime() - startNanos);
        } else if (response.statusCode() == 503) {
          rejected.add(number);
        } else if (response.statusCode() != 504) {
          violations.add(prefix + number + " received the response " + response.body());
        }
      } catch (IOException e) {
        // The node was killed, so the outcome is unknown.
      } catch (InterruptedException stop) {
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /** Waits until {@code count} more transactions are committed. */
  void awaitAnother(int count) throws Exception {
    int until = committed.size() + count;
    Await.until(
        () -> committed.size() >= until,
        count + " further transactions are committed at " + transactions.build().uri());
  }

  int committedCount() {
    return committed.size();
  }

  /** Returns the number of transactions that the node rejected with a retriable error. */
  int rejectedCount() {
    return rejected.size();
  }

  /** Returns the longest duration of a committed transaction. */
  Duration longest() {
    return Duration.ofNanos(longestNanos);
  }

  /** Returns the responses that no fault explains. */
  List<String> violations() {
    return List.copyOf(violations);
  }

  /** Returns the numbers of this writer's transactions in the given values, in order. */
  List<Integer> seen(List<String> values) {
    return values.stream()
        .filter(value -> value.startsWith(prefix))
        .map(value -> Integer.valueOf(value.substring(prefix.length())))
        .toList();
  }

  /** Compares the values read from a partition with the node's responses. */
  List<String> violations(String location, List<String> values) {
    List<Integer> seen = seen(values);
    List<String> violations = new ArrayList<>();
    if (!seen.equals(List.copyOf(new TreeSet<>(seen)))) {
      violations.add(location + " has transactions twice, or out of order: " + seen);
    }
    Set<Integer> lost = new TreeSet<>(committed);
    seen.forEach(lost::remove);
    if (!lost.isEmpty()) {
      violations.add(location + " lacks committed transactions " + lost);
    }
    Set<Integer> undead = new TreeSet<>(rejected);
    undead.retainAll(seen);
    if (!undead.isEmpty()) {
      violations.add(location + " has transactions of which nothing was to be written " + undead);
    }
    return violations;
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
    http.close();
  }
}
