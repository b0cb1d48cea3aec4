package io.milena.tier.store;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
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
   * @throws ArchivedObjectException if it must be retrieved from an archive first
   * @throws java.io.EOFException possibly, if it ends before the range
   */
  void get(String key, long position, long length, OutputStream target) throws IOException;

  /**
   * Returns when an object was stored, by the store's clock, in milliseconds since the epoch.
   *
   * @throws NoSuchFileException if the object does not exist
   */
  long storedMs(String key) throws IOException;

  /**
   * One response of a listing.
   *
   * @param sizes the sizes in bytes, by name relative to the directory
   * @param next the token of the next page, or null
   */
  record Page(SortedMap<String, Long> sizes, @Nullable String next) {}

  /**
   * Lists a directory, which is empty or ends with a slash, with one request.
   *
   * @param isRecursive whether to list the objects in subdirectories. Otherwise these are listed
   *     themselves, with a slash at the end.
   * @param token null for the first page
   */
  Page list(String directory, boolean isRecursive, @Nullable String token) throws IOException;

  /** Returns the names of all objects and subdirectories in a directory. */
  default List<String> list(String directory) throws IOException {
    List<String> names = new ArrayList<>();
    String token = null;
    do {
      Page page = list(directory, false, token);
      names.addAll(page.sizes().keySet());
      token = page.next();
    } while (token != null);
    return names;
  }

  /** Returns false if the store is a file system that lacks a directory. This sends no request. */
  default boolean isMounted(String directory) {
    return true;
  }

  /** Returns how many requests the store's client has repeated on its own. */
  default long retries() {
    return 0;
  }

  /**
   * Returns when and why the store will delete an object on its own, if it has announced that for
   * an upload since the last call. This sends no request.
   */
  default Optional<String> takeExpiration() {
    return Optional.empty();
  }

  /** Deletes up to 1,000 objects with one request, which not every store supports. */
  default void deleteAll(List<String> keys) throws IOException {
    for (String key : keys) {
      delete(key);
    }
  }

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
