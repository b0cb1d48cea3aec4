package io.milena.network;

import io.milena.security.BoringSsl;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs {@link FramingTest} over connections encrypted with BoringSSL. */
@Isolated
class NativeTlsFramingTest extends TlsFramingTest {
  @Override
  String provider() {
    return BoringSsl.PROVIDER_NAME;
  }
}
