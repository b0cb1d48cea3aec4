package io.milena.connect.pipeline.message;

import java.util.List;

/**
 * The response to a {@link WorkerRequest}.
 *
 * @param status an HTTP status code: 200 even if files have errors, or 404, 409, 500 or another
 *     error code if the request failed
 * @param errorMessage the error message, or empty on success
 */
public record WorkerResponse(int status, String errorMessage, List<Verdict> pipelines) {

  /** Returns a successful response. */
  public static WorkerResponse success(List<Verdict> pipelines) {
    return new WorkerResponse(200, "", pipelines);
  }

  /** Returns an error response. */
  public static WorkerResponse error(int status, String errorMessage) {
    return new WorkerResponse(status, errorMessage, List.of());
  }
}
