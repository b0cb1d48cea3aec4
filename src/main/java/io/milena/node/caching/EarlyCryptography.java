package io.milena.node.caching;

import io.milena.security.BoringSsl;
import java.security.GeneralSecurityException;
import java.security.Security;
import javax.crypto.SecretKeyFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads what a secured node encrypts with on the core that is idle while the settings are read. */
public final class EarlyCryptography {

  private static final Logger LOG = LoggerFactory.getLogger(EarlyCryptography.class);

  private EarlyCryptography() {}

  /** Begins, and returns at once: nothing depends on it. */
  public static void begin() {
    Thread.ofPlatform().daemon().name("milena-cryptography").start(EarlyCryptography::load);
  }

  private static void load() {
    try {
      var _ = BoringSsl.provider();
      var _ = Security.getProviders();
      var _ = SecretKeyFactory.getInstance("PBE");
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(null, new TrustManager[0], null);
      var _ = context.createSSLEngine();
    } catch (GeneralSecurityException | RuntimeException notLoaded) {
      LOG.debug("who needs it first will say why: {}", notLoaded.toString());
    }
  }
}
