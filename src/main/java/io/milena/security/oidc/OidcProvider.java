package io.milena.security.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.GeneralException;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.RefreshTokenGrant;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.auth.ClientAuthenticationMethod;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.ClientSecretPost;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.token.RefreshToken;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.AuthenticationResponse;
import com.nimbusds.openid.connect.sdk.AuthenticationResponseParser;
import com.nimbusds.openid.connect.sdk.LogoutRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponseParser;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import java.io.IOException;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.security.oauthbearer.internals.secured.JaasOptionsUtils;
import org.jspecify.annotations.Nullable;

/**
 * The client of an OpenID Connect provider, for the authorization code flow with PKCE (RFC 7636).
 * It contacts the provider only when it is used. Methods block for a few seconds at most, and throw
 * {@link OidcException}. This class is thread-safe.
 */
public final class OidcProvider {

  private static final int TIMEOUT_MS = 5_000;
  private static final int KEYS_BYTES_MAX = 1 << 20;
  private static final int QUOTED_CHARACTERS_MAX = 300;

  /** The values that tie the provider's response to the browser that has begun a login. */
  public record Attempt(URI redirect, String state, String nonce, String verifier) {

    /** Returns an attempt with new random values. */
    public static Attempt returningTo(URI redirect) {
      return new Attempt(
          redirect, new State().getValue(), new Nonce().getValue(), new CodeVerifier().getValue());
    }
  }

  /**
   * The result of a login or a renewal.
   *
   * @param refreshToken empty if the provider has issued none
   * @param expiresMs when the ID token expires, in milliseconds since the epoch
   */
  public record Tokens(String idToken, String refreshToken, long expiresMs) {}

  private record Discovered(OIDCProviderMetadata metadata, IDTokenValidator validator) {}

  private final OidcSettings settings;
  private final ClientID client;
  private final @Nullable SSLSocketFactory tls;
  private volatile @Nullable Discovered discovered;

  public OidcProvider(OidcSettings settings) {
    this.settings = settings;
    this.client = new ClientID(settings.clientId());
    this.tls =
        settings.caFile().isEmpty()
            ? null
            : new JaasOptionsUtils(settings.tlsSettings()).createSSLSocketFactory();
  }

  /** Returns the URL of the provider's signing keys. */
  public URI keysUrl() {
    return known().metadata.getJWKSetURI();
  }

  /** Returns the page at which a user logs in. It fails during an outage, unlike a dead link. */
  public URI loginUrl(Attempt attempt) {
    return new AuthenticationRequest.Builder(
            ResponseType.CODE, Scope.parse("openid " + settings.scopes()), client, attempt.redirect)
        .endpointURI(discover().metadata.getAuthorizationEndpointURI())
        .state(new State(attempt.state))
        .nonce(new Nonce(attempt.nonce))
        .codeChallenge(new CodeVerifier(attempt.verifier), CodeChallengeMethod.S256)
        .build()
        .toURI();
  }

  /**
   * Completes a login.
   *
   * @param query the query string with which the provider has sent the browser back
   */
  public Tokens complete(Attempt attempt, String query) {
    return request(
        new AuthorizationCodeGrant(
            code(attempt, query), attempt.redirect, new CodeVerifier(attempt.verifier)),
        new Nonce(attempt.nonce));
  }

  private AuthorizationCode code(Attempt attempt, String query) {
    OidcException foreign =
        OidcException.rejected("the response does not belong to this login: log in again");
    AuthenticationResponse response;
    try {
      response =
          AuthenticationResponseParser.parse(attempt.redirect, URLUtils.parseParameters(query));
    } catch (ParseException | IllegalArgumentException _) {
      throw foreign;
    }
    if (!new State(attempt.state).equals(response.getState())) {
      throw foreign;
    }
    if (!response.indicatesSuccess()) {
      throw rejection(response.toErrorResponse().getErrorObject());
    }
    Issuer issuer = response.toSuccessResponse().getIssuer(); // RFC 9207
    AuthorizationCode code = response.toSuccessResponse().getAuthorizationCode();
    if (code == null || (issuer != null && !issuer.getValue().equals(settings.issuer()))) {
      throw foreign;
    }
    return code;
  }

