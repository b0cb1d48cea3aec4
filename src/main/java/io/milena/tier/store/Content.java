package io.milena.tier.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an object. They are read again for each attempt to send them, so that an upload
 * needs neither heap nor disk space. This class is not thread-safe.
 */
public final class Content {
  /** Reads one part of the content into a heap buffer. */
  @FunctionalInterface
  public interface Part {
    ByteBuffer read() throws IOException;
  }

  private final List<Part> parts = new ArrayList<>();
  private final MessageDigest digest = newDigest();
  private @Nullable String md5;
  private long sizeBytes;

  public static Content of(byte[] bytes) {
    Content content = new Content();
    content.add(bytes);
    return content;
  }

  /** Appends bytes that stay on the heap. */
  public void add(byte[] bytes) {
    add(ByteBuffer.wrap(bytes), () -> ByteBuffer.wrap(bytes));
  }

  /**
   * Appends verified bytes. If {@code part} later returns other ones, the store rejects the object.
   */
  public void add(ByteBuffer bytes, Part part) {
    parts.add(part);
    sizeBytes += bytes.remaining();
    digest.update(bytes.duplicate());
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  /** Returns the first eight bytes of {@link #md5}. */
  public long shortDigest() {
    return ByteBuffer.wrap(Base64.getDecoder().decode(md5())).getLong();
  }

  /** Returns the MD5 in Base64. Nothing may be added afterwards. */
  public String md5() {
    if (md5 == null) {
      md5 = Base64.getEncoder().encodeToString(digest.digest());
    }
    return md5;
  }

  /**
   * Returns the bytes, whose parts are read on an executor. A part that cannot be read causes an
   * {@link UncheckedIOException}.
   */
  @SuppressWarnings("JdkObsolete") // SequenceInputStream requires an Enumeration.
  public InputStream open(Executor readers) {
    Iterator<Part> each = parts.iterator();
    return new SequenceInputStream(
        new Enumeration<InputStream>() {
          @Override
          public boolean hasMoreElements() {
            return each.hasNext();
          }

          @Override
          public InputStream nextElement() {
            try {
              ByteBuffer bytes = StoreFailures.runOn(readers, each.next()::read);
              return new ByteArrayInputStream(
                  bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            } catch (IOException failure) {
              throw new UncheckedIOException(failure);
            }
          }
        });
  }

  /** Writes the bytes, and fails afterwards if they do not match {@link #md5}. */
  public void writeTo(OutputStream target) throws IOException {
    MessageDigest written = newDigest();
    for (Part part : parts) {
      ByteBuffer bytes = part.read();
      target.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
      written.update(bytes);
    }
    if (!Base64.getEncoder().encodeToString(written.digest()).equals(md5())) {
      throw new IOException("the records have changed since they were verified");
    }
  }

  /** Returns an instance of the algorithm of {@link #md5}. */
  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException(missing);
    }
  }
}
