package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.tier.TierPointer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Everything that a cluster needs to continue from one moment.
 *
 * @param timeMs every record that was readable at this time is included, unless its topic's
 *     coverage excludes it
 * @param hasAuthorizer whether the cluster enforced its ACLs
 * @param copiesAllTopics the value of {@code milena.tier.all-topics}
 * @param leaderEpoch the highest leader epoch in the cluster
 * @param settings the metadata records of the ACLs, the quotas, and the settings other than those
 *     of topics
 * @param userCount the number of SCRAM users in the cluster
 * @param encryptedUsers their credentials, or empty if the cluster had no secret to encrypt them
 *     with
 * @param graceMs how long after its time the cluster keeps the point's objects
 * @param origin the directory from which the cluster was itself restored
 * @param lagging the partitions that could not take part, and have an earlier state
 * @param hasStuckCommit whether a transaction may have lacked some of its commit markers
 * @param transactionalMirrors the names of the topics into which a link was copying transactions
 */
public record RestorePoint(
    long timeMs,
    Uuid clusterId,
    boolean hasAuthorizer,
    boolean copiesAllTopics,
    long nextProducerId,
    int leaderEpoch,
    List<SavedTopic> topics,
    List<MetadataRecord> settings,
    int userCount,
    Optional<String> encryptedUsers,
    long graceMs,
    Optional<String> origin,
    List<Lagging> lagging,
    boolean hasStuckCommit,
    List<String> transactionalMirrors) {

  /** The level of the formats from which a point may have {@code transactionalMirrors}. */
  public static final int MIRRORS_FORMATS_LEVEL = 11;

  /** A partition of which the point has only the offsets below {@code endOffset}, for a reason. */
  public record Lagging(TopicPartition partition, long endOffset, String reason) {
    @Override
    public String toString() {
      return "partition %s lacks any offsets from %d on, because %s"
          .formatted(partition, endOffset, reason);
    }
  }

  /** The records of a topic that are in the bucket. */
  public enum Coverage {
    ALL,
    /** The topic had {@code remote.log.copy.disable=true}, so its newest records are missing. */
    UNTIL_COPY_DISABLED,
    NONE
  }

  /**
   * A topic.
   *
   * @param overrides the topic's own settings
   * @param inherited the values of the settings that decide which records are kept, wherever they
   *     were set
   * @param partitions the pointers with which the restored partitions start
   */
  public record SavedTopic(
      String name,
      Uuid id,
      boolean internal,
      int replicationFactor,
      Map<String, String> overrides,
      Map<String, String> inherited,
      Coverage coverage,
      List<TierPointer> partitions) {
    /** Returns the size of the topic's batches in the bucket. */
    public long sizeBytes() {
      return partitions.stream().mapToLong(TierPointer::sizeBytes).sum();
    }

    private void write(BytesWriter out) {
      out.string(name);
      out.uuid(id);
      out.bool(internal);
      out.number(replicationFactor);
      writeMap(out, overrides);
      writeMap(out, inherited);
      out.string(coverage.name());
      out.list(partitions, pointer -> pointer.write(out));
    }

    private static SavedTopic read(BytesReader in) {
      return new SavedTopic(
          in.string(),
          in.uuid(),
          in.bool(),
          in.int32(),
          readMap(in),
          readMap(in),
          Coverage.valueOf(in.string()),
          in.list(() -> TierPointer.read(in)));
    }
  }

  /** Returns a clause for each thing that this point was configured to have, but lacks. */
  public List<String> gaps() {
    List<String> gaps = new ArrayList<>(lagging.stream().map(Lagging::toString).toList());
    if (hasStuckCommit) {
      gaps.add(
          "a transaction may be committed in only some of its partitions, because its coordinator"
              + " or one of them was unavailable");
    }
    return gaps;
  }

  /** Serializes this restore point. */
  public void write(BytesWriter out) {
    out.number(timeMs);
    out.uuid(clusterId);
    out.bool(hasAuthorizer);
    out.bool(copiesAllTopics);
    out.number(nextProducerId);
    out.number(leaderEpoch);
    out.list(topics, topic -> topic.write(out));
    out.bytes(MetadataRecordCodec.encode(settings, MetadataRecordCodec.OLDEST));
    out.number(userCount);
    out.optional(encryptedUsers);
    out.number(graceMs);
    out.optional(origin);
    out.list(
        lagging,
        each -> {
          out.string(each.partition().topic());
          out.number(each.partition().partition());
          out.number(each.endOffset());
          out.string(each.reason());
        });
    out.bool(hasStuckCommit);
    if (!transactionalMirrors.isEmpty()) {
      out.list(transactionalMirrors, out::string);
    }
  }

  /** Deserializes the output of {@link #write}. */
  public static RestorePoint read(BytesReader in) {
    return new RestorePoint(
        in.number(),
        in.uuid(),
        in.bool(),
        in.bool(),
        in.number(),
        in.int32(),
        in.list(() -> SavedTopic.read(in)),
        MetadataRecordCodec.decode(in.bytes()),
        in.int32(),
        in.optional(),
        in.number(),
        in.optional(),
        in.list(() ->
            new Lagging(new TopicPartition(in.string(), in.int32()), in.number(), in.string())),
        in.bool(),
        in.remaining() > 0 ? in.list(in::string) : List.of());
  }

  private static void writeMap(BytesWriter out, Map<String, String> map) {
    out.list(
        new TreeMap<>(map).entrySet(),
        entry -> {
          out.string(entry.getKey());
          out.string(entry.getValue());
        });
  }

  private static Map<String, String> readMap(BytesReader in) {
    return in.list(() -> Map.entry(in.string(), in.string())).stream()
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