  /** Obtains a new ID token, which the provider denies once it has ended the user's session. */
  public Tokens renew(String refreshToken) {
    Tokens tokens = request(new RefreshTokenGrant(new RefreshToken(refreshToken)), null);
    return tokens.refreshToken.isEmpty()
        ? new Tokens(tokens.idToken, refreshToken, tokens.expiresMs)
        : tokens;
  }

  /** Verifies an ID token, and returns when it expires in milliseconds since the epoch. */
  public long verify(String idToken) {
    return verify(idToken, null);
  }

  /** Returns the page that ends a user's session at the provider, if the provider has one. */
  public Optional<URI> logoutUrl(String idToken, URI redirect) {
    URI endpoint = discover().metadata.getEndSessionEndpointURI();
    try {
      return endpoint == null
          ? Optional.empty()
          : Optional.of(
              new LogoutRequest(
                      endpoint, SignedJWT.parse(idToken), null, client, redirect, null, null)
                  .toURI());
    } catch (java.text.ParseException malformed) {
      throw invalid(malformed);
    }
  }

  private long verify(String idToken, @Nullable Nonce nonce) {
    try {
      return known()
          .validator
          .validate(JWTParser.parse(idToken), nonce)
          .getExpirationTime()
          .toInstant()
          .toEpochMilli();
    } catch (KeySourceException unreachable) {
      throw outage(unreachable);
    } catch (BadJOSEException | JOSEException | java.text.ParseException wrong) {
      throw invalid(wrong);
    }
  }

  private Tokens request(AuthorizationGrant grant, @Nullable Nonce nonce) {
    TokenResponse response;
    try {
      response = OIDCTokenResponseParser.parse(send(tokenRequest(grant).build().toHTTPRequest()));
    } catch (IOException | ParseException unusable) {
      throw outage(unusable);
    }
    if (!response.indicatesSuccess()) {
      throw rejection(response.toErrorResponse().getErrorObject());
    }
    OIDCTokens tokens = response.toSuccessResponse().getTokens().toOIDCTokens();
    String idToken = tokens.getIDTokenString();
    if (idToken == null) {
      throw OidcException.rejected(
          "the identity provider has issued no ID token: allow the scope openid for the client");
    }
    RefreshToken refresh = tokens.getRefreshToken();
    return new Tokens(idToken, refresh == null ? "" : refresh.getValue(), verify(idToken, nonce));
  }

  private TokenRequest.Builder tokenRequest(AuthorizationGrant grant) {
    OIDCProviderMetadata metadata = known().metadata;
    URI endpoint = metadata.getTokenEndpointURI();
    if (settings.clientSecret().isEmpty()) {
      return new TokenRequest.Builder(endpoint, client, grant);
    }
    Secret secret = new Secret(settings.clientSecret());
    List<ClientAuthenticationMethod> methods = metadata.getTokenEndpointAuthMethods();
    return new TokenRequest.Builder(
        endpoint,
        methods == null || methods.contains(ClientAuthenticationMethod.CLIENT_SECRET_BASIC)
            ? new ClientSecretBasic(client, secret)
            : new ClientSecretPost(client, secret),
        grant);
  }

  private Discovered known() {
    Discovered known = discovered;
    return known == null ? discover() : known;
  }

  private Discovered discover() {
    try {
      Issuer issuer = new Issuer(settings.issuer());
      HTTPResponse response =
          send(new HTTPRequest(HTTPRequest.Method.GET, OIDCProviderMetadata.resolveURL(issuer)));
      response.ensureStatusCode(HTTPResponse.SC_OK);
      OIDCProviderMetadata metadata = OIDCProviderMetadata.parse(response.getBody());
      check(metadata);
      Discovered previous = discovered;
      Discovered current =
          new Discovered(
              metadata,
              previous != null && previous.metadata.getJWKSetURI().equals(metadata.getJWKSetURI())
                  ? previous.validator
                  : validator(issuer, metadata.getJWKSetURI()));
      discovered = current;
      return current;
    } catch (IOException | GeneralException unusable) {
      throw outage(unusable);
    }
  }

