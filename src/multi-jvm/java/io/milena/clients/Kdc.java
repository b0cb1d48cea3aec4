package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/** A key distribution center of MIT Kerberos, with one realm whose files are in one directory. */
final class Kdc implements AutoCloseable {

  static final String REALM = "MILENA.TEST";

  private final Path programs = ForeignClient.installed("kerberos");
  private final Path directory;
  private Process process;

  /** Creates the realm without starting the KDC. */
  Kdc(Path directory) throws Exception {
    this.directory = directory;
    Files.writeString(
        configuration(),
        """
        [libdefaults]
          default_realm = %1$s
          udp_preference_limit = 1
          dns_canonicalize_hostname = false
          qualify_shortname = ""
          rdns = false
        [realms]
          %1$s = {
            kdc = 127.0.0.1:%2$d
            kdc_listen = ""
            kdc_tcp_listen = 127.0.0.1:%2$d
            database_name = %3$s/principals
            key_stash_file = %3$s/stash
          }
        [logging]
          kdc = STDERR
        """
            .formatted(REALM, FreePorts.next(), directory));
    ForeignClient.run(environment(), "", programs + "/kdb5_util", "create", "-s", "-P", "master");
  }

  /** Returns the krb5.conf file. */
  Path configuration() {
    return directory.resolve("krb5.conf");
  }

  /** Returns the variables with which programs use this realm and its ticket cache. */
  Map<String, String> environment() {
    return Map.of(
        "KRB5_CONFIG",
        configuration().toString(),
        "KRB5_KDC_PROFILE",
        configuration().toString(),
        "KRB5CCNAME",
        "FILE:" + directory.resolve("tickets"));
  }

  /** Creates a principal or replaces its key, and returns a new keytab with that key. */
  Path newKeytab(String principal) throws Exception {
    Path keytab = directory.resolve(UUID.randomUUID() + ".keytab");
    ForeignClient.run(
        environment(),
        "addprinc -randkey %1$s\nktadd -k %2$s %1$s\n".formatted(principal, keytab),
        programs + "/kadmin.local");
    assertThat(keytab).exists();
    return keytab;
  }

  void start() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(programs + "/krb5kdc", "-n").redirectErrorStream(true);
    builder.environment().putAll(environment());
    Path log = Files.createTempFile(directory, "kdc", ".log");
    process = builder.redirectOutput(log.toFile()).start();
    Await.until(
        () -> !process.isAlive() || Files.readString(log).contains("commencing operation"),
        "the KDC has started");
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
  }

  /** Stops the KDC, which can be started again. */
  @Override
  public void close() {
    NodeProcess.kill(process);
  }
}
