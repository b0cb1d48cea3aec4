package io.milena.link.api;

import io.milena.link.Difference;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link LinkRequest}.
 *
 * @param waitingFor why the operation is incomplete, so that the request must be repeated, or null
 * @param notes what the operator should know about the operation
 * @param links the status of the selected topics afterwards
 * @param differences if there are any, the operation was rejected because of them
 */
public record LinkResponse(
    @Nullable String waitingFor,
    List<String> notes,
    List<LinkStatus> links,
    @Nullable Assessment assessment,
    @Nullable Verified verified,
    List<Difference> differences) {

  /** Creates a response without differences. */
  public LinkResponse(
      @Nullable String waitingFor,
      List<String> notes,
      List<LinkStatus> links,
      @Nullable Assessment assessment,
      @Nullable Verified verified) {
    this(waitingFor, notes, links, assessment, verified, List.of());
  }

  /**
   * The result of comparing a part of a topic.
   *
   * @param offsets the number of offsets that were compared
   * @param compacted how many of them only one cluster still has, because of compaction
   * @param notCopied the number of offsets at the ends that only one cluster has so far
   * @param next where to continue, or null at the end of the topic
   */
  public record Verified(
      long offsets,
      long compacted,
      long notCopied,
      List<String> differences,
      LinkRequest.@Nullable Cursor next) {}
}
