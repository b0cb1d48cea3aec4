package io.milena.security;

import io.milena.metadata.config.NodeRevocations;
import io.milena.security.CertificateAuthority.Identity;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;

/** Validates a node's certificate from an external CA, before the node presents it. */
public final class IssuedCertificates {
  private IssuedCertificates() {}

  /** Returns why other nodes would reject a key and its chain, as a predicate of that chain. */
  public static Optional<String> problem(
      Identity identity, List<X509Certificate> authorities, String nodeName) {
    X509Certificate[] chain = identity.chain().toArray(X509Certificate[]::new);
    if (!isOf(identity.key(), chain[0])) {
      return Optional.of("does not begin with the certificate of the private key");
    }
    if (chain[0].getBasicConstraints() >= 0) {
      return Optional.of("is a CA certificate, whose key a node must not have");
    }
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (int index = 0; index < authorities.size(); index++) {
        store.setCertificateEntry("ca-" + index, authorities.get(index));
      }
      X509TrustManager trust =
          new NodeTrust(Optional.of(nodeName), () -> NodeRevocations.NONE).manager(store);
      trust.checkServerTrusted(chain, "UNKNOWN"); // The key exchange of TLS 1.3 has this name.
      trust.checkClientTrusted(chain, identity.key().getAlgorithm());
      return Optional.empty();
    } catch (GeneralSecurityException | IOException rejected) {
      Throwable cause = rejected;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      return Optional.of(
          "would be rejected by other nodes (%s). It must be valid now, come from a CA in ca.crt, permit server and client authentication, and have the subject alternative name %s"
              .formatted(cause.getMessage(), nodeName));
    }
  }

  /**
   * Returns the certificate of a key, followed by its issuers in the order that TLS requires. The
   * result is empty if none of the certificates is that of the key.
   */
  public static List<X509Certificate> chainOf(PrivateKey key, List<X509Certificate> certificates) {
    List<X509Certificate> chain = new ArrayList<>();
    Optional<X509Certificate> next =
        certificates.stream().filter(each -> isOf(key, each)).findFirst();
    while (next.isPresent()) {
      X500Principal issuer = next.get().getIssuerX500Principal();
      chain.add(next.get());
      next =
          certificates.stream()
              .filter(
                  each -> each.getSubjectX500Principal().equals(issuer) && !chain.contains(each))
              .findFirst();
    }
    return chain;
  }

  private static boolean isOf(PrivateKey key, X509Certificate certificate) {
    try {
      Signature signature =
          Signature.getInstance(
              key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException mismatch) {
      return false;
    }
  }
}
