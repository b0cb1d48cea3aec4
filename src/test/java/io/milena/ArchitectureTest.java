package io.milena;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Checks the compiled classes against the layering and purity rules of docs/architecture.md. */
@AnalyzeClasses(packages = "io.milena", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {

  /** The metadata packages without their actors. */
  private static final String METADATA_RULES =
      "io.milena.metadata(|.image|.image.security|.command|.config|.config.group|.placement|.membership|.balance)";

  /** The group packages without their actors. */
  private static final String GROUP_RULES =
      "io.milena.group(|.assignor|.classic|.consumer|.heartbeat|.share|.streams)";

  /** The share packages without their actors. */
  private static final String SHARE_RULES = "io.milena.share(|.partition|.state)";

  /** The schema registry without its store. */
  private static final String SCHEMA_RULES = "io.milena.schema(|.json|.payload|.type)";

  /** The parser and the translator of ksqlDB's dialect, which do not depend on Flink. */
  private static final String SQL_DIALECT =
      "io.milena.sql.[model|syntax|expression|function|state|plan|translate]";

  /** The code that runs only in the SQL server. */
  private static final String SQL_SERVER =
      "io.milena.sql.[bridge|catalog|embedded|engine|flink|kafka|recovery|remote|server]";

  /** The code that runs only in a Connect worker, or in a process with its class path. */
  private static final String WORKER =
      "io.milena.connect.[converters|dryrun|install|search|transforms|worker]";

  /** The packages whose subpackages must not form dependency cycles. */
  private static final List<String> DIVIDED =
      List.of(
          "log",
          "raft",
          "cluster",
          "metadata",
          "group",
          "network",
          "api",
          "node",
          "connect",
          "sql");

  private static final Pattern IMPORT =
      Pattern.compile("(?m)^import (?:static )?(io\\.milena[a-z.]*)\\.[A-Z]");

  private static final SliceAssignment EACH_PACKAGE =
      new SliceAssignment() {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
          String name = type.getPackageName();
          return isDivided(name) ? SliceIdentifier.of(name) : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
          return "the packages of " + DIVIDED;
        }
      };

  @ArchTest
  static final ArchRule dependenciesFollowTheLayers =
      layeredArchitecture()
          .consideringOnlyDependenciesInLayers()
          .ensureAllClassesAreContainedInArchitecture()
          .layer("common")
          .definedBy("io.milena.common")
          .layer("notation")
          .definedBy("io.milena.notation")
          .layer("files")
          .definedBy("io.milena.files")
          .layer("log")
          .definedBy("io.milena.log..")
          .layer("raft")
          .definedBy("io.milena.raft..")
          .layer("metadata")
          .definedBy(METADATA_RULES)
          .layer("replication")
          .definedBy("io.milena.replication")
          .layer("security")
          .definedBy("io.milena.security", "io.milena.quota")
          .layer("coordinator")
          .definedBy("io.milena.coordinator")
          .layer("group")
          .definedBy(GROUP_RULES)
          .layer("transaction")
          .definedBy("io.milena.transaction")
          .layer("share")
          .definedBy(SHARE_RULES)
          .layer("journal")
          .definedBy("io.milena.journal")
          .layer("actors")
          .definedBy(
              "io.milena.metadata.actor",
              "io.milena.replication.actor..",
              "io.milena.coordinator.actor",
              "io.milena.group.actor",
              "io.milena.share.actor",
              "io.milena.transaction.actor")
          .layer("cluster")
          .definedBy("io.milena.cluster..", "io.milena.monitor", "io.milena.monitor.health")
          .layer("schema")
          .definedBy(SCHEMA_RULES)
          .layer("dialect")
          .definedBy(SQL_DIALECT)
          .layer("sql")
          .definedBy(SQL_SERVER, "io.milena.sql.[client|format]")
          .layer("pipeline")
          .definedBy("io.milena.connect.pipeline..")
          .layer("connect")
          .definedBy(WORKER)
          .layer("network")
          .definedBy("io.milena.network..")
          .layer("edges")
          .definedBy(
              "io.milena.api..",
              "io.milena.http..",
              "io.milena.replication.transport",
              "io.milena.schema.store",
              "io.milena.monitor.[report|broker|jmx]")
          .layer("node")
          .definedBy("io.milena.node..")
          .layer("cli")
          .definedBy("io.milena.cli..")
          .whereLayer("dialect")
          .mayNotAccessAnyLayer()
          .whereLayer("common")
          .mayNotAccessAnyLayer()
          .whereLayer("log")
          .mayOnlyAccessLayers("common", "files")
          .whereLayer("files")
          .mayNotAccessAnyLayer()
          .whereLayer("files")
          .mayOnlyBeAccessedByLayers(
              "log", "journal", "actors", "cluster", "connect", "sql", "network", "edges", "node",
              "cli")
          .whereLayer("network")
          .mayOnlyAccessLayers("common", "files", "security")
          .whereLayer("network")
          .mayOnlyBeAccessedByLayers("sql", "edges", "node", "cli")
          .whereLayer("pipeline")
          .mayOnlyAccessLayers("common")
          .whereLayer("pipeline")
          .mayOnlyBeAccessedByLayers("connect", "edges", "cli")
          .whereLayer("connect")
          .mayOnlyAccessLayers("common", "files", "pipeline", "schema")
          .whereLayer("connect")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("cli")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("node")
          .mayOnlyBeAccessedByLayers("cli")
          .whereLayer("sql")
          .mayOnlyBeAccessedByLayers("cli")
          .whereLayer("edges")
          .mayOnlyBeAccessedByLayers("sql", "node", "cli")
          .whereLayer("notation")
          .mayOnlyBeAccessedByLayers("sql", "actors", "edges", "node", "cli")
          .whereLayer("security")
          .mayOnlyBeAccessedByLayers("sql", "network", "edges", "node", "cli")
          .whereLayer("schema")
          .mayOnlyBeAccessedByLayers("sql", "connect", "edges", "cli")
          .whereLayer("cluster")
          .mayOnlyBeAccessedByLayers("edges", "node", "cli")
          .whereLayer("actors")
          .mayOnlyBeAccessedByLayers("cluster", "edges", "node", "cli")
          .whereLayer("journal")
          .mayOnlyBeAccessedByLayers("actors", "cluster", "edges", "node", "cli")
          .whereLayer("group")
          .mayOnlyBeAccessedByLayers("actors", "cluster", "edges", "node", "cli")
          .whereLayer("share")
          .mayOnlyBeAccessedByLayers("group", "actors", "cluster", "edges", "node", "cli")
          .whereLayer("transaction")
          .mayOnlyBeAccessedByLayers("actors", "cluster", "edges", "node", "cli")
          .whereLayer("coordinator")
          .mayOnlyBeAccessedByLayers(
              "group", "transaction", "share", "actors", "cluster", "edges", "node", "cli")
          .whereLayer("raft")
          .mayOnlyBeAccessedByLayers(
              "metadata", "journal", "actors", "cluster", "edges", "node", "cli");

  @ArchTest
  static final ArchRule onlyActorsAndEdgesUseAkka =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.milena..actor..",
              "io.milena.cluster..",
              "io.milena.api..",
              "io.milena.replication.transport",
              "io.milena.schema.store",
              "io.milena.monitor.report",
              "io.milena.http..",
              "io.milena.journal..",
              "io.milena.node..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("akka..");

  @ArchTest
  static final ArchRule pureCoresUseNoFilesOrSockets =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.milena.raft..",
              METADATA_RULES,
              "io.milena.replication",
              "io.milena.coordinator",
              GROUP_RULES,
              "io.milena.transaction",
              SHARE_RULES,
              "io.milena.sql.[model|syntax|expression|state|plan|translate]",
              "io.milena.schema")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.net..");

  @ArchTest
  static final ArchRule pureCoresReadNoClockAndStartNoThread =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.milena.raft..",
              METADATA_RULES,
              "io.milena.replication",
              "io.milena.coordinator",
              "io.milena.quota",
              GROUP_RULES,
              "io.milena.transaction",
              SHARE_RULES,
              "io.milena.monitor",
              SCHEMA_RULES)
          .should()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(Math.class, "random")
          .orShould()
          .dependOnClassesThat()
          .areAssignableTo(Thread.class)
          .orShould()
          .dependOnClassesThat()
          .areAssignableTo(java.util.concurrent.ExecutorService.class);

  @ArchTest
  static final ArchRule logsAndActorsReadTimeThroughClock =
      classes()
          .that()
          .resideInAnyPackage("io.milena.log..", "io.milena..actor..")
          .should(
              com.tngtech.archunit.lang.conditions.ArchConditions.not(
                  com.tngtech.archunit.lang.conditions.ArchConditions.callMethod(
                      System.class, "currentTimeMillis")));

  /** These libraries are on the compile class path, but not on that of a node or the CLI. */
  @ArchTest
  static final ArchRule onlyWorkersUseConnect =
      noClasses()
          .that()
          .resideOutsideOfPackage(WORKER)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.apache.kafka.connect..",
              "org.eclipse.aether..",
              "eu.maveniverse..",
              "org.apache.commons..",
              "jakarta..",
              "org.eclipse.jetty..",
              "org.glassfish..",
              "io.github.classgraph..");

  /** Flink is on the compile class path, but only on the SQL server's class path at run time. */
  @ArchTest
  static final ArchRule onlyTheSqlServerUsesFlink =
      noClasses()
          .that()
          .resideOutsideOfPackage(SQL_SERVER)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.flink..", SQL_SERVER);

  /** Any sender of replica commands could assign a role that contradicts the metadata. */
  @ArchTest
  static final ArchRule replicaActorsAreInternalToReplication =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.milena.replication.actor..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.milena.replication.actor.replica");

  /** Subpackages that were split from one package must keep their dependency order. */
  @ArchTest
  static final ArchRule subpackagesHaveNoCycles =
      slices().assignedFrom(EACH_PACKAGE).should().beFreeOfCycles();

  /**
   * Javadoc links and inlined constants leave no trace in class files, so the imports are checked
   * too: two subpackages must not import each other.
   */
  @ArchTest
  static void subpackagesDoNotImportEachOther(JavaClasses classes) {
    Map<String, Set<String>> imports = new TreeMap<>();
    classes.stream()
        .map(JavaClass::getPackageName)
        .filter(ArchitectureTest::isDivided)
        .forEach(name -> imports.computeIfAbsent(name, ArchitectureTest::importsOf));
    List<String> cycles = new ArrayList<>();
    imports.forEach((name, imported) ->
        imported.stream()
            .filter(other -> other.compareTo(name) > 0)
            .filter(other -> imports.getOrDefault(other, Set.of()).contains(name))
            .forEach(other -> cycles.add(name + " <-> " + other)));
    assertThat(cycles).isEmpty();
  }

  /** The layers cannot detect the use of a constant, such as the API key of a feature. */
  @ArchTest
  static void networkImportsNoFeature(JavaClasses classes) {
    assertThat(
            classes.stream()
                .map(JavaClass::getPackageName)
                .filter(name -> name.startsWith("io.milena.network"))
                .distinct()
                .flatMap(name -> importsOf(name).stream()))
        .allMatch(name -> name.matches("io.milena.(network.*|common|files|security|quota)"));
  }

  @ArchTest
  static final ArchRule onlyCertificateSignerUsesBouncyCastle =
      noClasses()
          .that()
          .doNotHaveSimpleName("CertificateSigner")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.bouncycastle..")
          .because("a node that starts with valid certificates must not load it");

  private static boolean isDivided(String name) {
    return DIVIDED.stream().anyMatch(each -> (name + ".").startsWith("io.milena." + each + "."));
  }

  /** Returns the Milena packages that the source files of a package import. */
  private static Set<String> importsOf(String name) {
    Set<String> imported = new TreeSet<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(Path.of("src/main/java", name.split("\\.")), "*.java")) {
      for (Path file : files) {
        IMPORT.matcher(Files.readString(file)).results().forEach(m -> imported.add(m.group(1)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return imported;
  }
}
