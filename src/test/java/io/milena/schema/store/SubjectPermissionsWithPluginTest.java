package io.milena.schema.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.handler.Caller;
import io.milena.schema.Registry;
import io.milena.security.Authorizer;
import io.milena.security.Decision;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class SubjectPermissionsWithPluginTest {

  private record Client(
      KafkaPrincipal principal, Authorizer authorizer, InetSocketAddress clientAddress)
      implements Caller {}

  private record Plugin(Set<String> allowed) implements Authorizer {
    @Override
    public boolean allows(
        KafkaPrincipal user,
        InetAddress host,
        AclOperation operation,
        ResourceType type,
        String name) {
      return allowed.contains(name);
    }

    @Override
    public boolean allowsAny(
        KafkaPrincipal user, InetAddress host, AclOperation operation, ResourceType type) {
      return true;
    }

    @Override
    public Decision explain(
        KafkaPrincipal user,
        InetAddress host,
        AclOperation operation,
        ResourceType type,
        String name) {
      return new Decision.ByPlugin(allowed.contains(name), "Plugin");
    }
  }

  @Test
  void sharedSubjectIsVisibleOnlyIfThePluginAllowsIt() {
    Client client =
        new Client(
            KafkaPrincipal.ANONYMOUS,
            new Plugin(Set.of("orders", "com.shop.Public")),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    SubjectPermissions permissions = new SubjectPermissions(client, Registry.EMPTY);

    assertThat(permissions.isVisible("com.shop.Hidden")).isFalse();
    assertThat(permissions.isVisible("com.shop.Public")).isTrue();
    assertThat(permissions.isVisible("orders-com.shop.Order")).isTrue();
  }
}
