package io.milena;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaParameterizedType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.conditions.ArchConditions;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.HeapBudget;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.SharedBudget;
import io.milena.common.budget.StateAccount;
import io.milena.storage.batch.BatchReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.MemoryPoolMXBean;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** Checks the compiled classes against the dependency and purity rules of docs/architecture.md. */
@Order(1)
@TestInstance(Lifecycle.PER_CLASS)
@Tag("ci")
class ArchitectureTest {

  /** The top-level packages. Each may use only those that precede it. */
  private static final List<String> ORDER =
      List.of(
          "common",
          "storage",
          "metadata",
          "security",
          "network",
          "replication",
          "cluster",
          "broker",
          "schema",
          "http",
          "cli",
          "feature",
          "tier",
          "share",
          "link",
          "connect",
          "sql",
          "apply",
          "node");

  /** The state machines of the protocols. */
  private static final String[] PURE_CORES = {
    "io.milena.metadata(|.image|.image.security|.image.tier|.command|.config|.config.group|.placement|.membership|.balance)",
    "io.milena.metadata.raft..",
    "io.milena.replication(|.stream|.liveness)",
    "io.milena.broker.[coordinator|transaction]",
    "io.milena.broker.group(|.assignor|.classic|.consumer|.heartbeat|.streams)",
    "io.milena.broker.monitor.share",
    "io.milena.share(|.group|.partition|.state)",
    "io.milena.link",
    "io.milena.apply.plan",
    "io.milena.schema"
  };

  /** The parser and the translator of ksqlDB's dialect, which do not depend on Flink. */
  private static final String SQL_DIALECT =
      "io.milena.sql.[model|syntax|expression|function|state|plan|translate]";

  /** The code that runs only in the SQL server. */
  private static final String SQL_SERVER =
      "io.milena.sql.[bridge|catalog|embedded|engine|flink|kafka|recovery|remote|server]";

  /** The code that runs only in a Connect worker, or in a process with its class path. */
  private static final String WORKER =
      "io.milena.connect.[converters|copy|dryrun|install|search|transforms|worker]..";

  /** The packages whose subpackages must not form dependency cycles. */
  private static final List<String> DIVIDED =
      List.of(
          "storage",
          "cluster",
          "metadata",
          "network",
          "broker",
          "tier",
          "share",
          "link",
          "node",
          "connect",
          "sql");

  private static final Pattern IMPORT =
      Pattern.compile("(?m)^import (?:static )?(io\\.milena[a-z.]*)\\.[A-Z]");

  private static final Pattern UNLIMITED_DURATION =
      Pattern.compile(
          ".*\\.(TimeUnit\\.toNanos\\(.*|Duration\\.of(Millis|Seconds|Minutes|Hours|Days)?\\(.*"
              + "|Config\\.getDuration\\(java\\.lang\\.String\\))");

  private static final String SYSTEM_TIME =
      String.join(
          "|",
          "java.lang.System.(nanoTime|currentTimeMillis)",
          "(java.time|akka.http).*\\.(now|system|systemUTC|systemDefaultZone)\\(",
          "java.util.concurrent.CompletableFuture.(delayedExecutor|orTimeout|completeOnTimeout)",
          "java.util.concurrent.locks.LockSupport.park(Nanos|Until)",
          "(java|org.apache.kafka).*\\.sleep\\(",
          "java.util.(Timer\\.|concurrent.(Scheduled|ForkJoinPool.schedule))",
          "org.apache.kafka.common.utils.Time.SYSTEM");

  /** A pool is allowed if it gets a factory, which only Threads can then provide. */
  private static final String NEW_THREAD =
      "java.lang.Thread.(<init>|ofPlatform|ofVirtual|startVirtualThread)"
          + "|java.util.concurrent.(Executors.(new|default)|(ThreadPoolExecutor|ForkJoinPool).<init>)"
          + "(?!.*ThreadFactory[,)])";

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

  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("io.milena");

