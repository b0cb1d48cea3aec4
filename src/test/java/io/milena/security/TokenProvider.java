package io.milena.security;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/** An OAuth provider with a key of its own, under the same id as that of every other. */
public final class TokenProvider {

  /** What its tokens say of who made them. */
  public static final String ISSUER = "tests";

  private final RsaJsonWebKey key;

  public TokenProvider() throws JoseException {
    key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId("first");
  }

  /**
   * Writes its public key into a directory; the value of {@code
   * sasl.oauthbearer.jwks.endpoint.url}.
   */
  public String publish(Path directory) throws IOException {
    return Files.writeString(directory.resolve("keys.json"), new JsonWebKeySet(key).toJson())
        .toUri()
        .toString();
  }

  /**
   * A signed token of user ana.
   *
   * @param minutes until it expires; negative for one that has
   */
  public String token(String audience, int minutes) throws JoseException {
    JwtClaims claims = new JwtClaims();
    claims.setSubject("ana");
    claims.setIssuer(ISSUER);
    claims.setAudience(audience);
    claims.setIssuedAtToNow();
    claims.setExpirationTimeMinutesInTheFuture(minutes);
    JsonWebSignature signed = new JsonWebSignature();
    signed.setPayload(claims.toJson());
    signed.setKey(key.getPrivateKey());
    signed.setKeyIdHeaderValue(key.getKeyId());
    signed.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
    return signed.getCompactSerialization();
  }
}
