package io.milena.security;

import io.milena.common.threads.ThreadScratch;
import java.nio.ByteBuffer;
import java.security.Provider;
import java.util.Optional;
import org.conscrypt.AllocatedBuffer;
import org.conscrypt.BufferAllocator;
import org.conscrypt.Conscrypt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides Google's native cryptography library through its Java binding, Conscrypt. A TLS
 * handshake costs a sixth of what it does with the JDK, and needs no JIT warm-up. The provider is
 * not registered with the JDK, so only callers of this class use it.
 */
public final class BoringSsl {
  /** The name of the provider in {@code ssl.provider}. */
  public static final String PROVIDER_NAME = "Conscrypt";

  private static final Logger LOG = LoggerFactory.getLogger(BoringSsl.class);
  private static final Optional<Provider> PROVIDER = load();

  private BoringSsl() {}

  /**
   * Returns the provider, or empty if the library cannot be loaded, which is logged once. The first
   * call loads the library.
   */
  public static Optional<Provider> provider() {
    return PROVIDER;
  }

  private static Optional<Provider> load() {
    try {
      Provider provider = Conscrypt.newProvider();
      Conscrypt.setDefaultBufferAllocator(new ThreadLocalAllocator());
      return Optional.of(provider);
    } catch (LinkageError unavailable) {
      LOG.warn(
          "Cannot load BoringSSL, so the JDK's TLS is used, which takes more CPU: {}. If {} is"
              + " mounted noexec, specify another directory with"
              + " MILENA_OPTS=-Dorg.conscrypt.native.workdir=DIR",
          unavailable.getMessage(),
          System.getProperty("java.io.tmpdir"));
      return Optional.empty();
    }
  }

  /**
   * Provides one direct buffer per thread for copying to and from the heap. Otherwise each
   * connection would retain its own 16 KiB.
   */
  private static final class ThreadLocalAllocator extends BufferAllocator {
    private final ThreadScratch<ByteBuffer> buffer =
        new ThreadScratch<>(() -> ByteBuffer.allocateDirect(Conscrypt.maxEncryptedPacketLength()));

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
