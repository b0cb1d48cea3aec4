package io.milena.fuzz;

import static io.milena.fuzz.FuzzCluster.NOBODY;
import static io.milena.fuzz.FuzzCluster.TENANT_PREFIX;

import io.milena.Seeded;
import io.milena.Seeds;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of the {@link Fuzzer} on one node. */
@Tag("extended")
@Seeded(blocksRelease = false)
class NodeFuzzIT {

  private static final long SEED = Seeds.single();
  private static final int FACTOR = Integer.getInteger("milena.seeds.factor", 1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Timeout(1200)
  void noRequestCostsMoreThanItsSizeSuggests() throws Exception {
    try (FuzzCluster cluster = new FuzzCluster()) {
      cluster.start(directory, 1);
      try (Fuzzer fuzzer = new Fuzzer(cluster, cluster.logs(), List.of(), SEED)) {
        fuzzer.fuzzKafka(TENANT_PREFIX, 4 * FACTOR);
        fuzzer.fuzzKafka(NOBODY, 2 * FACTOR);
        fuzzer.fuzzKafka(null, 1);
        fuzzer.fuzzHttp(TENANT_PREFIX, 2 * FACTOR);
        fuzzer.fuzzHttp(NOBODY, 1);
        fuzzer.fuzzHttp(null, 1);
        fuzzer.finish("seed %d, logs in %s".formatted(SEED, directory));
      }
    }
  }
}
