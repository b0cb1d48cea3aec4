package io.milena.fuzz;

import static io.milena.fuzz.FuzzCluster.NOBODY;
import static io.milena.fuzz.FuzzCluster.TENANT_PREFIX;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A short run of the {@link Fuzzer} on one node. Its seed is fixed, so that it fails only for the
 * change that causes a regression. {@link ClusterFuzzIT} searches with new seeds.
 */
@Tag("extended")
class NodeFuzzIT {

  private static final long SEED = Long.getLong("milena.seed", 1);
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
        assertThat(fuzzer.finish()).as("seed %d, logs in %s", SEED, directory).isEmpty();
      }
    }
  }
}
