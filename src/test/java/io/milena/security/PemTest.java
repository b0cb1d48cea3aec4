package io.milena.security;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.PemFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PemTest {

  private static final CompanyCa CA = new CompanyCa("Company");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"RSA", "EC"})
  void aTraditionalKeyAndItsChainInAnyOrderAreReadFromOneFileOfWindows(String algorithm)
      throws Exception {
    CompanyCa.Issued issued = CA.issue(algorithm, true, "broker");
    String text = "Bag Attributes\n" + CA.pem() + issued.key() + issued.certificate();
    Path file =
        Files.writeString(directory.resolve("all.pem"), text.replace("\n", " \r\n"), UTF_16);
    PrivateKey key = Pem.anyKey(file);
    List<X509Certificate> chain = IssuedCertificates.chainOf(key, PemFile.certificates(file));
    assertThat(Pem.of(chain)).isEqualTo(issued.certificate() + CA.pem());
    assertThat(IssuedCertificates.chainOf(key, PemFile.certificates(CA.pem()))).isEmpty();
  }

  @Test
  void otherFormatsAreNamedWithTheirConversion() throws Exception {
    Path file = Files.write(directory.resolve("x"), CA.authority().certificate().getEncoded());
    assertThatThrownBy(() -> PemFile.certificates(file))
        .hasMessageContainingAll(file.toString(), "openssl x509 -inform DER");
    Files.writeString(file, "-----BEGIN PKCS7-----\nAA==\n-----END PKCS7-----\n");
    assertThatThrownBy(() -> PemFile.certificates(file)).hasMessageContaining("openssl pkcs7");
    Files.writeString(file, "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n");
    assertThatThrownBy(() -> Pem.anyKey(file)).hasMessageContainingAll("encrypted", "openssl pkey");
  }

  @Test
  void aTruncatedCertificateIsNotSkipped() throws Exception {
    Path file = Files.writeString(directory.resolve("x"), CA.pem().substring(0, 99) + CA.pem());
    assertThatThrownBy(() -> PemFile.certificates(file)).hasMessageContaining("is incomplete");
  }
}
