package io.milena.security;

import java.nio.ByteBuffer;
import java.security.Provider;
import java.util.Optional;
import org.conscrypt.AllocatedBuffer;
import org.conscrypt.BufferAllocator;
import org.conscrypt.Conscrypt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Google's native cryptography, by its binding Conscrypt. A TLS handshake costs a sixth of the
 * JDK's, and nothing waits for a compiler. It is not installed among the JDK's providers: only who
 * asks here uses it.
 */
public final class BoringSsl {
  /** What {@code ssl.provider} calls it. */
  public static final String PROVIDER_NAME = "Conscrypt";

  private static final Logger LOG = LoggerFactory.getLogger(BoringSsl.class);
  private static final Optional<Provider> PROVIDER = load();

  private BoringSsl() {}

  /** Empty where the library does not run, which the log says once. The first call loads it. */
  public static Optional<Provider> provider() {
    return PROVIDER;
  }

  private static Optional<Provider> load() {
    try {
      Provider provider = Conscrypt.newProvider();
      Conscrypt.setDefaultBufferAllocator(new BufferOfThread());
      return Optional.of(provider);
    } catch (LinkageError unavailable) {
      LOG.warn(
          "the JDK encrypts in place of BoringSSL, which takes more CPU: {}. If programs may not"
              + " run from {}, name another directory by"
              + " MILENA_OPTS=-Dorg.conscrypt.native.workdir=DIR",
          unavailable.getMessage(),
          System.getProperty("java.io.tmpdir"));
      return Optional.empty();
    }
  }

  /**
   * For bytes on their way from or to the heap; else each connection would keep 16 KiB for that.
   */
  private static final class BufferOfThread extends BufferAllocator {
    private final ThreadLocal<ByteBuffer> buffer =
        ThreadLocal.withInitial(
            () -> ByteBuffer.allocateDirect(Conscrypt.maxEncryptedPacketLength()));

    @Override
    public AllocatedBuffer allocateDirectBuffer(int capacity) {
      return AllocatedBuffer.wrap(buffer.get().clear());
    }

    @Override
    public AllocatedBuffer allocateHeapBuffer(int capacity) {
      return AllocatedBuffer.wrap(ByteBuffer.allocate(capacity));
    }
  }
}
