package io.milena.broker.retention;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.common.Clock;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.ExpiringLog;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The parts of a node that the built-in retention uses. Implementations are thread-safe. */
public interface RetentionNode {

  int id();

  Clock clock();

  MetadataImage image();

  /** Returns whether the node is out of contact with the quorum, so that its image may be old. */
  boolean lacksQuorum();

  /** Returns all replicas on the node. */
  List<? extends ExpiringLog> logs();

  /** Returns the groups that the node coordinates. */
  List<GroupStatus> groups();

  /** Returns the leader epoch of each partition of the offsets topic whose groups are listed. */
  Map<Integer, Integer> loadedGroupEpochs();

  /** Returns the sources of the readers other than consumer groups. */
  List<ReaderSource> sources();

  /** Requests the report of a node, which may be this one. The stage has a deadline. */
  CompletionStage<Report> call(int nodeId, Request request);
}
