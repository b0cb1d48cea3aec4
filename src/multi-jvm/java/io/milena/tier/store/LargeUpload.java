package io.milena.tier.store;

import static io.milena.tier.S3Server.BUCKET;

import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.stream.IntStream;

/**
 * Uploads an object of 64 MiB to an endpoint, and reads it back. It runs with a smaller heap than
 * that.
 */
final class LargeUpload {
  private static final int PART_BYTES = 512 << 10;

  private LargeUpload() {}

  /** Returns content that takes no memory. */
  static Content content() {
    Content content = new Content();
    IntStream.range(0, 128).forEach(number -> content.add(part(number), () -> part(number)));
    return content;
  }

  private static ByteBuffer part(int number) {
    return ByteBuffer.allocate(PART_BYTES).putInt(number, number);
  }

  static void main(String[] arguments) throws Exception {
    try (ObjectStore store = ObjectStore.at("s3://" + BUCKET, arguments[0])) {
      store.put("large", content());
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      store.get(
          "large",
          0,
          ObjectStore.TO_END,
          new DigestOutputStream(OutputStream.nullOutputStream(), md5));
      System.out.println(Base64.getEncoder().encodeToString(md5.digest()));
    }
  }
}
