package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorSystem;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the persisted state of a metadata quorum member survives serialization. */
class RaftSerializerTest {

  private static ActorSystem system;
  private static Serialization serialization;

  @BeforeAll
  static void startSystem() {
    system =
        ActorSystem.create(
            "format",
            ConfigFactory.parseString("akka.actor.provider = local")
                .withFallback(ConfigFactory.parseResources("milena-akka.conf"))
                .withFallback(ConfigFactory.load()));
    serialization = SerializationExtension.get(system);
  }

  @AfterAll
  static void stopSystem() {
    TestKit.shutdownActorSystem(system);
  }

  static List<Object> persisted() {
    HardState hardState = new HardState(3, 1);
    Snapshot snapshot =
        new Snapshot(
            new LogPosition(7, 3), new Membership(Set.of(1, 2), Set.of(3)), new byte[] {4});
    List<Entry> entries =
        List.of(
            new Entry(8, 3, new EntryPayload.EpochStart()),
            new Entry(9, 3, new EntryPayload.Command(new byte[] {1, 2})),
            new Entry(10, 3, new EntryPayload.MembershipChanged(Membership.ofVoters(1))));
    return List.of(
        new Persist(5, Optional.of(hardState), OptionalLong.of(8), Optional.of(snapshot), entries),
        new StoredRaftState(hardState, snapshot, entries));
  }

  @ParameterizedTest
  @MethodSource("persisted")
  void roundTrips(Object object) {
    Serializer serializer = serialization.findSerializerFor(object);

    assertThat(serializer).isInstanceOf(RaftSerializer.class);
    assertThat(read(serializer, object)).isEqualTo(object);
  }

  @Test
  void rejectsTheFormatOfAnIncompatibleRelease() {
    assertThatThrownBy(() -> new RaftSerializer().fromBinary(new byte[] {2, 12, 2}, "message"))
        .hasMessageContaining("incompatible release");
  }

  private static Object read(Serializer writer, Object object) {
    return serialization
        .deserialize(
            writer.toBinary(object), writer.identifier(), Serializers.manifestFor(writer, object))
        .get();
  }
}
