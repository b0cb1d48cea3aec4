package io.milena.tier.store;

import java.net.URI;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of an S3-compatible store.
 *
 * @param server the URL without the bucket's name
 * @param isPathStyle whether a request names the bucket in its path, instead of in the host name
 * @param region the region for which requests are signed
 */
record S3Endpoint(URI server, boolean isPathStyle, String region) {

  private static final Pattern SYNTAX =
      Pattern.compile("(https?://)(BUCKET\\.)?([^/@?]+(?:/[^?]*)?)(?:\\?region=([\\w-]+))?");

  /**
   * Parses {@code milena.tier.endpoint}. A host that begins with the word {@code BUCKET} selects
   * virtual-hosted requests.
   *
   * @throws IllegalArgumentException if the text is not such a URL
   */
  static S3Endpoint parse(String text) {
    Matcher url = SYNTAX.matcher(text);
    if (!url.matches()) {
      throw new IllegalArgumentException(
          "milena.tier.endpoint must be https://HOST[:PORT] or http://HOST[:PORT], optionally"
              + " followed by ?region=REGION");
    }
    return new S3Endpoint(
        URI.create(url.group(1) + url.group(3)),
        url.group(2) == null,
        Objects.requireNonNullElse(
            url.group(4), System.getenv().getOrDefault("AWS_REGION", "us-east-1")));
  }
}
