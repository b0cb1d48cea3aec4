package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.network.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessControlMarkerTest {

  @Test
  void aSecuredNodeOpensOnlyOnRequest(@TempDir Path data) throws IOException {
    TestNode.start(data, Map.of("milena.secure", "true", "listeners", "SASL_SSL://127.0.0.1:0"))
        .close();

    assertRefusesToOpen(data);
    removeMarkerAsInEarlierReleases(data);
    assertRefusesToOpen(data);

    Files.write(data.resolve("access-control"), new byte[] {-1});
    assertThatThrownBy(() -> TestNode.start(data, Map.of()).close())
        .hasMessageContaining("access-control is corrupt");

    TestNode.start(data, Map.of("authorizer.class.name", "")).close();
    TestNode.start(data, Map.of()).close();
  }

  @Test
  void securingAnOpenNodeReplacesThePasswordOfItsAdministratorOnce(@TempDir Path data)
      throws Exception {
    try (TestNode open = TestNode.start(data)) {
      open.setPassword("admin", "set-by-anyone");
      open.setPassword("ana", "hers");
    }
    Map<String, String> secure = Map.of("milena.secure", "true");
    try (TestNode node = TestNode.start(data, secure)) {
      ClientAccess access = ClientAccess.administrator(node.bootstrap(), data);
      assertThatThrownBy(() -> usersSeenBy(access.as("admin", "set-by-anyone")))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
      assertThatThrownBy(() -> usersSeenBy(access.as("ana", "hers")))
          .hasCauseInstanceOf(ClusterAuthorizationException.class);
      assertThat(usersSeenBy(access)).containsOnly("admin", "ana");
      node.setPassword("admin", "chosen");
    }
    try (TestNode node = TestNode.start(data, secure)) {
      ClientAccess access = ClientAccess.administrator(node.bootstrap(), data);
      assertThat(usersSeenBy(access.as("admin", "chosen"))).containsOnly("admin", "ana");
    }
  }

  private static List<String> usersSeenBy(ClientAccess access) throws Exception {
    try (Admin admin = access.admin()) {
      return admin.describeUserScramCredentials().users().get();
    }
  }

  @Test
  void theAclsOfAnEarlierReleaseKeepItsNodeClosed(@TempDir Path data) throws Exception {
    Map<String, String> enforcing =
        Map.of(
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users",
            "User:ANONYMOUS");
    try (TestNode node = TestNode.start(data, enforcing);
        Admin admin = node.admin()) {
      var topic = new ResourcePattern(ResourceType.TOPIC, "salaries", PatternType.LITERAL);
      var entry =
          new AccessControlEntry("User:ana", "*", AclOperation.READ, AclPermissionType.ALLOW);
      admin.createAcls(List.of(new AclBinding(topic, entry))).all().get();
    }
    removeMarkerAsInEarlierReleases(data);

    assertRefusesToOpen(data);
    TestNode.start(data, enforcing).close();
  }

  @Test
  void aNodeThatRequiresCertificatesOpensOnlyOnRequest(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> mutual = new HashMap<>(new TestCertificates(directory, "ca").of("node"));
    mutual.put("listeners", "SSL://127.0.0.1:0");
    mutual.put("ssl.client.auth", "required");
    TestNode.start(data, mutual).close();

    assertRefusesToOpen(data);
    removeMarkerAsInEarlierReleases(data);
    assertRefusesToOpen(data);
    assertRefusesToOpen(data); // The first attempt has replaced the registration.

    TestNode.start(data, mutual).close();
    TestNode.start(data, Map.of("authorizer.class.name", "")).close();
  }

  private static void removeMarkerAsInEarlierReleases(Path data) throws IOException {
    Files.delete(data.resolve("access-control"));
  }

  private static void assertRefusesToOpen(Path data) {
    assertThatThrownBy(() -> TestNode.start(data, Map.of()).close())
        .hasMessageContainingAll("open its data to everybody", "-o authorizer.class.name=");
  }
}
