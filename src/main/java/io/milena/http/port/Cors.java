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
 * Which web pages of other origins may use the port: none, unless {@code
 * milena.http-port.cors-origins} names their origins ("*" for any).
 */
final class Cors {

  private static final String METHODS = "GET, HEAD, POST, PUT, PATCH, DELETE";
  private static final String HEADERS =
      "Content-Type, Accept, Range, If-Range, If-None-Match, If-Match, Last-Event-ID";
  private static final String EXPOSED = "ETag, Content-Range, Accept-Ranges, Location";

  /** What a URL begins with. */
  private static final Pattern ORIGIN = Pattern.compile("https?://[^/?#]+");

  private final Set<String> origins;
  private final boolean hasLogins;

  /**
   * @param hasLogins whether it matters who somebody is. Browsers add a login that they know to
   *     what any page asks: it counts only for pages that are named, and "*" names none
   */
  Cors(Set<String> origins, boolean hasLogins) {
    this.origins = Set.copyOf(origins);
    this.hasLogins = hasLogins;
  }

  /**
   * Refuses what a page of another origin would change, or read by WebSocket, and whatever it would
   * do with somebody's login: browsers send that without asking beforehand, and keep only the
   * answer from the page.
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
      throw refused(origin);
    }
    // Who follows a link to the port leaves the page that has it.
    if (hasLogin && !(origin.isEmpty() && header(request, "Sec-Fetch-Dest").equals("document"))) {
      checkPage(request, true);
    }
  }

  /**
   * Refuses a GET by which a page of another origin would read for a group: the page is kept from
   * the answer, and nobody else gets the records. An {@code <img>} has no Origin; that it belongs
   * to another's page is told by Sec-Fetch-Site, which browsers send by HTTPS and to localhost.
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
    checkPage(exchange.request(), hasLogin);
  }

  private void checkPage(HttpRequest request, boolean hasLogin) {
    String origin = originOf(request);
    boolean isElsewhere = origin.isEmpty() ? isFromAnotherPage(request) : !isOwn(origin, request);
    String page = origin.isEmpty() ? referrer(request) : origin;
    if (isElsewhere && !isNamed(page, hasLogin)) {
      throw refused(page.isEmpty() ? "other origins" : page);
    }
  }

  private static boolean isFromAnotherPage(HttpRequest request) {
    String site = header(request, "Sec-Fetch-Site");
    return site.equals("cross-site") || site.equals("same-site");
  }

  /** Origin of the page that a request says it comes from; empty where it does not. */
  private static String referrer(HttpRequest request) {
    Matcher origin = ORIGIN.matcher(header(request, "Referer"));
    return origin.lookingAt() ? origin.group() : "";
  }

  private static HttpFailure refused(String origin) {
    return new HttpFailure(
        403,
        403,
        "web pages of %s may not do this: milena.http-port.cors-origins names those that may"
            .formatted(origin));
  }

  private static String originOf(HttpRequest request) {
    return header(request, "Origin");
  }

  private static String header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value).orElse("");
  }

  /** A page that came from here; behind a proxy for TLS the schemes differ. */
  private static boolean isOwn(String origin, HttpRequest request) {
    return origin.endsWith("://" + header(request, "Host"));
  }

  private boolean isNamed(String origin, boolean hasLogin) {
    return origins.contains(origin) || (origins.contains("*") && !hasLogin);
  }

  /** The answer to a browser that asks beforehand; null for any other request. */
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
                    mayLogIn(originOf(request)) ? HEADERS + ", Authorization" : HEADERS))
            .addHeader(RawHeader.create("Access-Control-Max-Age", "600"));
    return allow(request, response, false);
  }

  /**
   * The answer, with what lets the page at its origin read it.
   *
   * @param hasLogin whether the request was served as somebody's
   */
  HttpResponse allow(HttpRequest request, HttpResponse response, boolean hasLogin) {
    if (origins.isEmpty()) {
      return response;
    }
    String origin = originOf(request);
    // A cache must not give one origin what another was answered, or was denied.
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
    return mayLogIn(origin)
        ? readable.addHeader(RawHeader.create("Access-Control-Allow-Credentials", "true"))
        : readable;
  }

  private boolean mayLogIn(String origin) {
    return hasLogins && origins.contains(origin);
  }
}
