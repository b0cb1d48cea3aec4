package io.milena.http.port;

import akka.http.javadsl.model.AttributeKeys;
import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The policy for cross-origin requests. They are denied unless {@code
 * milena.http-port.cors-origins} lists their origin ("*" for any).
 */
final class Cors {

  private static final String METHODS = "GET, HEAD, POST, PUT, PATCH, DELETE";
  private static final String HEADERS =
      "Content-Type, Accept, Range, If-Range, If-None-Match, If-Match, Last-Event-ID";
  private static final String EXPOSED = "ETag, Content-Range, Accept-Ranges, Location";

  /** Matches the origin at the start of a URL. */
  private static final Pattern ORIGIN = Pattern.compile("https?://[^/?#]+");

  private final Set<String> origins;
  private final boolean hasAuthentication;

  /**
   * Creates the policy.
   *
   * @param hasAuthentication whether authentication is enabled. Browsers attach cached credentials
   *     to requests from any page, so credentials are accepted only from explicitly listed origins,
   *     not "*"
   */
  Cors(Set<String> origins, boolean hasAuthentication) {
    this.origins = Set.copyOf(origins);
    this.hasAuthentication = hasAuthentication;
  }

  /**
   * Rejects requests from other origins that modify state, open a WebSocket or carry credentials.
   * Browsers send these without a preflight request and only hide the response from the page.
   */
  void check(HttpRequest request, boolean hasLogin) {
    String origin = originOf(request);
    boolean isHarmless =
        switch (request.method().value()) {
          case "GET", "HEAD", "OPTIONS" ->
              request.getAttribute(AttributeKeys.webSocketUpgrade).isEmpty();
          default -> false;
        };
    if (!origin.isEmpty() && !isHarmless && !isOwn(origin, request) && !isNamed(origin, hasLogin)) {
      throw denied(origin);
    }
    // A top-level navigation is safe, because it leaves the page that contains the link.
    if (hasLogin && !(origin.isEmpty() && header(request, "Sec-Fetch-Dest").equals("document"))) {
      checkPage(request, true);
    }
  }

  /**
   * Rejects a cross-origin GET that consumes for a group: the page could not see the response, but
   * the group would lose the records. An {@code <img>} request has no Origin header, so it is
   * recognized by Sec-Fetch-Site, which browsers send over HTTPS and to localhost. Elsewhere, a
   * browser must name its page in Referer.
   */
  void checkReader(Exchange exchange, boolean hasLogin) {
    String pattern = exchange.endpoint().pattern();
    boolean isForGroup =
        pattern.startsWith("/consumers/")
            || (pattern.equals("/stream")
                && exchange.query("group").isPresent()
                && exchange.queryFlag("share", true));
    if (!isForGroup) {
      return;
    }
    HttpRequest request = exchange.request();
    checkPage(request, hasLogin);
    String page = referrer(request);
    if (isFromUnknownPage(request) && !isOwn(page, request) && !isNamed(page, hasLogin)) {
      throw denied(page.isEmpty() ? "a page that sends no Referer" : page);
    }
  }

  /**
   * Some programs also call themselves Mozilla, but request no language. No page can omit either.
   */
  private static boolean isFromUnknownPage(HttpRequest request) {
    return originOf(request).isEmpty()
        && header(request, "Sec-Fetch-Site").isEmpty()
        && header(request, "User-Agent").startsWith("Mozilla/")
        && request.getHeader("Accept-Language").isPresent();
  }

  private void checkPage(HttpRequest request, boolean hasLogin) {
    String origin = originOf(request);
    boolean isElsewhere = origin.isEmpty() ? isFromAnotherPage(request) : !isOwn(origin, request);
    String page = origin.isEmpty() ? referrer(request) : origin;
    if (isElsewhere && !isNamed(page, hasLogin)) {
      throw denied(page.isEmpty() ? "other origins" : page);
    }
  }

  private static boolean isFromAnotherPage(HttpRequest request) {
    String site = header(request, "Sec-Fetch-Site");
    return site.equals("cross-site") || site.equals("same-site");
  }

  /** Returns the origin in the Referer header, or empty if there is none. */
  private static String referrer(HttpRequest request) {
    Matcher origin = ORIGIN.matcher(header(request, "Referer"));
    return origin.lookingAt() ? origin.group() : "";
  }

  private static HttpFailure denied(String origin) {
    return new HttpFailure(
        403,
        403,
        "cross-origin request from %s denied: milena.http-port.cors-origins lists the allowed origins"
            .formatted(origin));
  }

  private static String originOf(HttpRequest request) {
    return header(request, "Origin");
  }

  private static String header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value).orElse("");
  }

  /** Returns whether the origin is this server. Ignores the scheme, which a TLS proxy changes. */
  private static boolean isOwn(String origin, HttpRequest request) {
    return origin.endsWith("://" + header(request, "Host"));
  }

  private boolean isNamed(String origin, boolean hasLogin) {
    return origins.contains(origin) || (origins.contains("*") && !hasLogin);
  }

  /** Returns the response to a preflight request, or null for any other request. */
  @Nullable HttpResponse preflight(HttpRequest request) {
    if (origins.isEmpty()
        || !request.method().value().equals("OPTIONS")
        || request.getHeader("Access-Control-Request-Method").isEmpty()) {
      return null;
    }
    HttpResponse response =
        HttpResponse.create()
            .withStatus(204)
            .addHeader(RawHeader.create("Access-Control-Allow-Methods", METHODS))
            .addHeader(
                RawHeader.create(
                    "Access-Control-Allow-Headers",
                    allowsCredentials(originOf(request)) ? HEADERS + ", Authorization" : HEADERS))
            .addHeader(RawHeader.create("Access-Control-Max-Age", "600"));
    return allow(request, response, false);
  }

  /**
   * Adds the CORS headers that let the requesting page read the response.
   *
   * @param hasLogin whether the request carried credentials
   */
  HttpResponse allow(HttpRequest request, HttpResponse response, boolean hasLogin) {
    if (origins.isEmpty()) {
      return response;
    }
    String origin = originOf(request);
    // A cache must not serve one origin's response to another origin.
    HttpResponse varying = response.addHeader(RawHeader.create("Vary", "Origin"));
    if (origin.isEmpty() || !isNamed(origin, hasLogin)) {
      return varying;
    }
    HttpResponse readable =
        varying
            .addHeader(
                RawHeader.create(
                    "Access-Control-Allow-Origin", origins.contains(origin) ? origin : "*"))
            .addHeader(RawHeader.create("Access-Control-Expose-Headers", EXPOSED));
    return allowsCredentials(origin)
        ? readable.addHeader(RawHeader.create("Access-Control-Allow-Credentials", "true"))
        : readable;
  }

  private boolean allowsCredentials(String origin) {
    return hasAuthentication && origins.contains(origin);
  }
}
