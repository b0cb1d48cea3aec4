package io.milena.node.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.ExitCode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Sends typical HTTP requests to a node so that its JVM can record loaded classes and method
 * profiles in the AOT cache. {@code milena prepare} runs this command while it creates that cache.
 */
@Command(name = "train-http", hidden = true, mixinStandardHelpOptions = true)
final class HttpTrainCommand implements Callable<Integer> {

  private static final String TOPIC = "milena-http-training";
  private static final int REQUESTS = 400;
  private static final int RECORDS = 100;

  @Parameters(paramLabel = "HOST:PORT")
  private String address = "";

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Override
  public Integer call() throws IOException, InterruptedException {
    String topics = "/v3/clusters/" + clusterId() + "/topics";
    String value = "{\"order\": 17, \"text\": \"%s\"}".formatted("x".repeat(900));
    String version2 =
        "{\"records\": ["
            + ("{\"value\": " + value + "}, ").repeat(RECORDS - 1)
            + "{\"value\": 1}]}";
    String version3 =
        "{\"value\": {\"type\": \"JSON\", \"data\": %s}}\n".formatted(value).repeat(RECORDS);
    post(topics, "application/json", "{\"topic_name\": \"" + TOPIC + "\"}");
    for (int i = 0; i < REQUESTS; i++) {
      post("/topics/" + TOPIC, "application/vnd.kafka.json.v2+json", version2);
      post(topics + "/" + TOPIC + "/records", "application/json", version3);
    }
    get("/stream?topics=" + TOPIC + "&from=earliest&follow=false&limit=10000");
    get("/records?topic=" + TOPIC + "&text=order");
    get("/log/" + TOPIC + "/0/segments");
    get("/metrics");
    get("/console/");
    get("/session");
    get("/live/cluster?follow=false");
    return ExitCode.OK;
  }

  private String clusterId() throws IOException, InterruptedException {
    return new ObjectMapper().readTree(get("/v3/clusters")).at("/data/0/cluster_id").asText();
  }

  private String get(String path) throws IOException, InterruptedException {
    return send(HttpRequest.newBuilder(uri(path)).build());
  }

  private void post(String path, String type, String body)
      throws IOException, InterruptedException {
    var _ =
        send(
            HttpRequest.newBuilder(uri(path))
                .header("Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build());
  }

  private URI uri(String path) {
    return URI.create("http://" + address + path);
  }

  private String send(HttpRequest request) throws IOException, InterruptedException {
    HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() / 100 != 2) {
      throw new IOException(request.uri() + ": " + response.statusCode() + " " + response.body());
    }
    return response.body();
  }
}
