package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.node.TestNode;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks who may read and register schemas under each subject naming strategy. */
class SubjectPermissionsTest {

  private static final List<String> USERS =
      List.of("reader", "writer", "other", "denied", "nobody");
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:root" + ";User:ANONYMOUS"));
    http = new HttpClients(node.http());
    for (String each : Stream.concat(Stream.of("root"), USERS.stream()).toList()) {
      node.setPassword(each, "secret");
    }
    try (Admin admin = node.admin()) {
      admin
          .createAcls(
              List.of(
                  acl("reader", AclPermissionType.ALLOW, AclOperation.READ, "orders"),
                  acl("writer", AclPermissionType.ALLOW, AclOperation.WRITE, "orders"),
                  acl("other", AclPermissionType.ALLOW, AclOperation.READ, "payments"),
                  acl("denied", AclPermissionType.ALLOW, AclOperation.WRITE, "payments"),
                  acl("denied", AclPermissionType.DENY, AclOperation.ALL, "com.shop.B")))
          .all()
          .get();
    }
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  private static AclBinding acl(
      String user, AclPermissionType permission, AclOperation operation, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, permission));
  }

  private static HttpResponse<String> send(String user, String method, String path, String body) {
    HttpRequest request =
        HttpClients.as(user, "secret", http.request(path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return http.client().sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
  }

  /** Returns the users whose request succeeds. All others must get 403. */
  private static String allowed(String method, String path, String body) {
    return USERS.stream()
        .filter(user -> {
          HttpResponse<String> response = send(user, method, path, body);
          assertThat(response.statusCode()).as("%s: %s", user, response.body()).isIn(200, 403);
          return response.statusCode() == 200;
        })
        .collect(Collectors.joining(" "));
  }

  private static String body(String type, String schema) {
    return JSON.createObjectNode()
        .put("schemaType", type)
        .put("schema", schema.replace('\'', '"'))
        .toString();
  }

  private static String record(String name) {
    return body("AVRO", "{'type':'record','name':'%s','fields':[]}".formatted(name));
  }

  @ParameterizedTest
  @CsvSource({
    "orders-value,           com.shop.V,  reader writer,              writer",
    "orders-com.shop.A,      com.shop.A,  reader writer,              writer",
    "orders-myrecord,        myrecord,    reader writer,              writer",
    "com.shop.B,             com.shop.B,  reader writer other,        writer",
    "lower,                  lower,       reader writer other denied, writer denied",
    "orders-eu-com.shop.C,   com.shop.C,  '',                         ''",
    "orders-eu-value,        value,       '',                         ''",
    "orders-secret,          com.shop.D,  '',                         ''",
    "salaries,               com.hr.Pay,  '',                         ''"
  })
  void permissionsFollowTheNamingStrategy(
      String subject, String name, String readers, String writers) throws Exception {
    String versions = "/subjects/" + subject + "/versions";
    assertThat(allowed("POST", versions, record(name))).isEqualTo(writers);
    int id = JSON.readTree(send("root", "POST", versions, record(name)).body()).path("id").asInt();
    for (String path : List.of("/schemas/ids/" + id, versions, versions + "/latest")) {
      assertThat(allowed("GET", path, "")).as(path).isEqualTo(readers);
    }
    assertThat(allowed("POST", "/subjects/" + subject, record(name))).isEqualTo(readers);
    assertThat(send("reader", "GET", "/subjects", "").body().contains('"' + subject + '"'))
        .isEqualTo(readers.contains("reader"));
    assertThat(allowed("DELETE", "/subjects/" + subject, "")).isEmpty();
    assertThat(allowed("PUT", "/config/" + subject, "{\"compatibility\":\"NONE\"}")).isEmpty();
  }

  @Test
  void aVersionOfASharedSubjectNeedsItsOwnPermission() throws Exception {
    String versions = "/subjects/com.shop.E/versions";
    String extended =
        body(
            "AVRO",
            "{'type':'record','name':'com.shop.E','fields':[{'name':'n','type':'int','default':0}]}");
    assertThat(send("root", "POST", versions, record("com.shop.E")).statusCode()).isEqualTo(200);
    assertThat(allowed("POST", versions, record("com.shop.E"))).isEqualTo("writer denied");
    assertThat(allowed("POST", versions, extended)).isEmpty();

    try (Admin admin = node.admin()) {
      AclBinding grant = acl("writer", AclPermissionType.ALLOW, AclOperation.WRITE, "com.shop.E");
      admin.createAcls(List.of(grant)).all().get();
    }

    assertThat(send("writer", "POST", versions, extended).statusCode()).isEqualTo(200);
  }

  @Test
  void titlesAndMessagesAreRecordNames() {
    assertThat(
            allowed("POST", "/subjects/orders-placed/versions", body("JSON", "{'title':'placed'}")))
        .isEqualTo("writer");
    assertThat(
            allowed(
                "POST",
                "/subjects/orders-shop.second/versions",
                body("PROTOBUF", "package shop; message A {} message second {}")))
        .isEqualTo("writer");
  }

  @Test
  void aStoredRecordNameMayContainHyphens() {
    String versions = "/subjects/orders-my-db.shop.Row/versions";
    String schema = body("JSON", "{'title':'my-db.shop.Row'}");
    // Until a schema is stored, the subject may as well belong to the topic orders-my.
    assertThat(allowed("POST", versions, schema)).isEmpty();
    assertThat(send("root", "POST", versions, schema).statusCode()).isEqualTo(200);
    assertThat(allowed("GET", versions + "/latest", "")).isEqualTo("reader writer");
    assertThat(allowed("POST", versions, schema)).isEqualTo("writer");
    assertThat(allowed("POST", versions, body("JSON", "{'title':'other'}"))).isEmpty();
  }

  @Test
  void aWriterCannotOpenAPrivateSubjectByNamingARecordAfterIt() {
    assertThat(
            send("root", "POST", "/subjects/private/versions", record("com.hr.Private"))
                .statusCode())
        .isEqualTo(200);
    assertThat(allowed("POST", "/subjects/private/versions", record("private"))).isEmpty();
    assertThat(allowed("POST", "/compatibility/subjects/private/versions", record("private")))
        .isEmpty();
    assertThat(
            send("root", "POST", "/subjects/:.eu:twin/versions", record("com.hr.Twin"))
                .statusCode())
        .isEqualTo(200);
    assertThat(send("writer", "POST", "/subjects/twin/versions", record("twin")).statusCode())
        .isEqualTo(200);
    assertThat(send("writer", "GET", "/subjects/:.eu:twin/versions/1", "").statusCode())
        .isEqualTo(403);
  }

  @Test
  void aReaderMayReadExactlyTheVersionsThatItsSchemasReferTo() {
    send("root", "POST", "/subjects/money.proto/versions", body("PROTOBUF", "message Money {}"));
    send(
        "root",
        "POST",
        "/subjects/money.proto/versions",
        body("PROTOBUF", "message Money {} message More {}"));
    String importing =
        body("PROTOBUF", "import 'money.proto'; message Key { optional Money m = 1; }")
            .replaceFirst(
                "\\{",
                "{\"references\":[{\"name\":\"money.proto\",\"subject\":\"money.proto\",\"version\":1}],");
    assertThat(allowed("POST", "/subjects/orders-key/versions", importing)).isEmpty();
    assertThat(send("root", "POST", "/subjects/orders-key/versions", importing).statusCode())
        .isEqualTo(200);
    assertThat(allowed("GET", "/subjects/money.proto/versions/1", "")).isEqualTo("reader writer");
    assertThat(allowed("GET", "/subjects/money.proto/versions/2", "")).isEmpty();
  }
}
