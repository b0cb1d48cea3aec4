package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.node.Await;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP worker for a share group and a topic of the same name. Its requests and responses are
 * validated against the OpenAPI document.
 *
 * @param user a user whose password is {@link #PASSWORD}, or null for the anonymous user
 */
record TestWorker(HttpClients http, String queue, @Nullable String user) {

  static final String PASSWORD = "secret";

  private static final ApiDocument DOCUMENT = ApiDocument.read();

  TestWorker as(String other) {
    return new TestWorker(http, queue, other);
  }

  /** Sets the group's settings, which are given as alternating names and values. */
  void configure(Admin admin, String... settings) throws Exception {
    List<AlterConfigOp> changes = new ArrayList<>();
    for (int i = 0; i < settings.length; i += 2) {
      changes.add(
          new AlterConfigOp(
              new ConfigEntry(settings[i], settings[i + 1]), AlterConfigOp.OpType.SET));
    }
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, queue);
    admin.incrementalAlterConfigs(Map.of(group, changes)).all().get();
  }

  HttpResponse<String> post(String path, String body) throws Exception {
    HttpResponse<String> response = start(path, body).get();
    DOCUMENT.check("POST", body, response);
    return response;
  }

  CompletableFuture<HttpResponse<String>> start(String path, String body) {
    HttpRequest.Builder request =
        http.request(path)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body));
    return http.client()
        .sendAsync(
            (user == null ? request : HttpClients.as(user, PASSWORD, request)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  String takePath(String parameters) {
    return "/jobs:take?group=%s&topic=%s&%s".formatted(queue, queue, parameters);
  }

  List<JsonNode> take(String parameters) throws Exception {
    return jobsOf(post(takePath(parameters), ""));
  }

  static List<JsonNode> jobsOf(HttpResponse<String> response) throws Exception {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    List<JsonNode> jobs = new ArrayList<>();
    Responses.JSON.readTree(response.body()).path("jobs").forEach(jobs::add);
    return jobs;
  }

  /** Waits for exactly this number of jobs. */
  List<JsonNode> take(int count) {
    List<JsonNode> jobs = new ArrayList<>();
    Await.until(
        () -> {
          jobs.addAll(take("timeout=1000&limit=" + (count - jobs.size())));
          return jobs.size() >= count;
        },
        count + " jobs");
    assertThat(jobs).hasSize(count);
    return jobs;
  }

  /** Sends a decision such as {@code accept}, with further fields of the body. */
  HttpResponse<String> send(String decision, List<JsonNode> jobs, Map<String, Object> fields)
      throws Exception {
    ObjectNode body = Responses.JSON.valueToTree(fields);
    body.putArray("receipts").addAll(jobs.stream().map(job -> job.path("receipt")).toList());
    return post("/jobs:" + decision, body.toString());
  }

  /** Like {@link #send}, and asserts that the decision takes effect. */
  void decide(String decision, List<JsonNode> jobs, Map<String, Object> fields) throws Exception {
    HttpResponse<String> response = send(decision, jobs, fields);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(204);
  }

  void accept(List<JsonNode> jobs) throws Exception {
    decide("accept", jobs, Map.of());
  }

  void assertStale(List<JsonNode> jobs) throws Exception {
    HttpResponse<String> response = send("accept", jobs, Map.of());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(409);
    assertThat(Responses.JSON.readTree(response.body()).path("failed"))
        .hasSameSizeAs(jobs)
        .allMatch(failure -> failure.path("error_code").asInt() == 40901);
  }

  HttpResponse<String> reply(JsonNode job, String value) throws Exception {
    return post(
        "/jobs:reply",
        Responses.object().put("value", value).set("receipt", job.path("receipt")).toString());
  }

  static List<String> values(List<JsonNode> jobs) {
    return jobs.stream().map(job -> job.path("value").asText()).toList();
  }
}
