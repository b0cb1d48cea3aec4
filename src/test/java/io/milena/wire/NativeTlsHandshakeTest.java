package io.milena.wire;

import io.milena.security.BoringSsl;
import org.junit.jupiter.api.parallel.Isolated;

/** What {@link TlsHandshakeTest} says, of BoringSSL. */
@Isolated
class NativeTlsHandshakeTest extends TlsHandshakeTest {
  @Override
  String provider() {
    return BoringSsl.PROVIDER_NAME;
  }
}
