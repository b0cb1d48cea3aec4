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

/** Derives the SCRAM credentials that are stored in place of passwords (RFC 5802). */
public final class ScramPasswords {

  /** A new password is set for both mechanisms, so that clients can choose either. */
  public static final List<ScramMechanism> MECHANISMS =
      List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);

  private static final int ITERATIONS = 4096;

  private ScramPasswords() {}

  /**
   * Derives the credential for a new password, with a random salt and the default iteration count
   * of Kafka's tools.
   */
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
   * Derives the credential from a password that the client has salted and hashed, as in
   * AlterUserScramCredentials.
   *
   * @throws UnacceptableCredentialException if the salted password is empty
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

  /**
   * Salts and hashes a user's new password for AlterUserScramCredentials. The password must not be
   * empty.
   */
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

  /**
   * Derives the credential of a password with the salt and the iterations of another credential.
   */
  public static ScramCredential like(String mechanism, ScramCredential other, String password) {
    ScramFormatter formatter = formatter(ScramMechanism.fromMechanismName(mechanism));
    try {
      byte[] salted = formatter.saltedPassword(password, other.salt(), other.iterations());
      return formatter.generateCredential(other.salt(), salted, other.iterations());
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
