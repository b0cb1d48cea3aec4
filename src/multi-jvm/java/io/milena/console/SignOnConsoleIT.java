package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/operations/single-sign-on.md with Keycloak, whose user is also called admin. */
@Timeout(480)
@Tag("whole-list")
class SignOnConsoleIT {

  private static final String SIGN_ON = "Log in with single sign-on";
  private static final String CREDENTIAL = "sessionStorage.getItem('milena.login')";

  @TempDir Path directory;

  @Test
  void aUserOfKeycloakHasThePermissionsOfItsGroups() throws Exception {
    try (Keycloak keycloak = new Keycloak(directory);
        TestNode node = TestNode.start(directory.resolve("data"), settings(keycloak));
        Visitor visitor = new Visitor(directory, node.http())) {
      node.setPassword("admin", "local");
      grantDuringAnOutage(visitor);

      keycloak.start(node.http() + "/console/");
      visitor.open("/topics?filter=r");
      visitor.press(SIGN_ON);
      logInAtKeycloak(visitor);
      visitor.sees("oidc:admin at node 1", "orders");
      assertThat(visitor.text()).doesNotContain("salaries", "Users and ACLs");
      assertThat(visitor.evaluate("location.href").asText())
          .isEqualTo(node.http() + "/console/#/topics?filter=r");
      visitor.press("Your groups");
      visitor.sees("analysts, interns");
      var _ = visitor.takeErrors();
      visitor.inspect("signed-on");
      assertThat(whoami(node, keycloak))
          .containsPattern("User:oidc:service-account-reports +analysts");

      // The open view ends with the ID token, and the console continues with a new one.
      String first = visitor.evaluate(CREDENTIAL).asText();
      Await.until(() -> !visitor.evaluate(CREDENTIAL).asText().equals(first), "a renewal");
      visitor.open("/topics/orders", "in 1 partition");
      String last = visitor.evaluate(CREDENTIAL).asText();
      assertThat(status(visitor, last)).isEqualTo(200);

      visitor.press("Log out");
      visitor.sees("Log in to Milena");
      assertThat(status(visitor, last)).isEqualTo(401);
      // Keycloak requires the password again, so its own session has ended too.
      visitor.press(SIGN_ON);
      logInAtKeycloak(visitor);
      visitor.sees("oidc:admin at node 1");

      keycloak.stop();
      visitor.sees("Your session has ended", SIGN_ON);
    }
  }

  private static Map<String, String> settings(Keycloak keycloak) {
    Map<String, String> settings = new HashMap<>();
    settings.put("milena.secure", "true");
    settings.put("listeners", "SASL_SSL://127.0.0.1:0");
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("milena.oidc.issuer", keycloak.issuer());
    settings.put("milena.oidc.client-id", "milena-console");
    settings.put("milena.oidc.client-secret", "of-the-console");
    settings.put("milena.oidc.user-claim", "preferred_username");
    settings.put("milena.oidc.ca-file", keycloak.caFile().toString());
    settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER");
    settings.put("sasl.oauthbearer.expected.audience", "milena");
    return settings;
  }

  private static void grantDuringAnOutage(Visitor visitor) throws Exception {
    visitor.open("/topics");
    visitor.press(SIGN_ON);
    visitor.sees("is unavailable", "use a password");
    assertThat(visitor.takeErrors()).allMatch(each -> each.matches(".*(401|503).*"));
    visitor.inspect("sign-on");
    visitor.type("User", "admin");
    visitor.type("Password", "local");
    visitor.enter();
    visitor.sees("admin at node 1");
    for (String topic : List.of("salaries", "orders")) {
      visitor.open("/topics");
      visitor.press("New topic");
      visitor.type("Name", topic);
      visitor.enter();
      visitor.sees("in 1 partition");
    }
    visitor.open("/access");
    visitor.openDialog("New ACL");
    visitor.type("User", "Group:analysts");
    visitor.type("Name", "*");
    visitor.enter();
    visitor.sees("Group:analysts Allow Read Topic *");
    visitor.openDialog("New ACL");
    visitor.type("User", "Group:interns");
    visitor.choose("Permission", 'd');
    visitor.type("Name", "salaries");
    for (char letter : "all".toCharArray()) {
      visitor.choose("Operation", letter);
    }
    visitor.type("Host", "*");
    visitor.enter();
    visitor.sees("Group:interns Deny");
    visitor.type("User to check", "User:oidc:admin");
    visitor.type("Groups of the user", "analysts; interns");
    visitor.type("Resource name", "salaries");
    visitor.enter();
    visitor.sees("Denied:", "Deny Group:interns All on topic salaries");
    visitor.press("Log out");
    visitor.sees("Log in to Milena");
  }

  private static void logInAtKeycloak(Visitor visitor) throws Exception {
    visitor.sees("Sign in to your account");
    visitor.type("Username or email", "admin");
    visitor.type("Password", "at-the-company");
    visitor.enter();
  }

  private static int status(Visitor visitor, String credential) throws Exception {
    return visitor
        .evaluate(
            "fetch('../session', {headers: {Authorization: '%s', 'X-Requested-With': 'test'}}).then(it => it.status)"
                .formatted(credential))
        .asInt();
  }

  /** Runs a command as an application, with Kafka's own client of the token endpoint. */
  private String whoami(TestNode node, Keycloak keycloak) throws Exception {
    String tokens = keycloak.issuer() + "/protocol/openid-connect/token";
    System.getProperties()
        .merge(
            "org.apache.kafka.sasl.oauthbearer.allowed.urls",
            tokens,
            (old, _) -> old + "," + tokens);
    Path settings =
        Files.writeString(
            directory.resolve("reports.properties"),
            """
            security.protocol=SASL_SSL
            ssl.truststore.type=PEM
            ssl.truststore.location=%s
            sasl.mechanism=OAUTHBEARER
            sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
            sasl.oauthbearer.token.endpoint.url=%s
            sasl.oauthbearer.client.credentials.client.id=reports
            sasl.oauthbearer.client.credentials.client.secret=of-the-reports
            sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
            ssl.truststore.type="PEM" ssl.truststore.location="%s";
            """
                .formatted(
                    directory.resolve("data/security/trusted.pem"), tokens, keycloak.caFile()));
    return Commands.run(
        0,
        "users",
        "whoami",
        "--bootstrap",
        node.bootstrap(),
        "--command-config",
        settings.toString());
  }
}
