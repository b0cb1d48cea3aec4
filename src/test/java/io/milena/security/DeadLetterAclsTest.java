package io.milena.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.security.Acl;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadLetterAclsTest {

  private static final KafkaPrincipal EVE = new KafkaPrincipal("User", "eve");

  /** A rule is ALLOW or DENY, and a name, which is a prefix if it ends with a plus sign. */
  @ParameterizedTest
  @CsvSource({
    "ALLOW __dlq.+,                   false, false",
    "ALLOW _+,                        false, false",
    "ALLOW __dlq.jobs,                false, false",
    "ALLOW *; DENY jobs,              false, false",
    "ALLOW *; DENY jo+,               false, false",
    "DENY jobs,                       true,  false",
    "ALLOW jobs,                      false, true",
    "ALLOW jo+,                       false, true",
    "ALLOW jobs; DENY __dlq.+,        false, true"
  })
  void automaticTopicHasExactlyThePermissionsOfItsSource(
      String rules, boolean isAllowedWithoutRule, boolean isAllowed) {
    Set<Acl> acls = new HashSet<>();
    for (String rule : rules.split("; ")) {
      String[] words = rule.split(" ");
      acls.add(
          new Acl(
              ResourceType.TOPIC,
              words[1].replace("+", ""),
              rule.endsWith("+") ? PatternType.PREFIXED : PatternType.LITERAL,
              EVE.toString(),
              "*",
              AclOperation.ALL,
              AclPermissionType.valueOf(words[0])));
    }
    AclRules decisions = new AclRules(acls, Set.of(), isAllowedWithoutRule);

    for (AclOperation operation : ResourceOperations.of(ResourceType.TOPIC)) {
      assertThat(List.of("jobs", "__dlq.jobs", "__dlq.__dlq.jobs"))
          .as("%s", operation)
          .map(name ->
              decisions
                  .decide(
                      EVE, InetAddress.getLoopbackAddress(), operation, ResourceType.TOPIC, name)
                  .isAllowed())
          .containsOnly(isAllowed);
    }
  }
}
