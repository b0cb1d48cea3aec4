package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import akka.remote.artery.Association;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.feature.Feature;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.testing.process.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a node whose actor system the metadata leader quarantines before the node has registered.
 */
@Timeout(90)
class QuarantinedStartupTest {

  @Test
  void nodeReplacesItsActorSystemAndJoins(@TempDir Path data) throws Exception {
    try (TestNode leader = TestNode.start(data.resolve("node-1"))) {
      int port = FreePorts.next();
      Map<String, String> settings =
          Map.of(
              "milena.cluster.join",
              leader.bootstrap(),
              "milena.cluster.port",
              Integer.toString(port));
      List<Feature> features = new ArrayList<>(Features.ALL);
      // A node creates its features after its actor systems, and before it registers.
      features.add(_ -> {
        quarantineSecondNode(leader.node(), port);
        return new Feature.Service() {};
      });

      Node second = Node.start(TestNode.config(data.resolve("node-2"), settings), features);
      try {
        Await.await("node 2 has joined the Akka cluster")
            .untilAsserted(() ->
                assertThat(Cluster.get(second.clusterSystem()).selfMember().status())
                    .isEqualTo(MemberStatus.up()));
      } finally {
        second.stop();
      }
    }
  }

  private static void quarantineSecondNode(Node leader, int port) {
    Cluster cluster = Cluster.get(leader.clusterSystem());
    Address own = cluster.selfAddress();
    String host = own.getHost().orElseThrow();
    Await.until(
        () -> DuplicateNodeCheck.runsAt(new ClusterAddress(host, port), 2, leader.clusterSystem()),
        "the two systems have completed their handshake");
    var provider = (RemoteActorRefProvider) cluster.system().provider();
    Association association =
        ((ArteryTransport) provider.transport())
            .association(new Address(own.protocol(), own.system(), host, port));
    association.quarantine("a test");
    assertThat(association.associationState().isQuarantined()).isTrue();
  }
}
