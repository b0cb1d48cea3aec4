package io.milena.metadata.image.security;

import java.util.Arrays;
import org.apache.kafka.common.security.scram.ScramCredential;

/**
 * A user's credential for one SCRAM mechanism (RFC 5802). The password itself is not stored.
 *
 * @param iterations the hash iteration count, from 4096 to 16384
 */
@SuppressWarnings("ArrayRecordComponent") // The arrays are immutable and compared by content.
public record ScramCredentialImage(
    byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) {

  /** Converts this credential for use by Kafka's SCRAM server. */
  public ScramCredential toKafka() {
    return new ScramCredential(salt, storedKey, serverKey, iterations);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ScramCredentialImage that
        && Arrays.equals(salt, that.salt)
        && Arrays.equals(storedKey, that.storedKey)
        && Arrays.equals(serverKey, that.serverKey)
        && iterations == that.iterations;
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(salt);
  }

  /** Omits the keys, because the result may be logged. */
  @Override
  public String toString() {
    return "ScramCredentialImage[iterations=" + iterations + "]";
  }
}
