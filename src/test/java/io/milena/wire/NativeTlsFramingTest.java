package io.milena.wire;

import org.junit.jupiter.api.parallel.Isolated;
import io.milena.security.BoringSsl;
/** What {@link FramingTest} says, over connections that BoringSSL encrypts. */
@Isolated class NativeTlsFramingTest extends TlsFramingTest {
@Override String provider() { return BoringSsl.PROVIDER_NAME; } }
