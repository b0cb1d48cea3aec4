package io.milena.tier.store;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A store of immutable objects. Keys are relative paths with slashes. All methods block, and are
 * thread-safe. No conditional writes are needed, because the metadata decides which objects are
 * valid.
 */
public interface ObjectStore extends AutoCloseable {
  /** The length that requests the rest of an object. */
  long TO_END = -1;

  /**
   * Stores an object atomically and durably, after verifying its MD5. After a failure, the object
   * may exist.
   */
  void put(String key, Content content) throws IOException;

  /**
   * Copies a range of an object. The caller must verify what it receives.
   *
   * @param length a positive number of bytes, or {@link #TO_END}
   * @throws NoSuchFileException if the object does not exist
   */
  void get(String key, long position, long length, OutputStream target) throws IOException;

  /**
   * Returns the names in a directory, which is empty or ends with a slash, as those of
   * subdirectories do.
   */
  List<String> list(String directory) throws IOException;

  /** Deletes an object if it exists. */
  void delete(String key) throws IOException;

  @Override
  default void close() {}

  /**
   * Returns the store at a URL, without contacting it.
   *
   * @param endpoint the URL of an S3-compatible server, or null for AWS
   * @throws IllegalArgumentException if a URL is malformed
   */
  static ObjectStore at(String url, @Nullable String endpoint) {
    if (url.startsWith("file:/")) {
      return new DirectoryStore(Path.of(url.substring("file:".length())));
    }
    Matcher s3 = Pattern.compile("s3://([\\w.-]+)(?:/(.+))?").matcher(url);
    if (!s3.matches()) {
      throw new IllegalArgumentException("expected s3://BUCKET/PREFIX or file:DIR");
    }
    return S3Store.open(s3.group(1), s3.group(2) == null ? "" : s3.group(2) + "/", endpoint);
  }
}
