package io.milena.node.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the launcher chooses the heap and the collector of a node. */
class HeapTest {

  private static final String RELEASE_0_4_0 = "-XX:+UseSerialGC -Xms64m -Xmx512m";

  private static Heap choose(String file, String environment) throws IOException {
    return Heap.choose(
        List.of(JvmFlags.parse(file), JvmFlags.parse(environment)), () -> 16L << 30, 1);
  }

  @ParameterizedTest
  @CsvSource({
    "100m, 1, '64 MiB, Serial collector'",
    "512m, 1, '256 MiB, Serial collector'",
    "1g, 1, '512 MiB, Serial collector'",
    "3g, 1, '768 MiB, Serial collector'",
    "4g, 1, '1024 MiB, Serial collector'",
    "4100m, 1, '1025 MiB, G1 collector'",
    "24g, 1, '6144 MiB, G1 collector'",
    "1t, 1, '8192 MiB, G1 collector'",
    "24g, 3, '512 MiB, Serial collector'",
    "2g, 4, '256 MiB, Serial collector'"
  })
  void defaultFollowsTheMemory(String memory, int nodes, String expected) throws IOException {
    List<String> shipped = JvmFlags.expand(List.of("@config/jvm.options"));
    assertThat(shipped).contains("-XX:+ExitOnOutOfMemoryError");

    Heap heap = Heap.choose(List.of(shipped), () -> JvmFlags.bytesOf(memory), nodes);

    assertThat(heap.description()).isEqualTo(expected);
    assertThat(heap.warning().isPresent()).isEqualTo(heap.maxBytes() < 512 << 20);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -Xmx1g                                  | -Xmx1024m -Xms64m -XX:+UseSerialGC
          -Xmx512m -Xmx12G                        | -Xmx12288m -Xms64m -XX:+UseG1GC
          -XX:MaxHeapSize=48m                     | -Xmx48m -Xms48m -XX:+UseSerialGC
          -Xmx100000000                           | -Xmx100000000 -Xms64m -XX:+UseSerialGC
          -Xms6g                                  | -Xmx6144m -Xms6144m -XX:+UseG1GC
          -XX:MaxRAMPercentage=62.5               | -Xmx10240m -Xms64m -XX:+UseG1GC
          -XX:MaxRAM=3g                           | -Xmx768m -Xms64m -XX:+UseSerialGC
          -XX:MaxRAM=1g -XX:MaxRAMPercentage=50   | -Xmx512m -Xms64m -XX:+UseSerialGC
          -Xmx1g -XX:MaxRAMPercentage=50          | -Xmx1024m -Xms64m -XX:+UseSerialGC
          -XX:InitialRAMPercentage=12.5           | -Xmx4096m -Xms2048m -XX:+UseG1GC
          -XX:+UseZGC                             | -Xmx4096m -Xms64m -XX:+UseZGC
          -Xmx1g -XX:-UseSerialGC                 | -Xmx1024m -Xms64m -XX:+UseG1GC
          -XX:+UseZGC -XX:+UseG1GC -XX:+UseZGC    | -Xmx4096m -Xms64m -XX:-UseG1GC -XX:+UseZGC
          """)
  void userChoiceWins(String environment, String expected) throws IOException {
    assertThat(String.join(" ", choose("", environment).flags())).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                                   | -Xmx512m -Xms64m -XX:+UseSerialGC
          -Xmx48m                              | -Xmx48m -Xms48m -XX:+UseSerialGC
          -XX:+UseG1GC                         | -Xmx512m -Xms64m -XX:-UseSerialGC -XX:+UseG1GC
          -XX:-UseSerialGC -XX:+UseG1GC        | -Xmx512m -Xms64m -XX:+UseG1GC
          -XX:MaxRAMPercentage=6.25            | -Xmx1024m -Xms64m -XX:+UseSerialGC
          """)
  void optionsFileOfEarlierReleaseAppliesUnlessOverridden(String environment, String expected)
      throws IOException {
    assertThat(String.join(" ", choose(RELEASE_0_4_0, environment).flags())).isEqualTo(expected);
  }

  @Test
  void warnsAboutLargeHeapWithSerialCollector() throws IOException {
    assertThat(choose(RELEASE_0_4_0, "-Xmx1g").warning()).isEmpty();
    assertThat(choose(RELEASE_0_4_0, "-Xmx2g").warning().orElseThrow())
        .contains("2048 MiB", "remove -XX:+UseSerialGC");
  }

  @Test
  void commentsAndQuotedTextAreNotFlags(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("flags"),
            """
            -Xmx2g # -Xmx3g isn't used
            "-XX:OnOutOfMemoryError=echo 'try -Xmx4g now'"
            """);

    assertThat(JvmFlags.expand(List.of("-XX:VMOptionsFile=" + file, "@missing")))
        .containsExactly("-Xmx2g", "-XX:OnOutOfMemoryError=echo 'try -Xmx4g now'", "@missing");
  }
}
