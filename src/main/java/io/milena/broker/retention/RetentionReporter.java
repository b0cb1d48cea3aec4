package io.milena.broker.retention;

import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.RetentionApi.Covered;
import io.milena.broker.retention.RetentionApi.Expiring;
import io.milena.broker.retention.RetentionApi.Offset;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.ExpiringLog;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/** Builds this node's response to a {@link RetentionApi} request. This class is thread-safe. */
public final class RetentionReporter {

  private static final Duration REPLICATION_POLL = Duration.ofMillis(50);
  private static final int REPLICATION_POLLS_MAX = 100;

  private final RetentionNode node;
  private final List<ReaderSource> sources;

  public RetentionReporter(RetentionNode node) {
    this.node = node;
    this.sources = Stream.concat(Stream.of(new GroupReaders()), node.sources().stream()).toList();
  }

  /** Returns whether any source stores its readers in a topic. */
  boolean storesReadersIn(String topic) {
    return sources.stream().anyMatch(source -> source.storesReadersIn(topic));
  }

  /** Returns the reader that is furthest behind in each partition. */
  static Map<TopicPartition, Reader> lowest(Collection<Reader> readers) {
    Comparator<Reader> order = Comparator.comparingLong(Reader::offset).thenComparing(Reader::name);
    return readers.stream()
        .collect(Collectors.toMap(Reader::partition, each -> each, BinaryOperator.minBy(order)));
  }

  /**
   * Builds the report, and blocks meanwhile.
   *
   * @throws IOException if this node may not know all of its readers
   */
  public Report report(Request request) throws IOException {
    Map<TopicPartition, ExpiringLog> logs = new HashMap<>();
    node.logs().forEach(log -> logs.put(log.partition(), log));
    List<Offset> starts = new ArrayList<>();
    for (TopicPartition partition : request.committed()) {
      ExpiringLog log = logs.get(partition);
      if (log != null && log.view().role() == ReplicaRole.LEADER) {
        starts.add(new Offset(partition, log.startOffset()));
      }
    }
    if (request.expiring().isEmpty()) {
      return new Report(List.of(), List.of(), List.of(), starts);
    }
    List<Offset> written = new ArrayList<>();
    for (Expiring each : request.expiring()) {
      ExpiringLog log = logs.get(each.partition());
      if (log != null && log.topicId().equals(each.topicId())) {
        written.add(new Offset(each.partition(), log.writtenBefore(request.cutoffMs())));
      }
    }
    List<ExpiringLog> stores =
        logs.values().stream().filter(log -> storesReadersIn(log.partition().topic())).toList();
    Set<Covered> before = covered(stores);
    List<Reader> readers = readers(request);
    awaitReplication(stores);
    return new Report(
        covered(stores).stream().filter(before::contains).toList(), readers, written, starts);
  }

  private List<Reader> readers(Request request) throws IOException {
    MetadataImage image = node.image();
    Set<TopicPartition> partitions =
        request.expiring().stream().map(Expiring::partition).collect(Collectors.toSet());
    for (TopicPartition each : partitions) {
      if (each.partition() >= GroupLag.partitionCount(image, each.topic())) {
        throw new IOException("it does not know " + each);
      }
    }
    ReaderSource.Query query =
        new ReaderSource.Query(partitions, request.cutoffMs(), node.groups(), image);
    List<Reader> readers = new ArrayList<>();
    for (ReaderSource source : sources) {
      readers.addAll(source.readers(query));
    }
    return List.copyOf(lowest(readers).values());
  }

  private Set<Covered> covered(List<ExpiringLog> stores) {
    Map<Integer, Integer> loaded = node.loadedGroupEpochs();
    return stores.stream()
        .<Covered>mapMulti((log, covered) -> {
          TopicPartition partition = log.partition();
          ReplicaView view = log.view();
          boolean isLoaded =
              !partition.topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)
                  || loaded.getOrDefault(partition.partition(), -1) == view.leaderEpoch();
          if (view.role() == ReplicaRole.LEADER && view.isHighWatermarkCurrent() && isLoaded) {
            covered.accept(new Covered(partition, view.leaderEpoch()));
          }
        })
        .collect(Collectors.toSet());
  }

  /** A coordinator also lists a commit whose write has timed out, which a failover could undo. */
  private void awaitReplication(List<ExpiringLog> stores) throws IOException {
    int polls = 0;
    for (ExpiringLog log : stores) {
      long end = log.view().log().logEndOffset();
      while (log.view().role() == ReplicaRole.LEADER && log.view().highWatermark() < end) {
        if (++polls > REPLICATION_POLLS_MAX || !node.clock().sleep(REPLICATION_POLL)) {
          throw new IOException("the latest records of " + log.partition() + " are not replicated");
        }
      }
    }
  }
}
