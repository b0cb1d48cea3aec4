package io.milena.link.api;

import io.milena.link.LinkAges;
import io.milena.metadata.image.Mirror;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The state of a link.
 *
 * @param source the bootstrap addresses of the source
 * @param pattern the regular expression that selects its topics
 * @param warnings what the last synchronization of topics, groups, ACLs and quotas could not copy
 * @param ages how old the copy is
 * @param connectionProblem why a new connection to the source has failed, or null
 * @param missingUsers the SCRAM users that only the source has
 */
public record LinkStatus(
    String name,
    String source,
    String sourceClusterId,
    String pattern,
    long bytesPerSecond,
    List<TopicStatus> topics,
    List<String> warnings,
    LinkAges ages,
    @Nullable String connectionProblem,
    List<String> missingUsers) {

  /** The remedy for a topic whose copy has stopped. */
  public static final String STOPPED_REMEDY =
      "Copy it again, or keep it as it is. See docs/operations/cluster-link.md#if-a-copy-stops.";

  /** The remedy for an error of the source or of the connection to it. */
  public static final String SOURCE_REMEDY =
      "Resolve that error. `bin/milena link create --replace` changes the addresses and the"
          + " credentials of a link.";

  /**
   * The state of a topic.
   *
   * @param lagOffsets the number of offsets that were missing at the last contact, or -1 if unknown
   * @param lagSeconds the time since the copy was last complete, or -1 if unknown
   * @param problem why the copy has stopped or makes no progress, or empty
   */
  public record TopicStatus(
      String name,
      Uuid id,
      int partitions,
      Mirror mirror,
      long lagOffsets,
      long lagSeconds,
      String problem) {}
}
