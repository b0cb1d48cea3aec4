package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.SerializationTestKit;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Adapter;
import akka.serialization.jackson.JacksonObjectMapperProvider;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import io.milena.CollidingNames;
import io.milena.metadata.actor.MetadataQuorum;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.raft.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests that every message between members of the metadata quorum survives serialization. */
class ClusterMessageFormatTest {

  private static ActorTestKit testKit;
  private static SerializationTestKit serialization;
  private static RecordSamples samples;
  private static ActorRef<MetadataQuorum.Command> member;

  @BeforeAll
  static void startSystem() {
    testKit =
        ActorTestKit.create(
            "format",
            ConfigFactory.parseString("akka.actor.provider = local\nakka.loglevel = WARNING")
                .withFallback(ConfigFactory.parseResources("milena-akka.conf"))
                .withFallback(ConfigFactory.load()));
    serialization = new SerializationTestKit(testKit.system());
    member = testKit.<MetadataQuorum.Command>createTestProbe().ref();
    samples = new RecordSamples(Map.of(ActorRef.class, member));
  }

  @AfterAll
  static void stopSystem() {
    testKit.shutdownTestKit();
  }

  private static void verify(Object message) {
    assertThat(serialization.verifySerialization(message, true)).isEqualTo(message);
  }

  @Test
  void everyCommandRoundTrips() {
    List<Object> commands = samples.all(MetadataCommand.class);
    assertThat(commands).hasSizeGreaterThanOrEqualTo(11);
    for (Object command : commands) {
      verify(new MetadataQuorum.Forward(member, 5, (MetadataCommand<?>) command, 2));
    }
  }

  @Test
  void mapWithCollidingKeysRoundTrips() {
    Map<String, String> configs = CollidingNames.jacksonMap();
    var topic = new MetadataCommand.NewTopic("t", 1, 1, Map.of(), configs, false);
    var command = new MetadataCommand.CreateTopics(List.of(topic), false);
    verify(new MetadataQuorum.Forward(member, 5, command, 2));
  }

  @Test
  void everyReplyRoundTrips() {
    List<Object> replies = samples.all(MetadataReply.class);
    assertThat(replies).hasSizeGreaterThanOrEqualTo(7);
    for (Object reply : replies) {
      verify(
          new MetadataQuorum.ForwardResponse(
              5, new MetadataQuorum.Decided((MetadataReply) reply), 1 << 20));
    }
    verify(new MetadataQuorum.ForwardResponse(5, new MetadataQuorum.Unavailable("why"), 0));
    verify(new MetadataQuorum.ForwardResponse(5, new MetadataQuorum.TooLarge("why"), 0));
  }

  @Test
  void everyRaftMessageRoundTrips() {
    List<Object> messages = samples.all(Message.class);
    assertThat(messages).hasSize(Message.class.getPermittedSubclasses().length);
    for (Object message : messages) {
      verify(new MetadataQuorum.Receive(3, (Message) message));
    }
  }

  @Test
  void leaderStatusRoundTrips() {
    ActorRef<MetadataQuorum.LeaderStatus> replyTo =
        testKit.<MetadataQuorum.LeaderStatus>createTestProbe().ref();
    verify(new MetadataQuorum.GetLeaderStatus(replyTo, 2));
    verify(samples.of(MetadataQuorum.LeaderStatus.class));
  }

  private static ObjectMapper cbor() {
    return JacksonObjectMapperProvider.get(Adapter.toClassic(testKit.system()))
        .getOrCreate("jackson-cbor", Optional.empty());
  }

  @Test
  void loadReportRoundTrips() {
    verify(new LoadBalancer.LoadReport(3, 1L << 40, Map.of(7, 1L << 33, 8, 100L), Set.of(7)));
    verify(new LoadBalancer.LoadReport(3, 9, Map.of(), Set.of()));
  }

  /** A node of a newer release may send more fields, and a node of an older release fewer. */
  @Test
  void toleratesUnknownAndMissingFields() throws Exception {
    ObjectMapper cbor = cbor();
    var command = (MetadataCommand.RegisterNode) samples.of(MetadataCommand.RegisterNode.class);
    ObjectNode message = cbor.valueToTree(command);
    message.put("newer", 7).putObject("clusterAddress").put("host", "h").put("newer", 7);
    message.remove("history");

    MetadataCommand<?> read =
        cbor.readValue(cbor.writeValueAsBytes(message), MetadataCommand.class);

    assertThat(read)
        .isInstanceOfSatisfying(
            MetadataCommand.RegisterNode.class,
            node -> {
              assertThat(node.incarnation()).isEqualTo(command.incarnation());
              assertThat(node.clusterAddress()).isEqualTo(new NodeImage.ClusterAddress("h", 0));
              assertThat(node.history()).isNull();
            });
  }

  @Test
  void everyRemoteMessageIsCovered() {
    assertThat(MetadataQuorum.Remote.class.getPermittedSubclasses())
        .containsExactlyInAnyOrder(
            MetadataQuorum.Receive.class,
            MetadataQuorum.Forward.class,
            MetadataQuorum.ForwardResponse.class,
            MetadataQuorum.GetLeaderStatus.class);
  }
}
