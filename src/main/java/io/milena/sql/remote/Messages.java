package io.milena.sql.remote;

import io.milena.sql.flink.JobContext;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.recovery.JobReport;
import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.flink.api.common.typeutils.base.array.BytePrimitiveArraySerializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.operators.coordination.CoordinationRequest;
import org.apache.flink.runtime.operators.coordination.CoordinationResponse;
import org.apache.flink.streaming.api.operators.collect.CollectCoordinationResponse;
import org.apache.flink.util.InstantiationUtil;
import org.jspecify.annotations.Nullable;

/**
 * The messages that the server and the task managers of a job exchange through its {@link
 * JobCoordinator}. Each request has the ID of the job's context, which Flink does not display, as
 * its credential.
 */
final class Messages {

  /**
   * The state of the tasks in one process.
   *
   * @param writes increases when the tasks have written rows
   * @param waits the topics whose writers the lookups wait for, by the ID of the wait
   */
  record Note(JobReport report, long writes, Map<UUID, String> waits) implements Serializable {}

  /**
   * The state of the server.
   *
   * @param token null in a cluster without SASL
   * @param awaited the topics for which {@link TableWriters#mustAwait} is true
   * @param outcomes the waits that have ended, each with its error or an empty string
   */
  record Orders(Credentials.@Nullable Token token, Set<String> awaited, Map<UUID, String> outcomes)
      implements Serializable {}

  /**
   * The response to every request.
   *
   * @param attempt changes whenever Flink restarts the tasks
   * @param failure the reason for the last restart, if it is known
   * @param notes the latest note of each process of this attempt
   * @param spec null unless the request was {@link Join}
   */
  record Board(
      UUID attempt,
      @Nullable String failure,
      Orders orders,
      Map<UUID, Note> notes,
      JobContext.@Nullable Spec spec)
      implements Serializable {

    /** Returns the combined report of all processes but one. */
    JobReport reportWithout(@Nullable UUID process) {
      return notes.entrySet().stream()
          .filter(note -> !note.getKey().equals(process))
          .map(note -> note.getValue().report())
          .reduce(JobReport.NONE, JobReport::plus);
    }

    /** Flink deserializes a response without the job's classes, so it must be one of Flink's. */
    CoordinationResponse toResponse() throws IOException {
      DataOutputSerializer bytes = new DataOutputSerializer(1024);
      BytePrimitiveArraySerializer.INSTANCE.serialize(
          InstantiationUtil.serializeObject(this), bytes);
      return new CollectCoordinationResponse("", 0, List.of(bytes.getCopyOfBuffer()));
    }

    static Board of(CoordinationResponse response) throws IOException {
      try {
        return InstantiationUtil.deserializeObject(
            ((CollectCoordinationResponse) response)
                .getResults(BytePrimitiveArraySerializer.INSTANCE)
                .getFirst(),
            Board.class.getClassLoader());
      } catch (ClassNotFoundException unknown) {
        throw new IOException(unknown);
      }
    }
  }

  sealed interface Request extends CoordinationRequest {
    String jobId();
  }

  /** A task is starting. */
  record Join(String jobId) implements Request {}

  record Post(String jobId, UUID attempt, UUID process, Note note) implements Request {}

  record Order(String jobId, Orders orders) implements Request {}

  private Messages() {}
}
