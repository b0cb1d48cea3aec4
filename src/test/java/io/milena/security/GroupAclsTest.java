package io.milena.security;

import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.Principals;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.security.oidc.TokenClaims;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupAclsTest {

  private static final InetAddress HERE = InetAddress.ofLiteral("10.0.0.1");
  private static final List<String> TOPICS = List.of("lobby", "news", "orders", "salaries");

  private final AclAuthorizer authorizer =
      authorizer(
          "ALLOW User:* salaries *",
          "ALLOW User:* lobby *",
          "ALLOW Group:* news *",
          "ALLOW Group:analysts orders *",
          "DENY Group:interns salaries *");

  /** Returns an authorizer of a cluster in which only bob has a password. */
  private static AclAuthorizer authorizer(String... rules) {
    ScramMechanism scram = ScramMechanism.SCRAM_SHA_256;
    List<SecurityRecord> changes = new ArrayList<>();
    changes.add(
        new SecurityRecord.ScramCredentialSet(
            "bob", scram, ScramPasswords.credential(scram, "secret")));
    for (String rule : rules) {
      String[] words = rule.split(" ");
      AclPermissionType permission = AclPermissionType.valueOf(words[0]);
      Acl acl = new Acl(TOPIC, words[2], PatternType.LITERAL, words[1], words[3], READ, permission);
      changes.add(new SecurityRecord.AclAdded(acl));
    }
    AclAuthorizer authorizer = new AclAuthorizer(Set.of(), false, Clock.system());
    var applied =
        MetadataReplay.apply(
            MetadataImage.EMPTY,
            1,
            changes.stream().<MetadataRecord>map(MetadataRecord.SecurityChanged::new).toList());
    authorizer.onImage(applied.delta(), applied.image());
    return authorizer;
  }

  /** Returns the readable topics, which must be the same after the request has been forwarded. */
  private String readable(KafkaPrincipal principal) {
    KafkaPrincipal forwarded =
        authorizer.deserialize(
            Principals.parse(principal.toString()), authorizer.serialize(principal));
    List<String> results =
        Stream.of(principal, forwarded)
            .map(each ->
                TOPICS.stream().filter(it -> authorizer.allows(each, HERE, READ, TOPIC, it)))
            .map(topics -> String.join(" ", topics.toList()))
            .toList();
    assertThat(results.getLast()).isEqualTo(results.getFirst());
    return results.getFirst();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {}                                    | lobby salaries
          {"groups": []}                        | lobby salaries
          {"groups": ["analysts"]}              | lobby news orders salaries
          {"groups": ["analysts", "interns"]}   | lobby news orders
          {"groups": ["*"]}                     | lobby news salaries
          {"groups": [{"name": "analysts"}]}    | lobby
          {"_claim_names": {"groups": "other"}} | lobby
          """)
  void theGroupsOfATokenAllowAndDeny(String claims, String topics) {
    String payload = Base64.getUrlEncoder().encodeToString(claims.getBytes(StandardCharsets.UTF_8));
    assertThat(readable(TokenClaims.of("." + payload + ".").principal("ana", "groups")))
        .isEqualTo(topics);
  }

  @Test
  void aUserIsNotTheGroupOfItsName() {
    assertThat(readable(Principals.user("analysts"))).isEqualTo("lobby salaries");
  }

  @Test
  void aDelegationTokenEscapesNoDenyOfAGroupThatItsOwnerMayBeIn() {
    assertThat(readable(new KafkaPrincipal("User", "ana", true))).isEqualTo("lobby");
    assertThat(readable(new KafkaPrincipal("User", "bob", true))).isEqualTo("lobby salaries");
  }

  @Test
  void groupsCountInDecisionsAboutAllResources() {
    AclAuthorizer byHost = authorizer("ALLOW Group:analysts orders 10.0.0.1");
    KafkaPrincipal ana = Principals.user("ana");
    KafkaPrincipal analyst = UserWithGroups.of(ana, List.of("analysts"));
    InetAddress elsewhere = InetAddress.ofLiteral("10.0.0.2");

    assertThat(byHost.allowsAny(analyst, HERE, READ, TOPIC)).isTrue();
    assertThat(byHost.allowsAny(ana, HERE, READ, TOPIC)).isFalse();
    assertThat(byHost.mayAllowMore(analyst, HERE, elsewhere)).isTrue();
    assertThat(byHost.mayAllowMore(ana, HERE, elsewhere)).isFalse();
  }
}