  /** Checks the imports too, because inlined constants leave no trace in class files. */
  @Test
  void packagesUseOnlyEarlierOnes() {
    Map<String, Set<String>> used = new TreeMap<>();
    for (JavaClass type : classes) {
      Set<String> targets =
          used.computeIfAbsent(type.getPackageName(), ArchitectureTest::importsOf);
      type.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass().getPackageName())
          .filter(name -> name.startsWith("io.milena."))
          .forEach(targets::add);
    }
    assertThat(used.keySet().stream().map(ArchitectureTest::topLevel).distinct())
        .containsExactlyInAnyOrderElementsOf(ORDER);
    List<String> violations = new ArrayList<>();
    used.forEach((name, targets) ->
        targets.stream()
            .filter(target -> ORDER.indexOf(topLevel(target)) > ORDER.indexOf(topLevel(name)))
            .forEach(target -> violations.add(name + " -> " + target)));
    assertThat(violations).isEmpty();
  }

  private static String topLevel(String packageName) {
    return packageName.split("\\.")[2];
  }

  @Test
  void theSqlDialectIsSelfContained() {
    classes()
        .that()
        .resideInAPackage(SQL_DIALECT)
        .should()
        .onlyDependOnClassesThat(
            resideInAPackage(SQL_DIALECT).or(resideOutsideOfPackage("io.milena..")))
        .check(classes);
  }

  @Test
  void coresAndOtherProcessesDoNotUseAkka() {
    noClasses()
        .that()
        .resideInAnyPackage(PURE_CORES)
        .or()
        .resideInAnyPackage(
            "io.milena.[common|storage|security|network|cli]..",
            "io.milena.schema.[data|json|mapping|payload|type]",
            "io.milena.broker.monitor",
            "io.milena.connect.pipeline..",
            SQL_DIALECT,
            SQL_SERVER,
            WORKER)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("akka..")
        .check(classes);
  }

  @Test
  void recordsOfClientsAreReadWithinLimits() {
    noClasses()
        .that()
        .resideInAnyPackage("io.milena.(storage|replication|broker|schema|http|share|link)..")
        // These read only transaction markers, or records that a node has written.
        .and()
        .haveNameNotMatching(
            ".*\\.(CoordinatorLog|ProducerStates|CompactionTransactions|stream\\.Cursor)(\\$.*)?")
        .should()
        .callMethodWhere(
            DescribedPredicate.describe(
                "decompresses records without a limit",
                call ->
                    call.getTargetOwner()
                            .getPackageName()
                            .equals("org.apache.kafka.common.record.internal")
                        && call.getName().matches("iterator|streamingIterator|records|filterTo")))
        .because("only BatchReader limits the memory for a record")
        .check(classes);
  }

  @Test
  void keyedListsWithKeysOfClientsAreFilledInLinearTime() {
    noClasses()
        .that()
        .resideInAnyPackage("io.milena.(broker|http|share)..")
        .should()
        .callMethodWhere(
            DescribedPredicate.describe(
                "adds to or searches a keyed list",
                call ->
                    call.getTargetOwner().getName().matches(".*\\.message\\..*Collection")
                        // The keys of these lists come from the cluster.
                        && !call.getTargetOwner()
                            .getName()
                            .matches(
                                ".*(Node|NodeEndpoint|Broker|Listener|ApiVersion|FeatureKey)Collection")
                        && call.getName().matches("add|addAll|mustAdd|find|findAll|duplicate")))
        .because("only KeyedLists takes linear time for any keys")
        .check(classes);
  }

  @Test
  void coordinatorsCopyTheKeysOfClientsInLinearTime() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.milena.(broker|share|http).group..", "io.milena.broker.(transaction|telemetry)..")
        .should()
        .callMethod(Set.class, "copyOf", Collection.class)
        .orShould()
        .callMethod(Map.class, "copyOf", Map.class)
        .because("ClientKeys makes the same copies, also of keys whose hash codes collide")
        .check(classes);
  }

  /** A HashMap takes quadratic time for keys with equal hash codes, unless it can compare them. */
  @Test
  void storedKeysWithTheNamesOfClientsAreComparable() {
    assertThat(
            classes.stream()
                .filter(owner ->
                    owner.getName().matches("io.milena.(broker|http|share|metadata|security)\\..*"))
                .flatMap(owner -> owner.getFields().stream())
                .filter(field -> field.getRawType().getName().matches(".*(Map|Set)"))
                .map(field ->
                    field.getType() instanceof JavaParameterizedType table
                        ? table.getActualTypeArguments().getFirst().toErasure()
                        : field.getRawType())
                .filter(key -> key.isRecord() && !key.isAssignableTo(Comparable.class))
                .filter(key ->
                    Stream.of(key.reflect().getRecordComponents())
                        .anyMatch(part -> part.getGenericType().getTypeName().contains("String")))
                .map(JavaClass::getName)
                .distinct())
        .isEmpty();
  }

  @Test
  void readersThatWaitCountTheirOwnDecompressors() {
    noClasses()
        .that()
        .resideInAnyPackage("io.milena.http..", "io.milena.share..")
        .should()
        .callMethod(BatchReader.class, "open", RecordBatch.class)
        .because("appends would wait for the shared decompressors while a record is examined")
        .check(classes);
  }

  @Test
  void pureCoresUseNoFilesOrSockets() {
    noClasses()
        .that()
        .resideInAnyPackage(PURE_CORES)
        .or()
        .resideInAPackage("io.milena.sql.[model|syntax|expression|state|plan|translate]")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "java.nio.file..",
            "java.nio.channels..",
            "java.net..",
            "io.milena.common.files",
            "io.milena.network..",
            "io.milena..actor..")
        .check(classes);
  }

  @Test
  void pureCoresReadNoClockAndStartNoThread() {
    noClasses()
        .that()
        .resideInAnyPackage(PURE_CORES)
        .or()
        .resideInAnyPackage(
            "io.milena.schema.[data|json|mapping|payload|type]",
            "io.milena.broker.monitor",
            "io.milena.security.quota")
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
        .areAssignableTo(java.util.concurrent.ExecutorService.class)
        .check(classes);
  }

  /** A worker is a separate process, which must not run parts of a node. */
  @Test
  void workersUseOnlyCommonCodeAndSchemas() {
    classes()
        .that()
        .resideInAnyPackage(WORKER, "io.milena.connect.pipeline..")
        // It queries the nodes for their HTTP addresses, as a client.
        .and()
        .doNotHaveSimpleName("RegistryDiscovery")
        .should()
        .onlyDependOnClassesThat(
            resideInAnyPackage(
                    WORKER,
                    "io.milena.connect.pipeline..",
                    "io.milena.common..",
                    "io.milena.schema..")
                .or(resideOutsideOfPackage("io.milena..")))
        .check(classes);
  }

  /** The timers of actors and of network loops are the only schedulers besides the clock. */
  @Test
  void nodesUseOneSourceOfTime() {
    nodeCodeExcept(
            "Clock",
            "SystemClock",
            // These are schedulers themselves, of the checks of stalled threads and of Akka.
            "Watchdog",
            "DueTimeScheduler",
            // These share their time with classes of Kafka or Akka.
            "SourceClient",
            "MetricBean",
            "StreamingResponse")
        .should(access("reads the time or waits without a Clock", SYSTEM_TIME))
        .check(classes);
  }

  /** A simulation can control only the time of classes that receive their clock. */
  @Test
  void nodesPassTheirClockOn() {
    nodeCodeExcept(
            // These wait for real sockets.
            "BlockingPeerConnection",
            "PeerCalls",
            "PrivateServer",
            // These also run where no node does.
            "EventLog",
            "LoadedSchema",
            "LogRepair",
            "RestoreReport",
            "SaslConfig",
            "TemporaryDirectory",
            // These default to the system clock in their shorter constructors.
            "LeaderLookup",
            "SharedBudget")
        .and()
        // These assemble a node, or drive Akka's cluster and the quorum in real time.
        .resideOutsideOfPackages("io.milena.(node|cluster)..", "io.milena.metadata.actor")
        .should(access("uses the system clock", "io.milena.common.Clock.system"))
        .check(classes);
  }

  @Test
  void nodesCreateThreadsInOnePlace() {
    nodeCodeExcept(
            "Threads",
            "CarrierThread",
            // Their threads must keep the process alive while the node restarts or stops.
            "Main",
            "Node",
            "ClusterSystem")
        .should(access("creates a thread without Threads", NEW_THREAD))
        .check(classes);
  }

  /** Selects the code that runs in a node, as opposed to commands, workers and the SQL server. */
  private static GivenClassesConjunction nodeCodeExcept(String... names) {
    return noClasses()
        .that()
        .resideOutsideOfPackages(
            "..cli..",
            "io.milena.apply..",
            "io.milena.node.[launch|debug]",
            "io.milena.sql.[client|function]",
            SQL_SERVER,
            WORKER)
        .and()
        .haveNameNotMatching(".*\\.(" + String.join("|", names) + ")(\\$.*)?");
  }

  /** Matches calls, method references and reads of fields whose full name starts with a pattern. */
  private static ArchCondition<JavaClass> access(String description, String target) {
    Pattern pattern = Pattern.compile(target);
    return ArchConditions.accessTargetWhere(
        DescribedPredicate.describe(
            description, access -> pattern.matcher(access.getTarget().getFullName()).lookingAt()));
  }

  /** Only static initializers, whose durations are constants, may convert without a limit. */
  @Test
  void durationsOfANodeSaturate() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "..cli..",
            "io.milena.[sql|connect]..",
            "io.milena.node.[launch|debug]",
            "io.milena.common.notation",
            "io.milena.schema.[data|payload]")
        .and()
        .doNotHaveSimpleName("Durations")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "creates a duration that may overflow a timer",
                access ->
                    !access.getOrigin().getName().equals("<clinit>")
                        && UNLIMITED_DURATION.matcher(access.getTarget().getFullName()).matches()))
        .because("a setting or a request may contain any duration; use Durations")
        .check(classes);
  }

  /** The SQL server is a separate process, whose heap no plan divides. */
  @Test
  void onlyTheMemoryPlanReadsTheHeapSize() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.milena.sql.[engine|embedded|remote]")
        .and()
        .doNotHaveSimpleName("MemoryPlan")
        .should()
        .callMethod(Runtime.class, "maxMemory")
        .orShould()
        .callMethod(MemoryPoolMXBean.class, "getCollectionUsage")
        .check(classes);
    noClasses()
        .that()
        .resideOutsideOfPackages("io.milena.common.budget", "io.milena.node")
        .should()
        .callMethod(MemoryPlan.class, "ofProcess")
        .because("the node passes each component its part")
        .check(classes);
  }

  @Test
  void budgetsBelongToANode() {
    noFields()
        .that()
        .areStatic()
        .should()
        .haveRawType(
            JavaClass.Predicates.belongToAnyOf(
                SharedBudget.class,
                HeapBudget.class,
                HeapAccount.class,
                StateAccount.class,
                NodeMemory.class))
        .check(classes);
  }

  @Test
  void patternsOfClientsCannotBacktrack() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.milena.[broker|http|link|metadata|share]..", "io.milena.network.[protocol|sasl]")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "compiles a java.util.regex pattern that is not a constant",
                access ->
                    !access.getOrigin().getName().equals("<clinit>")
                        && access
                            .getTarget()
                            .getFullName()
                            .startsWith("java.util.regex.Pattern.compile")))
        .because("a match can take exponential time; use RegexSize.compile")
        .check(classes);
  }

  /** These libraries are on the compile class path, but not on that of a node or the CLI. */
  @Test
  void onlyWorkersUseConnect() {
    noClasses()
        .that()
        .resideOutsideOfPackage(WORKER)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.apache.kafka.connect..",
            "org.eclipse.aether..",
            "eu.maveniverse..",
            "org.apache.commons.[codec|compress|lang3]..",
            "jakarta..",
            "org.eclipse.jetty..",
            "org.glassfish..",
            "io.github.classgraph..",
            WORKER)
        .check(classes);
  }

  /** Flink is on the compile class path, but only on the SQL server's class path at run time. */
  @Test
  void onlyTheSqlServerUsesFlink() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SQL_SERVER)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.apache.flink..", SQL_SERVER)
        .check(classes);
  }

  /** Any sender of replica commands could assign a role that contradicts the metadata. */
  @Test
  void replicaActorsAreInternalToReplication() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.milena.replication.actor..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.milena.replication.actor.replica")
        .check(classes);
  }

  /** Subpackages that were split from one package must keep their dependency order. */
  @Test
  void subpackagesHaveNoCycles() {
    slices().assignedFrom(EACH_PACKAGE).should().beFreeOfCycles().check(classes);
  }

  /**
   * Javadoc links and inlined constants leave no trace in class files, so the imports are checked
   * too: two subpackages must not import each other.
   */
  @Test
  void subpackagesDoNotImportEachOther() {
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

  @Test
  void onlyS3StoreUsesTheAwsSdk() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.S3Store(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("software.amazon..")
        .because("a node without an S3 bucket must not load it")
        .check(classes);
  }

  @Test
  void onlyCertificateSignerUsesBouncyCastle() {
    noClasses()
        .that()
        .doNotHaveSimpleName("CertificateSigner")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.bouncycastle..")
        .because("a node that starts with valid certificates must not load it")
        .check(classes);
  }

  @Test
  void onlyTheProvidersClientUsesNimbus() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.oidc\\.(OidcProvider|Seal)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.nimbusds..")
        .because("a node without an identity provider must not load it")
        .check(classes);
  }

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
