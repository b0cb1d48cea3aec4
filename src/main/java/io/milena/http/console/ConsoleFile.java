package io.milena.http.console;

import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import akka.util.ByteString;
import io.milena.http.Exchange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** One file of the console, read from the jar and compressed once. */
record ConsoleFile(
    ContentType type, ByteString plain, ByteString compressed, String etag, String policy) {

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=UTF-8",
          "css", "text/css; charset=UTF-8",
          "js", "text/javascript; charset=UTF-8",
          "svg", "image/svg+xml");

  /** The valid file names, which exclude path traversal and alternative spellings of a file. */
  private static final Pattern NAME =
      Pattern.compile("(?:[a-z]+/)?\\w[\\w.-]*\\.(html|css|js|svg)");

  private static final Pattern IMPORT_MAP =
      Pattern.compile("<script type=\"importmap\">(.*?)</script>", Pattern.DOTALL);

  /** Reads a file, or returns null if it does not exist. */
  static @Nullable ConsoleFile read(String name) {
    Matcher named = NAME.matcher(name);
    if (!named.matches()) {
      return null;
    }
    try (InputStream in = ConsoleFile.class.getResourceAsStream("/console/" + name)) {
      if (in == null) {
        return null;
      }
      ByteString plain = ByteString.fromArrayUnsafe(in.readAllBytes());
      ByteArrayOutputStream compressed = new ByteArrayOutputStream();
      try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
        out.write(plain.toArray());
      }
      String text = plain.utf8String();
      return new ConsoleFile(
          ContentTypes.parse(TYPES.get(named.group(1))),
          plain,
          ByteString.fromArrayUnsafe(compressed.toByteArray()),
          "W/\"" + sha256(text).substring(0, 16) + "\"",
          policy(text));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /**
   * Returns the Content Security Policy. Records are untrusted, so a page may only run our own
   * scripts and connect to its own node.
   */
  private static String policy(String text) {
    Matcher imports = IMPORT_MAP.matcher(text);
    return imports.find()
        ? "default-src 'self'; script-src 'self' 'sha256-%s'; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
            .formatted(sha256(imports.group(1)))
        : "default-src 'none'";
  }

  private static String sha256(String text) {
    try {
      return Base64.getEncoder()
          .encodeToString(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("SHA-256 is not available", impossible);
    }
  }

  /** Returns the response. Browsers must revalidate it, so that an upgrade takes effect at once. */
  HttpResponse response(Exchange exchange) {
    HttpResponse response =
        HttpResponse.create()
            .addHeaders(
                List.of(
                    RawHeader.create("ETag", etag),
                    RawHeader.create("Cache-Control", "no-cache"),
                    RawHeader.create("Vary", "Accept-Encoding"),
                    RawHeader.create("Content-Security-Policy", policy),
                    RawHeader.create("X-Content-Type-Options", "nosniff")));
    if (exchange.header("If-None-Match").orElse("").contains(etag)) {
      return response.withStatus(304);
    }
    return exchange.header("Accept-Encoding").orElse("").contains("gzip")
        ? response
            .withEntity(type, compressed)
            .addHeader(RawHeader.create("Content-Encoding", "gzip"))
        : response.withEntity(type, plain);
  }
}
