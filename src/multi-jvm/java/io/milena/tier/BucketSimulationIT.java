package io.milena.tier;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.store.S3Credentials;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs a sample of {@link BucketSimulation} on MinIO. */
@Tag("tier")
@Timeout(900)
@ExtendWith(S3Credentials.class)
@Seeded
class BucketSimulationIT {
  @Test
  void damageToOneObjectCostsOnlyTheRecordsWithoutAnotherCopy() throws IOException {
    try (S3Server server = new S3Server(S3Server.Kind.MINIO)) {
      for (long seed : Seeds.range(3)) {
        try (ObjectStore store =
            ObjectStore.at("s3://" + S3Server.BUCKET + "/" + seed, server.endpoint())) {
          BucketSimulation.run(store, seed);
        }
      }
    }
  }
}
