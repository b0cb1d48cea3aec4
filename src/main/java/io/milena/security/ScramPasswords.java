package io.milena.security;

import io.milena.metadata.image.security.ScramCredentialImage;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;

/** From passwords to what may be kept of them (RFC 5802). */
public final class ScramPasswords {

  /** A new password is set for both: clients choose one. */
  public static final List<ScramMechanism> MECHANISMS =
      List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);

  private static final int ITERATIONS = 4096;

  private ScramPasswords() {}

  /** Of a new password, with a salt of its own and as many iterations as Kafka's tools choose. */
  public static ScramCredentialImage credential(ScramMechanism mechanism, String password) {
    return credential(mechanism, password, ITERATIONS);
  }

  /** Derives the credential for a new password, with a random salt. */
  public static ScramCredentialImage credential(
      ScramMechanism mechanism, String password, int iterations) {
    ScramCredential credential = formatter(mechanism).generateCredential(password, iterations);
    return new ScramCredentialImage(
        credential.salt(), credential.storedKey(), credential.serverKey(), credential.iterations());
  }

  /**
   * Of a password that a client has salted and hashed, as AlterUserScramCredentials carries it.
   *
   * @throws UnacceptableCredentialException if there is none
   */
  public static ScramCredentialImage credential(
      ScramMechanism mechanism, byte[] salt, byte[] saltedPassword, int iterations) {
    if (saltedPassword.length == 0) {
      throw new UnacceptableCredentialException("Empty salted password");
    }
    ScramFormatter formatter = formatter(mechanism);
    try {
      return new ScramCredentialImage(
          salt,
          formatter.storedKey(formatter.clientKey(saltedPassword)),
          formatter.serverKey(saltedPassword),
          iterations);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** A user's new password, salted and hashed for AlterUserScramCredentials; it is not empty. */
  public static ScramCredentialUpsertion upsertion(
      String user, ScramMechanism mechanism, String password) {
    ScramFormatter formatter = formatter(mechanism);
    byte[] salt = formatter.secureRandomBytes();
    try {
      return new ScramCredentialUpsertion()
          .setName(user)
          .setMechanism(mechanism.type())
          .setIterations(ITERATIONS)
          .setSalt(salt)
          .setSaltedPassword(formatter.saltedPassword(password, salt, ITERATIONS));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static ScramFormatter formatter(ScramMechanism mechanism) {
    try {
      return new ScramFormatter(
          org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
              mechanism.mechanismName()));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
