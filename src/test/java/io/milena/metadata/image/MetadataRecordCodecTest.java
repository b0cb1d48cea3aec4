package io.milena.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.UnreadableBytesException;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.metadata.image.security.SecurityImage;
import io.milena.metadata.image.security.SecurityRecord;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MetadataRecordCodecTest {

  private static final List<MetadataRecord> BASIC =
      List.of(
          new MetadataRecord.ClusterCreated(new Uuid(1, 2)),
          new MetadataRecord.NodeRegistered(
              new NodeImage(
                  3,
                  new Uuid(4, 5),
                  6,
                  List.of(new NodeImage.Endpoint("L", "h", 9092, "SSL")),
                  new NodeImage.ClusterAddress("c", 19092),
                  Optional.of("r"),
                  List.of(new Uuid(-1, -2)),
                  true,
                  false,
                  false,
                  Map.of(),
                  0,
                  NodeRole.COMBINED)),
          new MetadataRecord.NodeChanged(3, false, true),
          new MetadataRecord.ReplicaSetChanged(
              TestReplicaSets.of(1, List.of(3, 200), -1, 70, List.of())
                  .state(3, ReplicaState.ELIGIBLE)
                  .state(200, ReplicaState.RESTARTED)
                  .partitionEpoch(300)
                  .detached(true)
                  .build()),
          new MetadataRecord.ReplicaSetRemoved(2),
          new MetadataRecord.TopicCreated("tø", new Uuid(7, 8), true, List.of(0, 1, 0)),
          new MetadataRecord.PartitionsAdded(new Uuid(7, 8), List.of(1)),
          new MetadataRecord.TopicDeleted(new Uuid(7, 8)),
          new MetadataRecord.ConfigsChanged(
              new ConfigResource(ConfigResource.Type.TOPIC, "t"),
              Map.of("a", Optional.of("1"), "b", Optional.empty())),
          new MetadataRecord.ProducerIdsAllocated(Long.MAX_VALUE));

  private static final List<MetadataRecord> REASSIGNMENT =
      List.of(
          new MetadataRecord.ReplicaSetChanged(
              TestReplicaSets.of(4, List.of(5, 3, 200), 3, 1, List.of(3, 200))
                  .replicas(List.of(5, 3, 200), List.of(5), List.of(200))
                  .partitionEpoch(2)
                  .detached(true)
                  .build()),
          new MetadataRecord.PartitionsMoved(new Uuid(7, 8), Map.of(0, 4, 2, 5)),
          new MetadataRecord.NodeUnregistered(300),
          new MetadataRecord.FeatureChanged("f", (short) 7));

  private static final MetadataRecord OFFLINE =
      new MetadataRecord.ReplicaSetChanged(
          TestReplicaSets.of(5, List.of(3, 200), 3, 1, List.of(3))
              .replica(200, it -> it.withOffline(true))
              .partitionEpoch(2)
              .detached(true)
              .build());

  private static final MetadataRecord PLACED =
      new MetadataRecord.ReplicaSetChanged(
          TestReplicaSets.of(6, List.of(3, 200), 3, 1, List.of(3))
              .partitionEpoch(2)
              .placedLeader(200)
              .build());

  private static final MetadataRecord FEATURES =
      new MetadataRecord.NodeRegistered(
          new NodeImage(
              9,
              new Uuid(4, 5),
              6,
              List.of(),
              new NodeImage.ClusterAddress("c", 19092),
              Optional.empty(),
              List.of(),
              true,
              false,
              true,
              Map.of("f", new ClusterFeatures.Levels((short) 0, (short) 300)),
              0,
              NodeRole.COMBINED));

  private static final MetadataRecord HEAP =
      new MetadataRecord.NodeRegistered(
          new NodeImage(
              9,
              new Uuid(4, 5),
              6,
              List.of(),
              new NodeImage.ClusterAddress("c", 19092),
              Optional.empty(),
              List.of(),
              true,
              false,
              true,
              Map.of(),
              512L << 20,
              NodeRole.COMBINED));

  private static final List<MetadataRecord> SECURITY =
      Stream.of(
              new SecurityRecord.AclAdded(
                  new Acl(
                      ResourceType.TOPIC,
                      "t",
                      PatternType.PREFIXED,
                      "User:ana",
                      "*",
                      AclOperation.READ,
                      AclPermissionType.ALLOW)),
              new SecurityRecord.AclRemoved(
                  new Acl(
                      ResourceType.CLUSTER,
                      "kafka-cluster",
                      PatternType.LITERAL,
                      "User:*",
                      "10.0.0.1",
                      AclOperation.ALL,
                      AclPermissionType.DENY)),
              new SecurityRecord.ScramCredentialSet(
                  "ana",
                  ScramMechanism.SCRAM_SHA_512,
                  new ScramCredentialImage(
                      new byte[] {1, 2}, new byte[] {3}, new byte[] {4, 5, 6}, 4096)),
              new SecurityRecord.ScramCredentialRemoved("ana", ScramMechanism.SCRAM_SHA_256),
              new SecurityRecord.QuotaChanged(
                  new QuotaEntity(
                      Map.of("user", Optional.of("ana"), "client-id", Optional.empty())),
                  "producer_byte_rate",
                  OptionalDouble.of(0.1)),
              new SecurityRecord.QuotaChanged(
                  new QuotaEntity(Map.of("ip", Optional.of("10.0.0.1"))),
                  "connection_creation_rate",
                  OptionalDouble.empty()),
              new SecurityRecord.DelegationTokenSet(
                  new DelegationToken(
                      "id",
                      new KafkaPrincipal("User", "a:b"),
                      new KafkaPrincipal("User", "c"),
                      List.of(new KafkaPrincipal("User", "d")),
                      1,
                      2,
                      Long.MAX_VALUE)),
              new SecurityRecord.DelegationTokenRemoved("id"))
          .<MetadataRecord>map(MetadataRecord.SecurityChanged::new)
          .toList();

  private static final List<BalanceRecord> BALANCE =
      List.of(
          new BalanceRecord.ModeChanged(3, NodeMode.MAINTENANCE),
          new BalanceRecord.ModeChanged(300, NodeMode.DECOMMISSIONING),
          new BalanceRecord.PlacementMarked(new Uuid(7, 8), List.of(0, 200), PlacementMark.MANUAL),
          new BalanceRecord.PlacementMarked(new Uuid(7, 8), List.of(1), PlacementMark.ADJUSTED),
          new BalanceRecord.PlacementMarked(new Uuid(7, 8), List.of(0), PlacementMark.AUTOMATIC),
          new BalanceRecord.DirectoryRetired(new Uuid(5, 6)),
          new BalanceRecord.RebalanceChanged(2, List.of(3, 300)));

  private static final List<MetadataRecord> ONE_OF_EACH =
      Stream.of(
              BASIC,
              REASSIGNMENT,
              List.of(OFFLINE, PLACED, FEATURES, HEAP),
              SECURITY,
              BALANCE.stream().<MetadataRecord>map(MetadataRecord.BalanceChanged::new).toList())
          .flatMap(List::stream)
          .toList();

  private static byte[] encode(List<MetadataRecord> records) {
    return MetadataRecordCodec.encode(records, MetadataRecordCodec.NEWEST);
  }

  @ParameterizedTest
  @EnumSource
  void everyStateOfAReplicaRoundTrips(ReplicaState state) {
    ReplicaSetImage set =
        ReplicaSetImage.builder(7, List.of(3, 200))
            .state(200, state)
            .replica(3, replica -> replica.withVerified(true))
            .lossAcceptedEpoch(4)
            .unconfirmedEpoch(7)
            .build();
    List<MetadataRecord> records = List.of(new MetadataRecord.ReplicaSetChanged(set));
    assertThat(MetadataRecordCodec.decode(encode(records))).isEqualTo(records);
  }

  @Test
  void everyRecordTypeRoundTrips() {
    byte[] bytes = encode(ONE_OF_EACH);
    assertThat(MetadataRecordCodec.decode(bytes)).isEqualTo(ONE_OF_EACH);
    assertThat(encode(MetadataRecordCodec.decode(bytes))).isEqualTo(bytes);
  }

  @Test
  void securityImageIsRebuiltFromItsRecords() {
    SecurityImage image = SecurityImage.EMPTY;
    for (MetadataRecord record : SECURITY) {
      image = image.with(((MetadataRecord.SecurityChanged) record).change());
    }
    assertThat(image.acls()).hasSize(1);
    assertThat(image.delegationTokens()).isEmpty();
    MetadataImage whole = MetadataImage.EMPTY.withSecurity(image);

    assertThat(MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(whole)))
        .isEqualTo(whole);
  }

  @Test
  void balanceImageIsRebuiltFromItsRecords() {
    MetadataImage image = MetadataImage.EMPTY;
    for (BalanceRecord record : BALANCE) {
      image = image.withBalance(image.balance().with(record));
    }
    assertThat(image.balance().manual().get(new Uuid(7, 8)))
        .isEqualTo(Map.of(1, PlacementMark.ADJUSTED, 200, PlacementMark.MANUAL));
    assertThat(MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(image)))
        .isEqualTo(image);
  }

  @Test
  void rejectsTruncatedInputAndTrailingBytes() {
    byte[] bytes = encode(ONE_OF_EACH);
    for (int length = 0; length < bytes.length; length++) {
      byte[] truncated = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> MetadataRecordCodec.decode(truncated))
          .isInstanceOf(UnreadableBytesException.class);
    }
    byte[] longer = Arrays.copyOf(bytes, bytes.length + 1);
    assertThatThrownBy(() -> MetadataRecordCodec.decode(longer))
        .isInstanceOf(UnreadableBytesException.class)
        .hasMessageContaining("1 trailing bytes");
  }

  @Test
  void rejectsNewerVersionWithRemedy() {
    byte[] bytes = encode(ONE_OF_EACH);
    bytes[0] = MetadataRecordCodec.NEWEST + 1;
    assertThatThrownBy(() -> MetadataRecordCodec.decode(bytes))
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContaining("milena.formats.version 12 (this release supports up to 11)");
    byte[] image = MetadataRecordCodec.encodeImage(MetadataImage.EMPTY);
    image[0] = MetadataRecordCodec.NEWEST + 1;
    assertThatThrownBy(() -> MetadataRecordCodec.decodeImage(image))
        .isInstanceOf(UnsupportedFormatException.class);
  }

  @Test
  void rejectsOlderVersionWithRemedy() {
    assertThatThrownBy(() -> MetadataRecordCodec.decode(new byte[] {9, 0}))
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContainingAll("milena.formats.version 9", "cluster link");
  }

  @Test
  void fiveThousandPartitionsTakeAByteEach() {
    MetadataRecord topic =
        new MetadataRecord.TopicCreated("t", new Uuid(1, 1), false, Collections.nCopies(5000, 12));
    assertThat(encode(List.of(topic))).hasSizeLessThan(5050);
  }
}
