package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.Link;
import io.milena.metadata.image.security.Acl;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which settings and ACLs a link accepts and copies. */
class LinkSelectionTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "config.providers=secret",
        "sasl.kerberos.kinit.cmd=secret",
        "ssl.engine.factory.class=secret",
        "sasl.oauthbearer.token.endpoint.url=file:/secret",
        "sasl.jaas.config=com.sun.security.auth.module.JndiLoginModule required password='secret';",
        "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required secret",
        "security.protocol=sasl_ssl"
      })
  void unsafeClientSettingsAreRejectedWithoutBeingQuoted(String setting) {
    String[] parts = setting.split("=", 2);
    Link link =
        new Link(
            "l",
            "",
            Map.of(
                "bootstrap.servers", "kafka:9092", "sasl.mechanism", "PLAIN", parts[0], parts[1]),
            ".*",
            1,
            0);
    assertThatThrownBy(() -> LinkSettings.validate(link))
        .isInstanceOf(InvalidConfigurationException.class)
        .hasMessageNotContaining("secret");
  }

  @Test
  void anOperatorsOwnDenialIsCopiedAndNeverRemoved() {
    Acl own = LinkAcls.block("own").getLast();
    Set<Acl> acls = new HashSet<>(List.of(own, prefixed("bl"), prefixed("other")));
    List<String> topics = List.of("own", "blocked");
    acls.addAll(LinkAcls.missingBlocks(acls, topics));
    assertThat(LinkAcls.copied(acls, topics)).containsExactlyInAnyOrder(own, prefixed("bl"));
    assertThat(LinkAcls.blocks(acls, topics)).hasSameElementsAs(LinkAcls.block("blocked"));
  }

  private static Acl prefixed(String prefix) {
    return new Acl(
        ResourceType.TOPIC,
        prefix,
        PatternType.PREFIXED,
        "User:a",
        "*",
        AclOperation.READ,
        AclPermissionType.DENY);
  }

  @Test
  void defaultsAreCopiedUnlessTheyAreGuarantees() {
    MirroredSettings settings =
        MirroredSettings.of(
            List.of(
                setting("retention.ms", "-1", false),
                setting("min.insync.replicas", "1", false),
                setting("segment.bytes", "100", true),
                setting("remote.storage.enable", "true", true)),
            Map.of("retention.ms", "1000", "min.insync.replicas", "2"),
            Set.of());
    assertThat(settings.overrides()).isEqualTo(Map.of("retention.ms", "-1"));
    assertThat(settings.notes())
        .extracting(note -> note.split(" ")[0])
        .containsExactly("segment.bytes", "remote.storage.enable");
  }

  private static DescribeConfigsResourceResult setting(
      String name, String value, boolean isOverride) {
    return new DescribeConfigsResourceResult()
        .setName(name)
        .setValue(value)
        .setConfigSource(
            (isOverride
                    ? DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG
                    : DescribeConfigsResponse.ConfigSource.DEFAULT_CONFIG)
                .id());
  }
}
