package io.milena.wire;

import io.milena.security.BoringSsl;
import org.junit.jupiter.api.parallel.Isolated;

/** What {@link FramingTest} says, over connections that BoringSSL encrypts. */
@Isolated
class NativeTlsFramingTest extends TlsFramingTest {
  @Override
  String provider() {
    return BoringSsl.PROVIDER_NAME;
  }
}
