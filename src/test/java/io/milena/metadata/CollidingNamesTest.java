package io.milena.metadata;

import static io.milena.CollidingNames.assertNoExtraCost;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.AlterClientQuotas;
import io.milena.metadata.command.MetadataCommand.AlterConfigs;
import io.milena.metadata.command.MetadataCommand.AlterScramCredentials;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataCommand.CreateAcls;
import io.milena.metadata.command.MetadataCommand.QuotaChange;
import io.milena.metadata.command.MetadataCommand.QuotaChanges;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.security.AclRules;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Names with equal hash codes do not slow down decisions, their replay, or the next startup. */
@Tag("slow")
class CollidingNamesTest {
  private final MetadataImage empty = MetadataFixture.withNodes(1).image();

  /** Decides and replays a command, and returns the image as a restarted node loads it. */
  private MetadataImage stored(MetadataCommand<?> command) {
    var decision =
        MetadataCore.decide(empty, command, new DecisionContext(Map.of(), Uuid::randomUuid));
    var applied = MetadataReplay.apply(empty, empty.appliedIndex() + 1, decision.records());
    var loaded = MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(applied.image()));
    assertThat(MetadataReplay.everything(loaded).configs()).hasSize(loaded.configs().size());
    return loaded;
  }

  @Test
  @Tag("extended")
  void quotas() {
    var rate = List.of(new QuotaChange("producer_byte_rate", OptionalDouble.of(1)));
    assertNoExtraCost(names -> {
      var changes =
          names.stream()
              .map(name -> new QuotaEntity(Map.of("client-id", Optional.of(name))))
              .map(entity -> new QuotaChanges(entity, rate))
              .toList();
      assertThat(stored(new AlterClientQuotas(changes, false)).security().quotas())
          .hasSameSizeAs(names);
    });
  }

  @Test
  @Tag("extended")
  void groupConfigs() {
    var timeout = List.of(MetadataFixture.set("consumer.session.timeout.ms", "50000"));
    assertNoExtraCost(names -> {
      var changes =
          names.stream()
              .map(name -> new ConfigResource(ConfigResource.Type.GROUP, name))
              .map(group -> new ConfigChanges(group, timeout, false))
              .toList();
      assertThat(stored(new AlterConfigs(changes, false)).configs())
          .hasSize(empty.configs().size() + names.size());
    });
  }

  @Test
  void scramUsers() {
    var credential =
        Optional.of(new ScramCredentialImage(new byte[1], new byte[32], new byte[32], 4096));
    assertNoExtraCost(names -> {
      var changes =
          names.stream()
              .map(name -> new ScramChange(name, ScramMechanism.SCRAM_SHA_256, credential))
              .toList();
      assertThat(stored(new AlterScramCredentials(changes)).security().scramCredentials())
          .hasSameSizeAs(names);
    });
  }

  @Test
  void acls() {
    assertNoExtraCost(names -> {
      var acls =
          names.stream()
              .map(name ->
                  new Acl(
                      ResourceType.TOPIC,
                      name,
                      PatternType.LITERAL,
                      "User:" + name,
                      "*",
                      AclOperation.READ,
                      AclPermissionType.ALLOW))
              .toList();
      Set<Acl> loaded = stored(new CreateAcls(acls)).security().acls();
      assertThat(loaded).hasSameSizeAs(names);
      var _ = new AclRules(loaded, Set.of(), false);
    });
  }
}
