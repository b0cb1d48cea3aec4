import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.HexFormat;

/** Converts a PEM file to a reproducible trust store. The arguments are the two paths. */
final class WriteTrustStore {

  public static void main(String[] arguments) throws Exception {
    // A PKCS #12 file without a password has no salt, and unlike a JKS file, it has no timestamps.
    System.setProperty("keystore.pkcs12.certProtectionAlgorithm", "NONE");
    System.setProperty("keystore.pkcs12.macAlgorithm", "NONE");
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    try (InputStream pem = Files.newInputStream(Path.of(arguments[0]))) {
      for (Certificate root : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        byte[] fingerprint = MessageDigest.getInstance("SHA-256").digest(root.getEncoded());
        store.setCertificateEntry(HexFormat.of().formatHex(fingerprint), root);
      }
    }
    // The old file may be a link to the machine's trust store, which must not be overwritten.
    Files.deleteIfExists(Path.of(arguments[1]));
    try (OutputStream file = Files.newOutputStream(Path.of(arguments[1]))) {
      store.store(file, null);
    }
  }
}
