package io.milena.security.oidc;

import com.nimbusds.jose.CompressionAlgorithm;
import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.JWEObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.DirectDecrypter;
import com.nimbusds.jose.crypto.DirectEncrypter;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.security.ClusterSecret;
import java.text.ParseException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Encrypts and authenticates state that only the nodes may read (RFC 7516), such as the session
 * that a browser keeps for them. This class is thread-safe.
 */
public final class Seal {

  /**
   * The state that a seal protects.
   *
   * @param endsMs when it becomes invalid, in milliseconds since the epoch
   */
  public record Content(long endsMs, List<String> fields) {}

  private final byte[] key;

  /**
   * @param purpose separates seals, so that none opens what another has closed
   */
  public Seal(ClusterSecret secret, String purpose) {
    this.key = Base64.getUrlDecoder().decode(secret.derive(purpose));
  }

  /** Returns the content as text that needs no escaping in a header. */
  public String close(Content content) {
    BytesWriter out = new BytesWriter();
    out.number(content.endsMs());
    out.number(content.fields().size());
    content.fields().forEach(out::string);
    JWEObject sealed =
        new JWEObject(
            new JWEHeader.Builder(JWEAlgorithm.DIR, EncryptionMethod.A256GCM)
                .compressionAlgorithm(CompressionAlgorithm.DEF)
                .build(),
            new Payload(out.toByteArray()));
    try {
      sealed.encrypt(new DirectEncrypter(key));
    } catch (JOSEException impossible) {
      throw new IllegalStateException("Every JDK must support AES-GCM", impossible);
    }
    return sealed.serialize();
  }

  /** Returns the content of a text, or empty if this seal has not closed it or it has ended. */
  public Optional<Content> open(String text, long nowMs) {
    JWEObject sealed;
    try {
      sealed = JWEObject.parse(text);
      sealed.decrypt(new DirectDecrypter(key));
    } catch (ParseException | JOSEException | RuntimeException _) {
      return Optional.empty(); // Malformed headers cause the unchecked exceptions.
    }
    BytesReader in = new BytesReader(sealed.getPayload().toBytes(), "The sealed content");
    return Optional.of(new Content(in.number(), in.list(in::string)))
        .filter(content -> nowMs < content.endsMs());
  }
}
