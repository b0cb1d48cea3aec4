package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.AclFilter;
import io.milena.metadata.command.MetadataCommand.QuotaChange;
import io.milena.metadata.command.MetadataCommand.QuotaChanges;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataReply.ItemResults;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class SecurityRulesTest {

  private static final KafkaPrincipal ANA = new KafkaPrincipal("User", "ana");

  private final MetadataFixture group = MetadataFixture.withNodes(1);

  private static Acl acl(ResourceType type, String name, String principal) {
    return new Acl(
        type,
        name,
        PatternType.LITERAL,
        principal,
        "*",
        AclOperation.READ,
        AclPermissionType.ALLOW);
  }

  private static AclFilter ofTopic(String name) {
    return new AclFilter(
        ResourceType.TOPIC,
        name,
        PatternType.MATCH,
        null,
        null,
        AclOperation.ANY,
        AclPermissionType.ANY);
  }

  private static List<Errors> errors(ItemResults<?> results) {
    return results.results().stream().map(MetadataReply.ItemResult::error).toList();
  }

  @Test
  void validatesEachAclIndependentlyAndStoresItOnce() {
    Acl good = acl(ResourceType.TOPIC, "orders", "User:ana");
    ItemResults<String> results =
        group.submit(
            new MetadataCommand.CreateAcls(
                List.of(
                    good,
                    acl(ResourceType.CLUSTER, "mine", "User:ana"),
                    acl(ResourceType.TOPIC, "", "User:ana"),
                    acl(ResourceType.TOPIC, "orders", "ana"),
                    acl(ResourceType.ANY, "orders", "User:ana"),
                    good)));
    assertThat(errors(results))
        .containsExactly(
            Errors.NONE,
            Errors.INVALID_REQUEST,
            Errors.INVALID_REQUEST,
            Errors.INVALID_REQUEST,
            Errors.INVALID_REQUEST,
            Errors.NONE);
    assertThat(group.lastRecords()).hasSize(1);
    assertThat(group.image().security().acls()).containsExactly(good);
  }

  @Test
  void returnsMatchesForEachFilter() {
    Acl one = acl(ResourceType.TOPIC, "orders", "User:ana");
    Acl all = acl(ResourceType.TOPIC, "*", "User:ben");
    Acl other = acl(ResourceType.TOPIC, "payments", "User:ana");
    group.submit(new MetadataCommand.CreateAcls(List.of(one, all, other)));
    MetadataReply.AclsDeleted deleted =
        group.submit(
            new MetadataCommand.DeleteAcls(List.of(ofTopic("orders"), ofTopic("refunds"))));
    assertThat(deleted.filters().getFirst().acls()).containsExactlyInAnyOrder(one, all);
    assertThat(deleted.filters().getLast().acls()).containsExactly(all);
    assertThat(group.image().security().acls()).containsExactly(other);
  }

  private static ScramChange change(String user, ScramMechanism mechanism, int iterations) {
    return new ScramChange(
        user,
        mechanism,
        iterations == 0
            ? Optional.empty()
            : Optional.of(
                new ScramCredentialImage(new byte[1], new byte[2], new byte[3], iterations)));
  }

  @Test
  void changesToOneUserAreAtomic() {
    ItemResults<String> results =
        group.submit(
            new MetadataCommand.AlterScramCredentials(
                List.of(
                    change("ana", ScramMechanism.SCRAM_SHA_256, 4096),
                    change("ben", ScramMechanism.SCRAM_SHA_256, 4096),
                    change("ana", ScramMechanism.SCRAM_SHA_512, 16384),
                    change("ben", ScramMechanism.SCRAM_SHA_512, 4095),
                    change("cem", ScramMechanism.SCRAM_SHA_512, 0),
                    change("dan", ScramMechanism.SCRAM_SHA_512, 5000),
                    change("dan", ScramMechanism.SCRAM_SHA_512, 5000),
                    change("", ScramMechanism.SCRAM_SHA_512, 5000),
                    change("eva", ScramMechanism.UNKNOWN, 5000))));
    assertThat(errors(results))
        .containsExactly(
            Errors.NONE,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.RESOURCE_NOT_FOUND,
            Errors.DUPLICATE_RESOURCE,
            Errors.UNACCEPTABLE_CREDENTIAL,
            Errors.UNSUPPORTED_SASL_MECHANISM);
    assertThat(group.image().security().scramCredentials()).containsOnlyKeys("ana");
    group.submit(
        new MetadataCommand.AlterScramCredentials(
            List.of(
                change("ana", ScramMechanism.SCRAM_SHA_256, 0),
                change("ana", ScramMechanism.SCRAM_SHA_512, 0))));
    assertThat(group.image().security().scramCredentials()).isEmpty();
  }

  private Errors quota(Map<String, Optional<String>> entity, String quota, double value) {
    return errors(
            group.submit(
                new MetadataCommand.AlterClientQuotas(
                    List.of(
                        new QuotaChanges(
                            new QuotaEntity(entity),
                            List.of(new QuotaChange(quota, OptionalDouble.of(value))))),
                    false)))
        .getFirst();
  }

  @Test
  void acceptsQuotasOnlyForSupportedEntities() {
    Map<String, Optional<String>> ana = Map.of("user", Optional.of("ana"));
    Map<String, Optional<String>> address = Map.of("ip", Optional.of("10.0.0.1"));
    assertThat(quota(ana, "producer_byte_rate", 1 << 20)).isEqualTo(Errors.NONE);
    assertThat(quota(ana, "request_percentage", 12.5)).isEqualTo(Errors.NONE);
    assertThat(quota(address, "connection_creation_rate", 5)).isEqualTo(Errors.NONE);
    for (Errors rejected :
        List.of(
            quota(ana, "producer_byte_rate", 0.5),
            quota(ana, "producer_byte_rate", 0),
            quota(ana, "request_percentage", Double.NaN),
            quota(ana, "connection_creation_rate", 5),
            quota(address, "connection_creation_rate", 1L << 32),
            quota(Map.of("ip", Optional.of("a host")), "connection_creation_rate", 5),
            quota(
                Map.of("ip", Optional.empty(), "user", Optional.empty()), "request_percentage", 5),
            quota(Map.of("user", Optional.of("")), "request_percentage", 5),
            quota(Map.of("group", Optional.of("g")), "request_percentage", 5),
            quota(Map.of(), "request_percentage", 5))) {
      assertThat(rejected).isEqualTo(Errors.INVALID_REQUEST);
    }
    assertThat(group.image().security().quotas())
        .containsOnlyKeys(new QuotaEntity(ana), new QuotaEntity(address));
  }

  @Test
  void removesExpiredTokensWhenTokenIsCreated() {
    group.submit(new MetadataCommand.CreateDelegationToken(token("a", 1, 50)));
    group.submit(new MetadataCommand.CreateDelegationToken(token("b", 1, 90)));
    group.submit(new MetadataCommand.ChangeDelegationToken("a", Optional.of(60L)));
    group.submit(new MetadataCommand.CreateDelegationToken(token("c", 61, 90)));
    assertThat(group.image().security().delegationTokens()).containsOnlyKeys("b", "c");
    assertThat(
            group.submit(new MetadataCommand.ChangeDelegationToken("a", Optional.of(99L))).error())
        .isEqualTo(Errors.DELEGATION_TOKEN_NOT_FOUND);
  }

  @Test
  void limitsNumberOfTokens() {
    DelegationToken large =
        new DelegationToken("large", ANA, ANA, Collections.nCopies(1_000, ANA), 1, 90, 100);
    assertThat(group.submit(new MetadataCommand.CreateDelegationToken(large)).error())
        .isEqualTo(Errors.POLICY_VIOLATION);
    for (int i = 0; i < 1_010; i++) {
      group.submit(new MetadataCommand.CreateDelegationToken(token("t" + i, 1, 90)));
    }
    assertThat(group.image().security().delegationTokens()).hasSize(1_000);
  }

  private static DelegationToken token(String id, long issuedMs, long expiresMs) {
    return new DelegationToken(id, ANA, ANA, List.of(), issuedMs, expiresMs, 100);
  }
}
