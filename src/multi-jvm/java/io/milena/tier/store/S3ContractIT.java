package io.milena.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the S3 client against a server that responds as AWS and other stores document. */
@Tag("tier")
@Timeout(60)
@Isolated("sets the SDK's system properties")
class S3ContractIT {

  private final Properties original = (Properties) System.getProperties().clone();
  @TempDir private Path directory;
  private HttpServer server;
  private String url;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
    url = "http://127.0.0.1:" + server.getAddress().getPort();
    System.setProperty("aws.endpointUrl", url);
    System.setProperty("aws.disableEc2Metadata", "true");
    System.setProperty("aws.configFile", directory.resolve("none").toString());
    System.setProperty("aws.sharedCredentialsFile", directory.resolve("none").toString());
    System.setProperty("aws.region", "eu-west-1");
    System.setProperty("aws.maxAttempts", "1");
    System.setProperty("aws.accessKeyId", "key");
    System.setProperty("aws.secretAccessKey", "secret");
  }

  @AfterEach
  void stop() {
    server.stop(0);
    System.setProperties(original);
  }

  private void serve(HttpHandler handler) {
    server.createContext("/", handler);
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(status, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  private static String error(String code) {
    return "<Error><Code>%s</Code><Message>rejected</Message></Error>".formatted(code);
  }

  private static String read(String endpoint) throws IOException {
    try (ObjectStore store = ObjectStore.at("s3://bucket", endpoint)) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      store.get("key", 0, 4, bytes);
      return bytes.toString(UTF_8);
    }
  }

  private void serveOnlyRegion(String region) {
    serve(exchange -> {
      boolean isRight = exchange.getRequestHeaders().getFirst("Authorization").contains(region);
      exchange.getResponseHeaders().set("x-amz-bucket-region", region);
      respond(exchange, isRight ? 206 : 301, isRight ? "data" : error("PermanentRedirect"));
    });
  }

  @Test
  void bucketOfAwsMayBeInAnotherRegion() throws IOException {
    serveOnlyRegion("us-west-2");

    assertThat(read(null)).isEqualTo("data");
  }

  @Test
  void eachEndpointHasItsOwnRegion() throws IOException {
    serveOnlyRegion("fr-par");

    assertThat(read(url + "?region=fr-par")).isEqualTo("data");
  }

  @Test
  void endpointMayPutTheBucketInTheHostName() {
    assertThat(S3Endpoint.parse("https://BUCKET.store.example:9000?region=east"))
        .isEqualTo(new S3Endpoint(URI.create("https://store.example:9000"), false, "east"));
    assertThat(S3Endpoint.parse("https://bucket.example").isPathStyle()).isTrue();
  }

  @Test
  void bulkDeletionHasTheChecksumThatOlderStoresRequire() throws IOException {
    List<Boolean> hadChecksum = new CopyOnWriteArrayList<>();
    serve(exchange -> {
      hadChecksum.add(exchange.getRequestHeaders().containsKey("Content-MD5"));
      respond(exchange, 200, "<DeleteResult/>");
    });

    try (ObjectStore store = ObjectStore.at("s3://bucket", url)) {
      store.deleteAll(List.of("a", "b"));
    }

    assertThat(hadChecksum).containsExactly(true);
  }

  @ParameterizedTest
  @CsvSource({
    "503, SlowDown, true",
    "500, InternalError, true",
    "429, TooManyRequests, true",
    "400, RequestTimeout, true",
    "403, AccessDenied, false"
  })
  void onlyADenialConcernsTheObject(int status, String code, boolean isUnavailable) {
    serve(exchange -> respond(exchange, status, error(code)));

    assertThatThrownBy(() -> read(url))
        .hasMessageContaining(code)
        .isExactlyInstanceOf(isUnavailable ? StoreUnavailableException.class : IOException.class);
  }

  @Test
  void rejectedRoleIsReportedWithItsReason() throws IOException {
    serve(exchange ->
        respond(
            exchange,
            403,
            "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized to perform"
                + " sts:AssumeRoleWithWebIdentity</Message></Error></ErrorResponse>"));
    System.clearProperty("aws.accessKeyId");
    assertThatThrownBy(() -> read(url)).hasMessageStartingWith("no credentials were found");

    System.setProperty("aws.roleArn", "arn:aws:iam::123456789012:role/milena");
    System.setProperty(
        "aws.webIdentityTokenFile", Files.writeString(directory.resolve("token"), "t").toString());

    assertThatThrownBy(() -> read(url))
        .hasMessageStartingWith(
            "the profile or role gave no credentials: Not authorized to perform")
        .hasMessageNotContaining("IMDS");
  }
}
