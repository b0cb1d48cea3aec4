package io.milena.broker.group.streams;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.heartbeat.Member;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's StreamsGroupMemberMetadata record, which describes one stream thread.
 *
 * @param topologyEpoch the epoch of the topology that the member runs
 * @param processId identifies the application instance, whose threads share a state directory
 * @param endpoint the instance's {@code application.server} for interactive queries, or null
 * @param tags the instance's {@code client.tag.*} settings
 */
record MemberMetadata(
    @Nullable String instanceId,
    @Nullable String rackId,
    String clientId,
    String clientHost,
    int rebalanceTimeoutMs,
    int topologyEpoch,
    String processId,
    @Nullable Endpoint endpoint,
    Map<String, String> tags)
    implements Member {

  static final RecordType TYPE = RecordType.named(19, GroupType.STREAMS, (in, _) -> read(in));

  /** The address at which an instance serves interactive queries. */
  record Endpoint(String host, int port) implements Comparable<Endpoint> {
    private static final Comparator<Endpoint> ORDER =
        Comparator.comparing(Endpoint::host).thenComparingInt(Endpoint::port);

    @Override
    public int compareTo(Endpoint other) {
      return ORDER.compare(this, other);
    }
  }

  /** Returns whether replacing this metadata with the other would not affect the assignment. */
  boolean isAssignedLike(MemberMetadata other) {
    return topologyEpoch == other.topologyEpoch
        && processId.equals(other.processId)
        && tags.equals(other.tags);
  }

  @Override
  public void write(RecordWriter out) {
    out.compactNullableString(instanceId)
        .compactNullableString(rackId)
        .compactString(clientId)
        .compactString(clientHost)
        .int32(rebalanceTimeoutMs)
        .int32(topologyEpoch)
        .compactString(processId)
        .int8(endpoint == null ? -1 : 1);
    if (endpoint != null) {
      out.compactString(endpoint.host()).int16((short) endpoint.port()).noTaggedFields();
    }
    StreamsRecords.writePairs(out, tags).noTaggedFields();
  }

  private static MemberMetadata read(RecordReader in) {
    return new MemberMetadata(
        in.compactNullableString(),
        in.compactNullableString(),
        in.compactString(),
        in.compactString(),
        in.int32(),
        in.int32(),
        in.compactString(),
        in.int8() < 0 ? null : readEndpoint(in),
        StreamsRecords.readPairs(in));
  }

  private static Endpoint readEndpoint(RecordReader in) {
    Endpoint endpoint = new Endpoint(in.compactString(), Short.toUnsignedInt(in.int16()));
    in.taggedFields();
    return endpoint;
  }
}
