package io.milena.broker.configs;

import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_CONFIGURED_BY;
import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_COPY_RECORD;
import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.broker.TestConnection;
import io.milena.common.budget.TestMemory;
import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.node.monitoring.LogbackLevels;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DeadLetterPermissionsTest {

  private final DirectMetadata metadata = DirectMetadata.withNodes(1);
  private final Set<String> permissions = new HashSet<>();
  private final Authorizer authorizer =
      new Authorizer() {
        @Override
        public boolean allows(
            KafkaPrincipal principal,
            InetAddress host,
            AclOperation operation,
            ResourceType type,
            String name) {
          return type == ResourceType.GROUP
              || permissions.contains(principal.getName() + " " + operation + " " + name);
        }

        @Override
        public boolean allowsAny(
            KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
          return false;
        }
      };

  @Test
  void configuringADeadLetterTopicRequiresPermissionToWriteToIt() {
    assertThat(alter("ann", DLQ_TOPIC, "dlq.a")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

    permissions.add("ann WRITE dlq.a");
    assertThat(alter("ann", DLQ_TOPIC, "dlq.a")).isEqualTo(Errors.NONE);
    assertThat(alter("eve", DLQ_COPY_RECORD, "true")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(alter("eve", "share.delivery.count.limit", "3")).isEqualTo(Errors.NONE);
  }

  @Test
  void recordsAreCopiedOnlyFromTopicsThatTheConfiguringClientMayRead() {
    permissions.addAll(Set.of("CN=ann b WRITE dlq.a", "CN=ann b READ jobs", "eve WRITE dlq.e"));
    alter("CN=ann b", DLQ_TOPIC, "dlq.a");
    assertThat(mayCopy("jobs")).isTrue();
    assertThat(mayCopy("secret")).isFalse();

    alter("eve", DLQ_TOPIC, "dlq.e");
    assertThat(mayCopy("jobs")).isFalse();
  }

  @Test
  void lettersAreWrittenOnlyWhileTheConfiguringClientMayWrite() {
    permissions.add("ann WRITE dlq.a");
    alter("ann", DLQ_TOPIC, "dlq.a");
    DeadLetterConfig config = config();
    assertThat(DeadLetterPermissions.mayWrite(authorizer, config)).isTrue();

    permissions.clear();
    assertThat(DeadLetterPermissions.mayWrite(authorizer, config)).isFalse();
  }

  @Test
  void storedIdentityCannotBeForgedAndIsRemovedWithTheTopic() {
    permissions.add("eve WRITE dlq.e");
    alter("eve", DLQ_TOPIC, "dlq.e");
    assertThat(alter("eve", DLQ_CONFIGURED_BY, "127.0.0.1  User admin"))
        .isEqualTo(Errors.INVALID_CONFIG);

    alter("eve", DLQ_TOPIC, null);
    assertThat(metadata.image().overrides(new ConfigResource(ConfigResource.Type.GROUP, "g")))
        .isEmpty();
  }

  private boolean mayCopy(String topic) {
    return DeadLetterPermissions.mayCopy(authorizer, config(), topic);
  }

  private DeadLetterConfig config() {
    return new GroupConfigCache(metadata::image, Map.of()).of("g").share().deadLetters();
  }

  /** Sets a configuration of the group, or deletes it if the value is null. */
  private Errors alter(String user, String name, @Nullable String value) {
    AlterConfigsResource resource =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName("g");
    resource
        .configs()
        .add(
            new AlterableConfig()
                .setName(name)
                .setValue(value)
                .setConfigOperation((value == null ? OpType.DELETE : OpType.SET).id()));
    IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    IncrementalAlterConfigsResponseData response =
        TestConnection.onInsideListener()
            .with(authorizer)
            .as(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user))
            .send(
                new IncrementalAlterConfigsHandler(
                    metadata,
                    ConfigCheck.NONE,
                    new GroupConfigBudget(TestMemory.ofNode()),
                    new LogLevelAlteration(1, LogbackLevels.ofProcess())),
                1,
                request);
    return Errors.forCode(response.responses().getFirst().errorCode());
  }
}
