package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.security.Acl;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.node.settings.StartupException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the management of users, ACLs and quotas with the standard Admin client, including across a
 * restart.
 */
@Timeout(60)
class SecurityAdminTest {

  private static final String AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final AclBinding READ =
      new AclBinding(
          new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.PREFIXED),
          new AccessControlEntry("User:ana", "*", AclOperation.READ, AclPermissionType.ALLOW));
  private static final ClientQuotaEntity ANA =
      new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "ana"));

  @TempDir Path data;

  @Test
  void usersAclsAndQuotasSurviveRestart() throws Exception {
    Path users = Files.writeString(data.resolve("users"), "admin=first\n");
    Map<String, String> settings =
        Map.of(
            "authorizer.class.name",
            AUTHORIZER,
            "super.users",
            "User:admin;User:ANONYMOUS",
            "milena.users.file",
            users.toString());
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin()) {
      admin.createAcls(List.of(READ)).all().get();
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion(
                      "ana", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192), "secret"),
                  new UserScramCredentialUpsertion(
                      "ben",
                      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
                      "secret")))
          .all()
          .get();
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialDeletion("ben", ScramMechanism.SCRAM_SHA_512)))
          .all()
          .get();
      admin
          .alterClientQuotas(
              List.of(
                  new ClientQuotaAlteration(
                      ANA, List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1024.0)))))
          .all()
          .get();
    }
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin()) {
      assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(READ);
      assertThat(admin.describeUserScramCredentials().all().get())
          .containsOnlyKeys("admin", "ana")
          .hasEntrySatisfying(
              "ana",
              ana ->
                  assertThat(ana.credentialInfos())
                      .containsExactly(
                          new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192)));
      assertThat(
              admin
                  .describeClientQuotas(
                      ClientQuotaFilter.containsOnly(
                          List.of(ClientQuotaFilterComponent.ofEntityType(ClientQuotaEntity.USER))))
                  .entities()
                  .get())
          .isEqualTo(Map.of(ANA, Map.of("consumer_byte_rate", 1024.0)));
      assertThat(admin.deleteAcls(List.of(READ.toFilter())).all().get()).containsExactly(READ);
      assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).isEmpty();
    }
  }

  private static Acl allow(ResourceType type, String name, AclOperation operation) {
    return new Acl(
        type,
        name,
        PatternType.PREFIXED,
        "User:ANONYMOUS",
        "*",
        operation,
        AclPermissionType.ALLOW);
  }

  /**
   * The inter-node requests made on the client's behalf need no ACLs, because nodes are always
   * authorized.
   */
  @Test
  void minimalAclsAllowTransactionsAndGroupsAcrossNodes() throws Exception {
    Map<String, String> settings = Map.of("authorizer.class.name", AUTHORIZER);
    try (TestNode first = TestNode.start(data.resolve("1"), settings)) {
      String[] address = first.bootstrap().split(":");
      InetSocketAddress listener = new InetSocketAddress(address[0], Integer.parseInt(address[1]));
      // The response contains the cluster secret, which grants full access.
      assertThatThrownBy(() ->
              PrivateClient.ANONYMOUS.call(
                  listener,
                  PrivateApiKeys.CLUSTER_INFO,
                  ClusterInfoApi.RPC.version(),
                  ByteBuffer.allocate(0),
                  20_000))
          .hasMessageContaining("closed the connection");
      Acl ofJoiningNodes =
          new Acl(
              ResourceType.CLUSTER,
              "kafka-cluster",
              PatternType.LITERAL,
              "User:ANONYMOUS",
              "*",
              AclOperation.CLUSTER_ACTION,
              AclPermissionType.ALLOW);
      first
          .node()
          .metadata()
          .service()
          .submit(new MetadataCommand.CreateAcls(List.of(ofJoiningNodes)))
          .toCompletableFuture()
          .get();
      Map<String, String> joining = new HashMap<>(settings);
      joining.put("milena.cluster.join", first.bootstrap());
      try (TestNode second = TestNode.start(data.resolve("2"), joining)) {
        List<Acl> acls =
            List.of(
                allow(ResourceType.TOPIC, "orders", AclOperation.CREATE),
                allow(ResourceType.TOPIC, "orders", AclOperation.WRITE),
                allow(ResourceType.TOPIC, "orders", AclOperation.READ),
                allow(ResourceType.TRANSACTIONAL_ID, "shop", AclOperation.WRITE),
                allow(ResourceType.GROUP, "billing", AclOperation.READ));
        first
            .node()
            .metadata()
            .service()
            .submit(new MetadataCommand.CreateAcls(acls))
            .toCompletableFuture()
            .get();
        Await.until(
            () -> second.node().metadata().service().image().security().acls().size() == 6,
            "the rules at the second node");
        try (Admin admin = second.admin()) {
          admin.createTopics(List.of(new NewTopic("orders", 6, (short) 1))).all().get();
          assertThatThrownBy(() ->
                  admin.createTopics(List.of(new NewTopic("payments", 1, (short) 1))).all().get())
              .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        try (var producer = second.producer(Map.of("transactional.id", "shop-1"))) {
          producer.initTransactions();
          producer.beginTransaction();
          for (int partition = 0; partition < 6; partition++) {
            producer.send(new ProducerRecord<>("orders", partition, "key", "value"));
          }
          producer.commitTransaction();
        }
        try (var consumer =
            first.consumer(Map.of("group.id", "billing", "isolation.level", "read_committed"))) {
          consumer.subscribe(List.of("orders"));
          AtomicInteger read = new AtomicInteger();
          Await.until(
              () -> read.addAndGet(consumer.poll(Duration.ofMillis(100)).count()) == 6,
              "all records");
          consumer.commitSync();
        }
      }
    }
  }

  @Test
  void deniesCreateAclsWithoutPermission() {
    try (TestNode node = TestNode.start(data, Map.of("authorizer.class.name", AUTHORIZER));
        Admin admin = node.admin()) {
      assertThatThrownBy(() -> admin.createAcls(List.of(READ)).all().get())
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(ClusterAuthorizationException.class);
    }
  }

  @Test
  void withoutAnAuthorizerThereAreNoAcls() {
    try (TestNode node = TestNode.start(data);
        Admin admin = node.admin()) {
      assertThatThrownBy(() -> admin.createAcls(List.of(READ)).all().get())
          .hasCauseInstanceOf(SecurityDisabledException.class);
    }
  }

  @Test
  void rejectsUnknownAuthorizerAndSuggestsStandardAuthorizer() {
    assertThatThrownBy(
            () -> TestNode.start(data, Map.of("authorizer.class.name", "com.example.Authorizer")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("com.example.Authorizer")
        .hasMessageContaining(AUTHORIZER);
  }
}
