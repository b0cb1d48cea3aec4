package io.milena.sql.flink;

import io.milena.sql.plan.Placement;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.flink.streaming.api.graph.StreamEdge;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamGraphHasherV2;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.ProcessOperator;
import org.apache.flink.streaming.api.operators.SimpleOperatorFactory;
import org.apache.flink.streaming.runtime.partitioner.ForwardPartitioner;
import org.apache.flink.streaming.runtime.partitioner.GlobalPartitioner;
import org.apache.flink.streaming.runtime.partitioner.KeyGroupStreamPartitioner;
import org.apache.flink.table.runtime.operators.join.lookup.LookupJoinRunner;

/**
 * Gives the stages of a serial plan more tasks, wherever each key then gets the records that some
 * serial run would write, in the same order. A stage is the operators between two shuffles.
 *
 * <ul>
 *   <li>A source has parallel readers, because a serial run also interleaves partitions at will.
 *   <li>The last stage is parallel if the key of a result determines the task that computes it.
 *   <li>A stage between two shuffles has one task. Several would reorder the records of a
 *       partition, and separate a retraction from its new row.
 *   <li>One task writes the encoded records, so that a checkpoint has one transaction. If it had
 *       several, some could be committed while others expire, and no checkpoint would match the
 *       topic.
 * </ul>
 */
final class Stages {

  private Stages() {}

  static void parallelize(StreamGraph graph, Translation query, RunSettings run) {
    if (query.version() == PlanVersion.V2) {
      return; // Its checkpoints identify the operators by how they are chained.
    }
    fixOperatorIds(graph);
    StreamNode writer =
        graph.getStreamNodes().stream()
            .filter(node -> JobPlanner.WRITER_UID.equals(node.getTransformationUID()))
            .findAny()
            .orElseThrow();
    StreamEdge output = writer.getInEdges().getFirst();
    List<Set<StreamNode>> stages = stages(graph, writer);
    // A lookup refreshes its table after each fetch of the sources, which must be in its process.
    if (stages.stream()
        .anyMatch(
            stage -> !shuffles(stage).isEmpty() && stage.stream().anyMatch(Stages::isLookup))) {
      return;
    }
    for (Set<StreamNode> stage : stages) {
      boolean isLast = stage.contains(graph.getSourceVertex(output));
      int tasks = Math.min(run.parallelism(), tasksMax(stage, isLast, query, run));
      stage.forEach(node -> graph.setParallelism(node.getId(), tasks, true));
      if (isLast && tasks > 1) {
        output.setPartitioner(new GlobalPartitioner<>());
      }
    }
  }

  /** Flink derives the ID of an operator from its chain, which depends on the parallelism. */
  private static void fixOperatorIds(StreamGraph graph) {
    new StreamGraphHasherV2()
        .traverseStreamGraphAndGenerateHashes(graph)
        .forEach((node, hash) -> {
          if (graph.getStreamNode(node).getTransformationUID() == null) {
            graph.setTransformationUID(node, HexFormat.of().formatHex(hash));
          }
        });
  }

  /** Returns the stages before the writer. */
  private static List<Set<StreamNode>> stages(StreamGraph graph, StreamNode writer) {
    List<Set<StreamNode>> stages = new ArrayList<>();
    for (StreamNode node : graph.getStreamNodes()) {
      if (stages.stream().noneMatch(stage -> stage.contains(node))) {
        stages.add(new HashSet<>());
        collect(graph, node, writer, stages.getLast());
      }
    }
    stages.removeIf(stage -> stage.contains(writer));
    return stages;
  }

  private static void collect(
      StreamGraph graph, StreamNode node, StreamNode writer, Set<StreamNode> stage) {
    if (stage.add(node)) {
      Stream.concat(node.getInEdges().stream(), node.getOutEdges().stream())
          .filter(edge -> !isShuffle(edge) && edge.getTargetId() != writer.getId())
          .flatMap(edge -> Stream.of(graph.getSourceVertex(edge), graph.getTargetVertex(edge)))
          .forEach(neighbor -> collect(graph, neighbor, writer, stage));
    }
  }

  private static boolean isShuffle(StreamEdge edge) {
    return !(edge.getPartitioner() instanceof ForwardPartitioner);
  }

  private static List<StreamEdge> shuffles(Set<StreamNode> stage) {
    return stage.stream()
        .flatMap(node -> node.getInEdges().stream())
        .filter(Stages::isShuffle)
        .toList();
  }

  private static boolean isLookup(StreamNode node) {
    return node.getOperatorFactory() instanceof SimpleOperatorFactory<?> simple
        && simple.getOperator() instanceof ProcessOperator<?, ?> operator
        && operator.getUserFunction() instanceof LookupJoinRunner;
  }

  private static int tasksMax(
      Set<StreamNode> stage, boolean isLast, Translation query, RunSettings run) {
    List<StreamEdge> shuffles = shuffles(stage);
    List<StreamNode> sources = stage.stream().filter(node -> node.getInEdges().isEmpty()).toList();
    if (stage.stream().anyMatch(node -> node.getMaxParallelism() == 1)) {
      return 1;
    } else if (shuffles.isEmpty()) {
      // A reader without a partition would delay the watermarks.
      return sources.stream().mapToInt(node -> partitions(node, query, run)).min().orElse(1);
    }
    boolean isByKey =
        sources.isEmpty()
            && shuffles.stream().map(StreamEdge::getTargetId).distinct().count() == 1
            && shuffles.stream()
                .allMatch(edge -> edge.getPartitioner() instanceof KeyGroupStreamPartitioner);
    return isLast && isByKey && query.isShuffledByKey() ? Placement.PARALLELISM_MAX : 1;
  }

  private static int partitions(StreamNode source, Translation query, RunSettings run) {
    return query.scans().stream()
        .filter(scan -> TopicSource.uid(scan).equals(source.getTransformationUID()))
        .map(scan -> run.partitions().getOrDefault(scan.definition().topic(), 1))
        .findAny()
        .orElse(1);
  }
}
