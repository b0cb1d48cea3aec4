package io.milena.security;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** Issues certificates as cert-manager does: without a subject or the root, and with PKCS #1. */
public record CompanyCa(CertificateAuthority authority) {

  /** The files {@code tls.crt} and {@code tls.key}. */
  public record Issued(String certificate, String key) {}

  public CompanyCa(String name) {
    this(CertificateAuthority.create(name, Instant.now(), Duration.ofDays(900)));
  }

  public String pem() {
    return Pem.of(List.of(authority.certificate()));
  }

  /** Issues a certificate for 127.0.0.1 and the DNS names. */
  public Issued issue(String algorithm, boolean forClients, String... names) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(algorithm.equals("RSA") ? 2048 : 256);
    KeyPair keys = generator.generateKeyPair();
    GeneralName[] all =
        Stream.concat(
                Stream.of(new GeneralName(GeneralName.iPAddress, "127.0.0.1")),
                Stream.of(names).map(name -> new GeneralName(GeneralName.dNSName, name)))
            .toArray(GeneralName[]::new);
    KeyPurposeId[] purposes =
        forClients
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth};
    Instant now = Instant.now();
    X509Certificate certificate =
        new JcaX509CertificateConverter()
            .getCertificate(
                new JcaX509v3CertificateBuilder(
                        authority.certificate(),
                        BigInteger.valueOf(System.nanoTime()).abs(),
                        Date.from(now.minusSeconds(60)),
                        Date.from(now.plus(Duration.ofDays(90))),
                        new X500Principal(""),
                        keys.getPublic())
                    .addExtension(Extension.subjectAlternativeName, true, new GeneralNames(all))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority.key())));
    return new Issued(Pem.of(List.of(certificate)), traditional(algorithm, keys));
  }

  private static String traditional(String algorithm, KeyPair keys) throws IOException {
    PrivateKeyInfo info = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded());
    byte[] encoded =
        algorithm.equals("RSA")
            ? info.parsePrivateKey().toASN1Primitive().getEncoded()
            : new ECPrivateKey(
                    256,
                    ECPrivateKey.getInstance(info.parsePrivateKey()).getKey(),
                    info.getPrivateKeyAlgorithm().getParameters())
                .getEncoded();
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(new PemObject(algorithm + " PRIVATE KEY", encoded));
    }
    return text.toString();
  }

  /** Writes or updates a Secret's volume as the kubelet does, by replacing the link ..data. */
  public static void mount(Path volume, Issued issued, String authorities) throws IOException {
    Path version = Files.createTempDirectory(Files.createDirectories(volume), "..");
    Map<String, String> files =
        Map.of("tls.crt", issued.certificate, "tls.key", issued.key, "ca.crt", authorities);
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(version.resolve(file.getKey()), file.getValue());
      if (!Files.isSymbolicLink(volume.resolve(file.getKey()))) {
        Files.createSymbolicLink(volume.resolve(file.getKey()), Path.of("..data", file.getKey()));
      }
    }
    Files.move(
        Files.createSymbolicLink(volume.resolve("..data_tmp"), version.getFileName()),
        volume.resolve("..data"),
        StandardCopyOption.ATOMIC_MOVE);
  }
}
