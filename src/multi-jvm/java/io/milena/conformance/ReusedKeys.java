package io.milena.conformance;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyPairGeneratorSpi;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Gives each test the same sequence of distinct RSA keys for TLS. Generating them takes longer than
 * most tests do, and the clients of a test can then trust the nodes of the previous one.
 */
public final class ReusedKeys extends KeyPairGeneratorSpi {
  private static final Map<Integer, KeyPair> KEYS = new ConcurrentHashMap<>();
  private static final AtomicInteger NEXT = new AtomicInteger();

  /** Without the optimizing compiler, larger keys make handshakes time out on a busy machine. */
  private static final int TLS_BITS = 1024;

  /** The mock OAuth server rejects smaller keys. */
  private static final int OTHER_BITS = 2048;

  private static final String TLS_CALLER = "org.apache.kafka.test.TestSslUtils";

  static void install() {
    Provider provider = new Provider("ReusedKeys", "1", "RSA keys for tests") {};
    provider.put("KeyPairGenerator.RSA", ReusedKeys.class.getName());
    Security.insertProviderAt(provider, 1);
  }

  static void rewind() {
    NEXT.set(0);
  }

  @Override
  public void initialize(int bits, SecureRandom random) {}

  @Override
  public KeyPair generateKeyPair() {
    return StackWalker.getInstance().walk(ReusedKeys::isForTls)
        ? KEYS.computeIfAbsent(NEXT.getAndIncrement(), _ -> generate(TLS_BITS))
        : generate(OTHER_BITS);
  }

  private static boolean isForTls(Stream<StackWalker.StackFrame> callers) {
    return callers.anyMatch(caller -> caller.getClassName().equals(TLS_CALLER));
  }

  private static KeyPair generate(int bits) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
      generator.initialize(bits);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