  private void check(OIDCProviderMetadata metadata) throws IOException {
    if (!metadata.getIssuer().getValue().equals(settings.issuer())) {
      throw new IOException("it calls itself " + metadata.getIssuer());
    }
    URI login = metadata.getAuthorizationEndpointURI();
    if (!Stream.of(
            login,
            metadata.getTokenEndpointURI(),
            metadata.getJWKSetURI(),
            Optional.ofNullable(metadata.getEndSessionEndpointURI()).orElse(login))
        .allMatch(url -> url != null && OidcSettings.isProtected(url))) {
      throw new IOException("it has no HTTPS URL for one of its endpoints");
    }
  }

  /**
   * The keys are fetched again after five minutes, and at once for an unknown key. That needs no
   * rate limit, because only tokens that the provider itself has sent are verified.
   */
  private IDTokenValidator validator(Issuer issuer, URI keysUrl) throws IOException {
    JWKSource<SecurityContext> keys =
        JWKSourceBuilder.create(
                keysUrl.toURL(),
                new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, KEYS_BYTES_MAX, true, tls))
            .refreshAheadCache(false)
            .rateLimited(false)
            .outageTolerantForever()
            .build();
    Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
    algorithms.addAll(JWSAlgorithm.Family.EC);
    return new IDTokenValidator(
        issuer, client, new JWSVerificationKeySelector<>(algorithms, keys), null);
  }

  private HTTPResponse send(HTTPRequest request) throws IOException {
    request.setConnectTimeout(TIMEOUT_MS);
    request.setReadTimeout(TIMEOUT_MS);
    request.setFollowRedirects(false);
    request.setSSLSocketFactory(tls);
    HTTPResponse response = request.send();
    if (response.getStatusCode() >= HTTPResponse.SC_SERVER_ERROR
        || response.getStatusCode() == 429) {
      throw new IOException("it has responded with status " + response.getStatusCode());
    }
    return response;
  }

  private OidcException rejection(ErrorObject error) {
    String code =
        Objects.requireNonNullElse(error.getCode(), "status " + error.getHTTPStatusCode());
    String remedy =
        switch (code) {
          case "access_denied" -> "request access to this application from its administrator";
          case "invalid_client", "unauthorized_client" ->
              "check milena.oidc.client-id and milena.oidc.client-secret";
          case "invalid_scope" -> "correct milena.oidc.scopes";
          default -> "log in again, and see the provider's log if that fails too";
        };
    String reason = error.getDescription() == null ? code : code + ": " + error.getDescription();
    return OidcException.rejected(
        "the identity provider has rejected the login (%s): %s".formatted(quote(reason), remedy));
  }

  private OidcException invalid(Exception cause) {
    return OidcException.rejected(
        "the ID token is invalid (%s): log in again, and check milena.oidc.client-id and the node's clock if that fails too"
            .formatted(quote(cause.getMessage())));
  }

  private OidcException outage(Exception cause) {
    return OidcException.outage(
        "the identity provider %s is unavailable (%s): try again later or use a password, and check milena.oidc.issuer and milena.oidc.ca-file"
            .formatted(settings.issuer(), quote(cause.getMessage())));
  }

  /** The provider's text may repeat the request, and users who have not logged in see it. */
  private String quote(@Nullable String text) {
    String secret = settings.clientSecret();
    String harmless = String.valueOf(text);
    harmless = secret.isEmpty() ? harmless : harmless.replace(secret, "[hidden]");
    return harmless.substring(0, Math.min(harmless.length(), QUOTED_CHARACTERS_MAX));
  }
}
