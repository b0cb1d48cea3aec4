package io.milena.connect.pipeline.message;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;

/**
 * The response to a {@link WorkerRequest}.
 *
 * @param status an HTTP status code: 200 even if files have errors, or 404, 409, 500 or another
 *     error code if the request failed
 * @param errorMessage the error message, or empty on success
 * @param settings the result of {@link WorkerRequest.Action#DESCRIBE}; absent in the responses of
 *     older workers
 * @param comparisons the result of {@link WorkerRequest.Action#VERIFY} and of a repair
 */
public record WorkerResponse(
    int status,
    String errorMessage,
    List<Verdict> pipelines,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<PipelineSettings> settings,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<Comparison> comparisons) {

  /** Returns a successful response. */
  public static WorkerResponse success(List<Verdict> pipelines) {
    return new WorkerResponse(200, "", pipelines, List.of(), List.of());
  }

  /** Returns an error response. */
  public static WorkerResponse error(int status, String errorMessage) {
    return new WorkerResponse(status, errorMessage, List.of(), List.of(), List.of());
  }
}
