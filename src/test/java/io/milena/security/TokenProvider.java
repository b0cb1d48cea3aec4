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

/** An OAuth provider for tests. Each instance has its own key, by default with the same key id. */
public final class TokenProvider {

  /** The issuer claim of the tokens. */
  public static final String ISSUER = "tests";

  private final RsaJsonWebKey key;

  public TokenProvider() throws JoseException {
    this("first");
  }

  public TokenProvider(String keyId) throws JoseException {
    key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId(keyId);
  }

  /** Returns the public key as a JSON Web Key Set. */
  public String keys() {
    return new JsonWebKeySet(key).toJson();
  }

  /**
   * Writes the public key to a directory and returns the value for {@code
   * sasl.oauthbearer.jwks.endpoint.url}.
   */
  public String publish(Path directory) throws IOException {
    return Files.writeString(directory.resolve("keys.json"), keys()).toUri().toString();
  }

  /**
   * Returns a signed token for user ana.
   *
   * @param minutes the time until the token expires; negative for an expired token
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
