package io.milena.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.clients.ForeignClient;
import io.milena.testing.process.NodeProcess;
import io.milena.tier.S3Server;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the contract of {@link ObjectStore} against two independent implementations of S3. */
@Tag("tier")
@ParameterizedClass
@EnumSource(S3Server.Kind.class)
@ExtendWith(S3Credentials.class)
class S3StoreIT {
  private static S3Server server;
  private static ObjectStore store;

  @Parameter S3Server.Kind kind;

  @BeforeParameterizedClassInvocation
  static void start(S3Server.Kind kind) throws IOException {
    server = new S3Server(kind);
    store = ObjectStore.at("s3://" + S3Server.BUCKET + "/a prefix/b+c", server.endpoint());
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    server.close();
    store.close();
  }

  private static void put(String key, String text) throws IOException {
    store.put(key, Content.of(text.getBytes(UTF_8)));
  }

  private static String get(String key, long position, long length) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.get(key, position, length, bytes);
    return bytes.toString(UTF_8);
  }

  @Test
  void readsRanges() throws IOException {
    put("digits", "0123456789");

    assertThat(get("digits", 0, ObjectStore.TO_END)).isEqualTo("0123456789");
    assertThat(get("digits", 7, ObjectStore.TO_END)).isEqualTo("789");
    assertThat(get("digits", 2, 3)).isEqualTo("234");
    assertThat(get("digits", 9, 1)).isEqualTo("9");
    assertThatThrownBy(() -> get("digits", 11, 1)).isInstanceOf(EOFException.class);
  }

  @Test
  void aDeletedObjectIsMissingAndCanBeDeletedAgain() throws IOException {
    put("deleted/key", "value");
    store.delete("deleted/key");
    store.delete("deleted/key");

    assertThatThrownBy(() -> get("deleted/key", 0, 1))
        .isInstanceOf(NoSuchFileException.class)
        .hasMessageEndingWith("/deleted/key");
    assertThat(store.list("deleted/")).isEmpty();
  }

  @Test
  void listsSizesAndDeletesSeveralObjectsWithOneRequest() throws IOException {
    put("bulk/a/b", "12");
    put("bulk/c", "123");
    assertThat(store.list("bulk/", true, null).sizes()).isEqualTo(Map.of("a/b", 2L, "c", 3L));

    store.deleteAll(List.of("bulk/a/b", "bulk/c"));
    assertThat(store.list("bulk/", true, null).sizes()).isEmpty();
  }

  @Test
  void listsADirectoryThatExceedsOnePage() throws IOException {
    List<String> names = new ArrayList<>(List.of("sub/"));
    put("many/sub/a", "a");
    put("many/sub/b", "b");
    put("many-more/a", "a");
    for (int i = 0; i <= 1_000; i++) {
      names.add("key-" + i);
      put("many/key-" + i, "value");
    }

    assertThat(store.list("many/")).containsExactlyInAnyOrderElementsOf(names);
    assertThat(store.list("")).contains("many/", "many-more/");
  }

  @Test
  void rejectsBytesThatDifferFromTheVerifiedOnes() {
    Content content = new Content();
    content.add(UTF_8.encode("right"), () -> UTF_8.encode("wrong"));

    assertThatThrownBy(() -> store.put("changed", content))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("BadDigest");
    assertThatThrownBy(() -> get("changed", 0, 1)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void reportsAPartThatCannotBeRead() {
    Content content = Content.of(new byte[1]);
    content.add(
        UTF_8.encode("part"),
        () -> {
          throw new IOException("the segment was deleted");
        });

    assertThatThrownBy(() -> store.put("unreadable", content))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the segment was deleted");
    assertThatThrownBy(() -> get("unreadable", 0, 1)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void aRejectedUploadNamesItsStatus() {
    try (ObjectStore absent = ObjectStore.at("s3://absent", server.endpoint())) {
      assertThatThrownBy(() -> absent.put("key", Content.of(new byte[100])))
          .hasMessageContaining("404 NoSuchBucket");
      assertThatThrownBy(() -> absent.put("key", Content.of(new byte[8 << 20])))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("404")
          .hasMessageNotContaining("null");
    }
  }

  @Test
  void streamsAnObjectThatExceedsTheHeap() throws Exception {
    String output =
        ForeignClient.run(
            ForeignClient.JAVA,
            "-Xmx32m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Daws.accessKeyId=" + S3Server.ACCESS_KEY,
            "-Daws.secretAccessKey=" + S3Server.SECRET_KEY,
            "-cp",
            "target/classes:target/test-classes:target/lib/*",
            LargeUpload.class.getName(),
            server.endpoint());

    assertThat(output).contains(LargeUpload.content().md5());
  }

  @ParameterizedTest
  @CsvSource({
    "absent, AWS_REGION=us-east-1, 404 NoSuchBucket",
    "milena, AWS_SECRET_ACCESS_KEY=wrong, 403 SignatureDoesNotMatch",
    "milena, AWS_ACCESS_KEY_ID=, no credentials were found"
  })
  void aNodeExplainsWhyItCannotUseItsBucket(
      String bucket, String variable, String cause, @TempDir Path directory) throws IOException {
    try (NodeProcess node =
        server.node(
            directory.resolve("data"),
            directory.resolve("output.txt"),
            List.of("milena.tier=s3://" + bucket),
            variable)) {
      assertThatThrownBy(node::start)
          .hasMessageContainingAll(
              "exited with code 2", "cannot use the bucket s3://" + bucket, cause)
          .hasMessageNotContaining("\tat ");
    }
  }
}
