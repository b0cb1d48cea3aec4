package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.security.Acl;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RevokedAclsTest {

  private static final Map<String, String> SETTINGS =
      Map.of(
          "authorizer.class.name",
          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users",
          "User:ANONYMOUS");

  private static final Acl REVOKED = read(ResourceType.TOPIC, "former", AclPermissionType.ALLOW);
  private static final Acl OF_GROUP = read(ResourceType.GROUP, "former", AclPermissionType.ALLOW);
  private static final Acl KEPT = read(ResourceType.TOPIC, "current", AclPermissionType.ALLOW);
  private static final Acl DENIED = read(ResourceType.TOPIC, "denied", AclPermissionType.DENY);
  private static final Acl LOCAL = read(ResourceType.TOPIC, "local", AclPermissionType.ALLOW);

  @Test
  void aPermissionThatWasRevokedWhileTheLinkWasDownIsRemoved(@TempDir Path directory)
      throws Exception {
    try (TestNode sourceNode = TestNode.start(directory.resolve("source"), SETTINGS);
        LinkedCluster source = new LinkedCluster(sourceNode.bootstrap())) {
      source.create("orders", 1, Map.of());
      sourceNode.submit(new MetadataCommand.CreateAcls(List.of(REVOKED, OF_GROUP, KEPT, DENIED)));
      try (TestNode node = TestNode.start(directory.resolve("mirror"), SETTINGS);
          LinkedCluster mirror = new LinkedCluster(node.bootstrap())) {
        node.submit(new MetadataCommand.CreateAcls(List.of(LOCAL)));
        mirror.link(0, "create dr --topics orders --from " + source.bootstrap);
        assertThat(node.image().security().acls()).contains(REVOKED, OF_GROUP, KEPT, DENIED);
        assertThat(
                MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(node.image()))
                    .topics()
                    .links())
            .isEqualTo(node.image().topics().links());
      }

      source
          .admin
          .deleteAcls(
              List.of(REVOKED, OF_GROUP, DENIED).stream()
                  .map(acl -> acl.toBinding().toFilter())
                  .toList())
          .all()
          .get();

      try (TestNode node = TestNode.start(directory.resolve("mirror"), SETTINGS)) {
        Await.until(() -> !node.image().security().acls().contains(REVOKED), "it is revoked");
        assertThat(node.image().security().acls()).containsOnly(KEPT, DENIED, LOCAL);
      }
    }
  }

  @Test
  void theRulesOfATopicThatIsNotCopiedAreKeptUntilItIsCopiedAgain() {
    Set<Acl> ours = Set.of(REVOKED, OF_GROUP);

    SourceAcls retired = SourceAcls.compare(ours, List.of(), ours, List.of());
    SourceAcls paused = SourceAcls.compare(ours, List.of(OF_GROUP), ours, List.of("other"));
    SourceAcls resumed =
        SourceAcls.compare(paused.known(), List.of(OF_GROUP), ours, List.of("orders"));

    assertThat(retired).isEqualTo(new SourceAcls(ours, List.of()));
    assertThat(paused).isEqualTo(new SourceAcls(ours, List.of()));
    assertThat(resumed).isEqualTo(new SourceAcls(Set.of(OF_GROUP), List.of(REVOKED)));
  }

  private static Acl read(ResourceType type, String user, AclPermissionType permission) {
    return new Acl(
        type, "orders", PatternType.LITERAL, "User:" + user, "*", AclOperation.READ, permission);
  }
}
