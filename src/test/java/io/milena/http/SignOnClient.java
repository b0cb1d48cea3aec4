package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.security.MockProvider;
import java.net.http.HttpResponse;
import java.util.Map;

/** Takes the steps of single sign-on at one node, as the console does. */
public record SignOnClient(HttpClients http, MockProvider provider) {

  /** The address of the console behind a proxy. */
  public static final String CONSOLE = "https://proxy.example/milena/console/";

  /** Sends a step, and checks its status. */
  public JsonNode step(int status, String name, Map<String, String> body) throws Exception {
    HttpResponse<String> response =
        http.send(
            "POST", "/login/" + name, "application/json", Responses.JSON.writeValueAsString(body));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return Responses.JSON.readTree(response.body());
  }

  public JsonNode begin() throws Exception {
    return step(200, "begin", Map.of("redirect_uri", CONSOLE));
  }

  public JsonNode complete(int status, JsonNode begun, String query) throws Exception {
    return step(
        status, "complete", Map.of("pending", begun.get("pending").asText(), "query", query));
  }

  /** Returns the response to a whole login of a user with these claims. */
  public JsonNode logIn(int status, Map<String, Object> claims) throws Exception {
    JsonNode begun = begin();
    return complete(status, begun, provider.logIn(begun.get("url").asText(), claims));
  }

  public JsonNode renew(int status, JsonNode session) throws Exception {
    return step(status, "renew", Map.of("renewal", session.get("renewal").asText()));
  }

  public JsonNode logOut(JsonNode session) throws Exception {
    return step(
        200, "end", Map.of("session", session.get("session").asText(), "redirect_uri", CONSOLE));
  }

  /** Returns the {@code Authorization} header of a session. */
  public static String authorization(JsonNode session) {
    return "Session " + session.get("session").asText();
  }
}
