package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AclEndpointTest {

  private static final String QUERY =
      "/acls/explain?user=ana&operation=Write&resource=topic&name=orders";
  private static final String AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  @TempDir private Path data;

  private TestNode start(String superUsers) {
    return TestNode.start(
        data,
        Map.of(
            "milena.http",
            "127.0.0.1:0",
            "authorizer.class.name",
            AUTHORIZER,
            "super.users",
            superUsers));
  }

  @Test
  void reportsWhatIsMissing() throws Exception {
    try (TestNode node = start("User:ANONYMOUS;User:root");
        HttpClients http = new HttpClients(node.http())) {
      JsonNode denied = Responses.JSON.readTree(http.get(QUERY).body());
      assertThat(denied.get("allowed").asBoolean()).isFalse();
      assertThat(denied.get("remedy").asText())
          .isEqualTo("bin/milena acls add --user ana --operation Write --topic orders");
      JsonNode allowed = Responses.JSON.readTree(http.get(QUERY.replace("ana", "root")).body());
      assertThat(allowed.get("allowed").asBoolean()).isTrue();
      assertThat(http.get(QUERY.replace("Write", "Wriet")).statusCode()).isEqualTo(400);
    }
  }

  @Test
  void aclsForNetworksAllowAndDeny() throws Exception {
    try (TestNode node = start("User:ANONYMOUS");
        Admin admin = node.admin();
        HttpClients http = new HttpClients(node.http())) {
      node.setPassword("ana", "secret");
      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      var read = HttpClients.as("ana", "secret", http.request("/records?topic=orders"));
      createAcl(admin, "10.0.0.0/8", AclPermissionType.ALLOW);
      assertThat(http.bytes(read).statusCode()).isEqualTo(403);
      createAcl(admin, "127.0.0.0/8", AclPermissionType.ALLOW);
      assertThat(http.bytes(read).statusCode()).isEqualTo(200);
      createAcl(admin, "127.0.0.0/24", AclPermissionType.DENY);
      assertThat(http.bytes(read).statusCode()).isEqualTo(403);

      String query = QUERY.replace("Write", "Read");
      assertThat(http.get(query + "&host=127.0.0.1").body())
          .contains("\"allowed\":false", "from 127.0.0.0/24");
      assertThat(http.get(query + "&host=127.0.1.1").body()).contains("\"allowed\":true");
      assertThat(http.get(query).body()).contains("specify the host");
      for (String host : List.of("10.0.0.0/33", "::/129", "", "localhost")) {
        assertThatThrownBy(() -> createAcl(admin, host, AclPermissionType.DENY))
            .as(host)
            .hasCauseInstanceOf(InvalidRequestException.class);
      }
    }
  }

  private static void createAcl(Admin admin, String host, AclPermissionType permission)
      throws Exception {
    admin
        .createAcls(
            List.of(
                new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                    new AccessControlEntry("User:ana", host, AclOperation.READ, permission))))
        .all()
        .get();
  }

  @Test
  void usersAndAclsCreatedOverHttpApplyUntilDeleted() throws Exception {
    try (TestNode node = start("User:ANONYMOUS");
        HttpClients http = new HttpClients(node.http())) {
      String json = "application/json";
      assertThat(http.send("PUT", "/users/ana", json, "{}").statusCode()).isEqualTo(400);
      http.send("PUT", "/users/ana", json, "{\"password\": \"sécret\"}");
      assertThat(http.get("/users").body())
          .contains("[{\"name\":\"ana\",\"mechanisms\":[\"SCRAM-SHA-256\",\"SCRAM-SHA-512\"]}]");
      var byAna = HttpClients.as("ana", "sécret", http.request("/users"));
      assertThat(http.bytes(byAna).statusCode()).isEqualTo(403);

      String acls =
          "/v3/clusters/%s/acls"
              .formatted(
                  Responses.JSON
                      .readTree(http.get("/v3/clusters").body())
                      .at("/data/0/cluster_id")
                      .asText());
      String rule =
          """
          {"resource_type": "CLUSTER", "resource_name": "kafka-cluster", "pattern_type": "LITERAL",
           "principal": "User:ana", "host": "*", "operation": "DESCRIBE", "permission": "ALLOW"}
          """;
      assertThat(http.send("POST", acls, json, rule.replace("LITERAL", "ANY")).statusCode())
          .isEqualTo(400);
      http.send("POST", acls, json, rule.replace("ana", "bo"));
      String self =
          http.send("POST", acls, json, rule).headers().firstValue("Location").orElseThrow();
      assertThat(http.bytes(byAna).statusCode()).isEqualTo(200);
      assertThat(http.get(acls + "?principal=User:ana").body())
          .contains(self)
          .doesNotContain("User:bo");

      String one = self.substring(node.http().length());
      assertThat(http.send("DELETE", acls, json, "").statusCode()).isEqualTo(400);
      assertThat(http.send("DELETE", one.replace("principal", "user"), json, "").statusCode())
          .isEqualTo(400);
      assertThat(http.send("DELETE", one, json, "").body()).contains("User:ana");
      assertThat(http.get(acls).body()).contains("User:bo").doesNotContain("User:ana");
      assertThat(http.send("DELETE", "/users/ana", json, "").statusCode()).isEqualTo(204);
      assertThat(http.send("DELETE", "/users/ana", json, "").statusCode()).isEqualTo(404);
    }
  }

  @Test
  void hidesAclsFromUnauthorizedUsers() throws Exception {
    try (TestNode node = start("User:root");
        HttpClients http = new HttpClients(node.http())) {
      assertThat(http.get(QUERY).statusCode()).isEqualTo(401);
    }
  }
}
