package io.milena.cluster.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.remote.RemoteActorRefProvider;
import com.typesafe.config.ConfigFactory;
import io.milena.cluster.runtime.AkkaHost;
import io.milena.node.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.Option;

/**
 * Tests the private classes and undocumented behavior of Akka that are listed in
 * docs/internals/akka.md. Akka's periodic membership tasks are effectively disabled, so only the
 * ticks that {@link FencingDowning} sends can make progress.
 */
@Tag("slow")
class AkkaInternalsTest {

  private final List<Cluster> members = new ArrayList<>();

  @AfterEach
  void stop() {
    members.forEach(member -> member.system().terminate());
    members.forEach(member -> member.system().getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void ticksRunGossipLeaderActionsAndFailureDetection() {
    Cluster first = join("127.0.0.1");
    Cluster second = join("127.0.0.1");

    awaitWithTicks(
        "the fenced member is unreachable",
        () -> {
          FencingFailureDetector.fence(first.failureDetector(), second.selfAddress());
          assertThat(first.state().getUnreachable()).contains(second.selfMember());
        });
  }

  @Test
  void ticksRemoveAMemberThatIsDown() {
    Cluster first = join("127.0.0.1");
    Cluster second = join("127.0.0.1");
    Cluster third = join("127.0.0.1");
    members.remove(third);
    third.system().terminate();
    var _ = third.system().getWhenTerminated().toCompletableFuture().join();

    first.down(third.selfAddress());
    Await.until(
        () -> first.state().members().exists(each -> each.status().equals(MemberStatus.down())),
        "the member is down");

    awaitWithTicks(
        "the member is removed",
        () -> {
          FencingFailureDetector.fence(first.failureDetector(), third.selfAddress());
          assertThat(second.state().getMembers()).hasSize(2);
        });
  }

  @Test
  void arteryResolvesEncodedHostNamesWithHostLookup() {
    // This is a form of 127.0.0.1 that the JVM resolves, but that a URI cannot contain.
    Cluster first = join("127.1");
    join("127.0.0.1");

    assertThat(first.selfAddress().getHost().orElseThrow()).endsWith(".invalid");
  }

  @Test
  void quarantinedMemberIsNotified() {
    Cluster first = join("127.0.0.1");
    Cluster second = join("127.0.0.1");
    CompletableFuture<String> eviction = new CompletableFuture<>();
    Adapter.spawnAnonymous(second.system(), RemovalDetector.quarantine(eviction));

    ((RemoteActorRefProvider) first.system().provider())
        .quarantine(
            second.selfAddress(), Option.apply(second.selfUniqueAddress().longUid()), "a test");

    // Each gossip message is rejected with another notification, in case the first was too early.
    awaitWithTicks("the quarantine is detected", () -> assertThat(eviction).isDone());
    assertThat(eviction.join()).endsWith("has quarantined it");
  }

  /** Starts a member, and waits until every member is up and knows it. */
  private Cluster join(String host) {
    ActorSystem system =
        ActorSystem.create(
            "milena",
            ConfigFactory.parseString(
                    """
                    akka.remote.artery.canonical.hostname = "%s"
                    akka.remote.artery.bind.hostname = "127.0.0.1"
                    akka.coordinated-shutdown.run-by-actor-system-terminate = off
                    akka.cluster {
                      downing-provider-class = ""
                      gossip-interval = 1h
                      leader-actions-interval = 1h
                      unreachable-nodes-reaper-interval = 1h
                    }
                    """
                        .formatted(AkkaHost.of(host)))
                .withFallback(ConfigFactory.parseResources("milena-akka.conf"))
                .withFallback(ConfigFactory.defaultReference())
                .resolve());
    Cluster member = Cluster.get(system);
    members.add(member);
    member.join(members.getFirst().selfAddress());
    awaitWithTicks(
        "all members are up",
        () ->
            assertThat(members)
                .allSatisfy(each ->
                    assertThat(each.state().getMembers())
                        .hasSize(members.size())
                        .allMatch(seen -> seen.status().equals(MemberStatus.up()))));
    return member;
  }

  private void awaitWithTicks(String description, Runnable assertion) {
    Await.await(description)
        .untilAsserted(() -> {
          members.forEach(FencingDowning::sendTicks);
          assertion.run();
        });
  }
}
