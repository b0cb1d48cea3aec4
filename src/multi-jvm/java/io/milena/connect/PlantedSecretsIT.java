package io.milena.connect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.milena.cli.Commands;
import io.milena.connect.pipeline.message.Messages;
import io.milena.node.TestNode;
import io.milena.sql.SqlServerProcess;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Plants a marked secret in every place that accepts one, and searches for the mark in all
 * responses, topics and files, in the bucket and in a support bundle.
 */
@Tag("connect")
@Timeout(600)
@Isolated
class PlantedSecretsIT {

  /** Each secret is this mark, followed by a word that shows where it was planted. */
  private static final String MARK = "PLANTED";

  /** The private files whose purpose is to hold credentials. */
  private static final Pattern CREDENTIAL_FILES =
      Pattern.compile("inputs/.*|.*/(client|login|started)\\.properties");

  private static final String SINK = "connector.class=FileStreamSink\ntopics=words\n";
  private static final String UNWRITABLE = SINK + "file=/missing/${env:RESOLVED}/copy";
  private static final String FAILING_TRANSFORM =
      SINK
          + """
          value.converter=org.apache.kafka.connect.storage.StringConverter
          transforms=hoist,extract
          transforms.hoist.type=org.apache.kafka.connect.transforms.HoistField$Value
          transforms.hoist.field=word
          transforms.extract.type=org.apache.kafka.connect.transforms.ExtractField$Value
          transforms.extract.field=${env:RESOLVED}
          """;
  private static final String MALFORMED = "abc\"PLANTEDmalformed";

  /**
   * A place that accepts a secret.
   *
   * @param expected a regular expression for a part of the response, which shows that the secret
   *     has reached its place
   */
  private record Place(String name, String expected, Callable<String> planting) {}

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Map<String, String> searched = new TreeMap<>();
  private final List<String> secrets = new ArrayList<>(List.of(MARK));
  private Chain chain;
  private TestNode other;
  private HttpServer store;
  private SqlServerProcess sql;
  private String worker;
  private int inputs;

  private List<Place> places() {
    return Stream.of(users(), clientFiles(), pipelines(), connectRestApi(), nodes())
        .flatMap(List::stream)
        .toList();
  }

  private List<Place> users() {
    return List.of(
        new Place(
            "a new user",
            "ana",
            () -> admin("users create ana --password-file " + input("PLANTEDfirst"))),
        new Place(
            "a new password",
            "ana",
            () -> admin("users password ana --password-file " + input("PLANTEDuser"))),
        new Place("a login", "^", () -> as(login("PLANTEDuser"), "topics list")),
        new Place(
            "a wrong password", "(?i)authenticat", () -> as(login("PLANTEDwrong"), "topics list")),
        new Place("a password for HTTP", "200$", () -> curl("/topics", "-u", "ana:PLANTEDuser")),
        new Place("a wrong one for HTTP", "401$", () -> curl("/topics", "-u", "ana:PLANTEDwrong")),
        new Place(
            "a bearer token",
            "401$",
            () -> curl("/topics", "-H", "Authorization: Bearer PLANTEDbearer")),
        new Place(
            "a login while the provider fails",
            "5\\d\\d$",
            () ->
                curl(
                    "/login/begin",
                    "--json",
                    "{\"redirect_uri\": \"https://localhost/console/\"}")),
        new Place("a join token", "^", this::createTokens),
        new Place(
            "a SQL login",
            "KEY FORMAT",
            () -> as(login("PLANTEDuser"), sqlCommand(), "SHOW STREAMS")),
        new Place(
            "a wrong SQL login",
            "credentials|(?i)authenticat",
            () -> as(login("PLANTEDwrong"), sqlCommand(), "SHOW STREAMS")),
        new Place(
            "a link",
            "old",
            () ->
                link(
                    "old",
                    other.bootstrap(),
                    "sasl.mechanism=PLAIN\n" + jaas("plain.Plain", "PLANTEDlink"))),
        new Place(
            "a link's wrong password",
            "(?i)authenticat",
            () -> link("wrong", chain.node.bootstrap(), login("PLANTEDwrong"))),
        new Place("the links", "old", () -> admin("link status --output json")));
  }

  /** Each faulty file is given to each kind of command that reads one. */
  private List<Place> clientFiles() {
    Map<String, Callable<String>> files =
        Map.of(
            "a stray quote", () -> login(MALFORMED),
            "no control flag",
                () -> login("PLANTEDflag").replace("required username=\"ana\" password=", ""),
            "no semicolon", () -> login("PLANTEDsemicolon").replace(";", ""),
            "a line break",
                () -> login("x").replace(" password=\"x\"", "\npassword=\"PLANTEDbreak\""),
            "a key store",
                () ->
                    login("x")
                        + "ssl.keystore.location=%s\nssl.keystore.password=PLANTEDstore\nssl.key.password=PLANTEDkey"
                            .formatted(input("none")),
            "a private key",
                () ->
                    login("x")
                        + "ssl.keystore.type=PEM\n"
                        + "ssl.keystore.certificate.chain=none\n"
                        + "ssl.keystore.key=PLANTEDpem");
    String error = "milena: ";
    List<Place> places = new ArrayList<>();
    files.forEach((fault, file) -> {
      places.add(new Place(fault + " for a client", error, () -> as(file.call(), "topics list")));
      places.add(
          new Place(
              fault + " for SQL", error, () -> as(file.call(), sqlCommand(), "SHOW STREAMS")));
      places.add(
          new Place(
              fault + " for a link",
              error,
              () -> link("faulty", chain.node.bootstrap(), file.call())));
      places.add(new Place(fault + " for a worker", error, () -> startFaultyWorker(file.call())));
    });
    return places;
  }

  private List<Place> pipelines() {
    String literal = SINK + "connection.password=PLANTEDliteral";
    String url = SINK + "connection.url=http://ana:PLANTEDurl@127.0.0.1:1";
    return List.of(
        new Place("a file", "in clear text", () -> apply(literal, "")),
        new Place("a URL in a file", "in clear text", () -> apply(url, " --dry-run")),
        new Place("a file over HTTP", "in clear text", () -> put(literal)),
        new Place(
            "a resolved value",
            "env:RESOLVED",
            () -> apply(SINK + "tasks.max=${env:RESOLVED}", "")),
        new Place("one over HTTP", "env:RESOLVED", () -> put(SINK + "tasks.max=${env:RESOLVED}")),
        new Place("one in a sample", "env:RESOLVED", () -> apply(FAILING_TRANSFORM, " --dry-run")),
        new Place(
            "one as a topic",
            "env:RESOLVED",
            () -> apply("connector.class=FileStreamSink\ntopics=${env:RESOLVED}", " --dry-run")),
        new Place(
            "the worker's login",
            "tasks.max",
            () -> apply(SINK + "tasks.max=${worker:sasl.jaas.config}", "")));
  }

  private List<Place> connectRestApi() {
    String literal = SINK + "connection.password=PLANTEDrest";
    String resolved = SINK + "tasks.max=${env:RESOLVED}";
    String validate = "/connector-plugins/FileStreamSink/config/validate";
    String letters =
        FAILING_TRANSFORM
            + "errors.tolerance=all\nerrors.deadletterqueue.topic.name=letters-errors\n"
            + "errors.deadletterqueue.topic.replication.factor=1\n"
            + "errors.deadletterqueue.context.headers.enable=true";
    return List.of(
        new Place(
            "POST",
            "^400.*in clear text",
            () -> rest("POST", "/connectors", "{\"name\":\"a\",\"config\":" + json(literal) + "}")),
        new Place(
            "PUT", "^400.*in clear text", () -> rest("PUT", "/connectors/a/config", json(literal))),
        new Place(
            "broken JSON",
            "^400.*not valid JSON",
            () -> rest("PUT", "/connectors/a/config", "{\"a.password\": PLANTEDjson}")),
        new Place("validation", "^200.*in clear text", () -> rest("PUT", validate, json(literal))),
        new Place(
            "a validated value",
            "^200.*env:RESOLVED",
            () -> rest("PUT", validate, json(resolved + "\nfile=${env:RESOLVED}"))),
        new Place(
            "a rejected value",
            "^400.*tasks.max",
            () -> rest("PUT", "/connectors/a/config", json(resolved))),
        new Place(
            "a trace",
            "NoSuchFileException: /missing/..env:RESOLVED",
            () -> failed("trace", UNWRITABLE)),
        new Place(
            "PATCH",
            "^400.*in clear text",
            () -> rest("PATCH", "/connectors/trace/config", json("a.password=PLANTEDpatch"))),
        new Place(
            "a resolved stray quote",
            "JAAS",
            () ->
                failed(
                    "login", SINK + "consumer.override." + jaas("scram.Scram", "${env:QUOTED}"))),
        new Place("a dead letter", "env:RESOLVED", () -> deadLetters(letters)),
        new Place("the tasks", "env:RESOLVED", () -> rest("GET", "/connectors/trace/tasks", "")),
        new Place("the status", "env:RESOLVED", () -> admin("connect status")),
        new Place("the settings", "env:RESOLVED", () -> chain.get("/pipelines/trace")));
  }

  private List<Place> nodes() {
    return List.of(
        new Place(
            "the bucket's keys",
            "403|(?i)denied",
            () ->
                startFaultyNode(
                    "-o milena.tier.url=s3://milena/a -o milena.tier.endpoint=http://127.0.0.1:%1$d --restore s3://milena/b"
                        .formatted(store.getAddress().getPort()))),
        new Place(
            "a wrong join token",
            "(?i)token",
            () -> startFaultyNode("--secure --join " + chain.node.bootstrap())),
        new Place(
            "a node's key store",
            "(?i)key ?store",
            () ->
                startFaultyNode(
                    "--config "
                        + input(
                            "listeners=SSL://127.0.0.1:%d\nssl.keystore.location=%s\nssl.keystore.password=PLANTEDnodestore"
                                .formatted(FreePorts.next(), input("none"))))),
        new Place(
            "a node's stray quote",
            "(?i)jaas",
            () ->
                startFaultyNode(
                    "--config "
                        + input(
                            "listeners=SASL_PLAINTEXT://127.0.0.1:%d\nsasl.enabled.mechanisms=PLAIN\nlistener.name.sasl_plaintext.plain.%s"
                                .formatted(FreePorts.next(), jaas("plain.Plain", MALFORMED))))),
        new Place(
            "a dynamic password",
            "(?i)password",
            () -> admin("cluster config --config ssl.keystore.password=PLANTEDdynamic")),
        new Place("the nodes' settings", "milena.tier", () -> admin("cluster config --all")),
        new Place("the findings", "trace", () -> admin("check")),
        new Place("the metrics", "milena_pipeline_state", () -> chain.get("/metrics")));
  }

  @Test
  void noSecretIsStoredOrShown() throws Exception {
    SoftAssertions softly = new SoftAssertions();
    store = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    try (Chain _ = chain = new Chain(directory);
        TestNode _ = other = TestNode.start(directory.resolve("other"), Map.of());
        SqlServerProcess _ =
            sql = new SqlServerProcess(directory.resolve("sql"), chain.node.bootstrap())) {
      start();
      for (Place place : places()) {
        String response = place.planting.call();
        softly.assertThat(response).as(place.name).containsPattern("(?s)" + place.expected);
        searched.put("the response to " + place.name, response);
      }
      readTopics();
      readBundle();
      readFiles();
    } finally {
      store.stop(0);
    }
    softly
        .assertThat(searched)
        .containsKeys("topic connect-status", "topic letters-errors", "first/logs/worker.log");
    searched.forEach((where, text) ->
        softly
            .assertThat(
                text.lines().filter(line -> secrets.stream().anyMatch(line::contains)).limit(2))
            .as(where)
            .isEmpty());
    softly.assertAll();
  }

  private void start() throws Exception {
    store.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(403, -1);
          exchange.close();
        });
    store.start();
    Stream.of(
            "milena.http=127.0.0.1:0",
            "milena.tier.url=file:" + directory.resolve("bucket"),
            "milena.tier.interval=5s",
            "milena.tier.secret=PLANTEDtier-0123456789-0123456789-0123456789",
            "milena.oidc.issuer=http://127.0.0.1:" + store.getAddress().getPort(),
            "milena.oidc.client-id=console",
            "milena.oidc.client-secret=PLANTEDprovider",
            "delegation.token.secret.key=PLANTEDdelegation",
            "milena.users.file=" + input("bob=PLANTEDinitial"))
        .forEach(chain.node::setting);
    chain.node.launch();
    chain.scripts.run(0, "bin/milena connect install files --plugins target/test-plugins-files");
    chain.node.awaitReady();
    chain.milena(0, "topics create words");
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(chain.client(), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("words", "\"one\"")).get();
    }
    for (String name : List.of("file", "trace", "login", "letters")) {
      Files.writeString(
          chain.pipelines.resolve(name + ".properties"), SINK + "errors.tolerance=all");
    }
    chain.grant(chain.pipelines);
    worker =
        chain.startWorker(
            Map.of("RESOLVED", "PLANTEDresolved", "QUOTED", MALFORMED),
            "first",
            "-o",
            "plugin.path=target/test-plugins-files");
    sql.start("--command-config", chain.node.data().resolve("client.properties").toString());
    Map<String, Object> own =
        Utils.propsToMap(Utils.loadProps(chain.first().credentials().toString()));
    secrets.addAll(List.of(passwordOf(chain.client()), passwordOf(own), chain.restPassword()));
  }

  private static String passwordOf(Map<String, Object> client) {
    return client.get("sasl.jaas.config").toString().replaceFirst(".*password=\"(.*?)\".*", "$1");
  }

  /** The commands must print these secrets, so nothing is returned. */
  private String createTokens() throws Exception {
    secrets.add(
        new ObjectMapper()
            .readTree(chain.milena(0, "token --output json"))
            .required("token")
            .asText());
    try (Admin admin = Admin.create(chain.client())) {
      secrets.add(admin.createDelegationToken().delegationToken().get().hmacAsBase64String());
    }
    return "";
  }

  private Path input(String text) throws IOException {
    Path folder = Files.createDirectories(directory.resolve("inputs/" + inputs++));
    return Files.writeString(folder.resolve("file.properties"), text);
  }

  private static String jaas(String module, String password) {
    return "sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username=\"ana\" password=\"%s\";\n"
        .formatted(module, password);
  }

  private String login(String password) throws IOException {
    return "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nssl.truststore.type=PEM\nssl.truststore.location=%s\n%s"
        .formatted(chain.client().get("ssl.truststore.location"), jaas("scram.Scram", password));
  }

  private String admin(String words) throws IOException {
    return as(Files.readString(chain.node.data().resolve("client.properties")), words);
  }

  /** Runs a command with a client properties file, whatever its exit code. */
  private String as(String properties, String words, String... more) throws IOException {
    StringWriter output = new StringWriter();
    String connection =
        " --bootstrap %s --command-config %s".formatted(chain.node.bootstrap(), input(properties));
    Commands.run(
        output,
        Stream.of(words.split(" "), more, connection.strip().split(" "))
            .flatMap(Stream::of)
            .toArray(String[]::new));
    return output.toString();
  }

  private String sqlCommand() throws IOException {
    return "sql --server %s -e".formatted(sql.directory().readEndpoint().url());
  }

  private String link(String name, String source, String properties) throws IOException {
    return admin(
        "link create %s --topics none --wait 1s --from %s --source-config %s"
            .formatted(name, source, input(properties)));
  }

  private String curl(String path, String... options) throws Exception {
    return chain.scripts.run(
        0,
        "curl -sS -w %%{http_code} --cacert %s https://%s%s"
            .formatted(
                chain.client().get("ssl.truststore.location"),
                chain.node.http().replaceFirst(".*://", ""),
                path),
        options);
  }

  private String apply(String text, String options) throws IOException {
    return admin("connect apply " + input(text) + options);
  }

  private String put(String text) throws Exception {
    return curl(
        "/pipelines/file",
        "-u",
        "admin:" + passwordOf(chain.client()),
        "-XPUT",
        "--json",
        Messages.tree(Map.of("text", text)).toString());
  }

  private static String json(String properties) {
    return Messages.tree(
            properties
                .lines()
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1])))
        .toString();
  }

  private String rest(String method, String path, String body) throws Exception {
    var response = chain.rest(method, worker + path, body);
    return response.statusCode() + " " + response.body();
  }

  /** Creates a connector, and returns its status once that has a trace. */
  private String failed(String name, String settings) throws Exception {
    assertThat(rest("PUT", "/connectors/" + name + "/config", json(settings))).startsWith("201");
    StringBuilder statuses = new StringBuilder();
    chain.await(
        () ->
            statuses
                    .append(rest("GET", "/connectors/" + name + "/status", ""))
                    .indexOf("\"trace\":")
                >= 0,
        name + " fails");
    return statuses.toString();
  }

  private String deadLetters(String settings) throws Exception {
    assertThat(rest("PUT", "/connectors/letters/config", json(settings))).startsWith("201");
    chain.await(
        () ->
            admin("connect status letters --output json").matches("(?s).*\"dead_letters\" ?: ?1.*"),
        "a dead letter");
    return admin("connect errors letters");
  }

  private String startFaultyWorker(String properties) throws Exception {
    return script(
        Map.of(),
        "connect start --daemon --listen 127.0.0.1:%d --data %s --command-config %s --config %s"
            .formatted(
                FreePorts.next(),
                directory.resolve("faulty-worker-" + inputs),
                chain.node.data().resolve("client.properties"),
                input(properties + "\nmilena.rest.password=PLANTEDport")));
  }

  private String startFaultyNode(String options) throws Exception {
    Path data = directory.resolve("faulty-node-" + inputs++);
    Map<String, String> environment = new HashMap<>();
    environment.put("AWS_REGION", "us-east-1");
    environment.put("AWS_ACCESS_KEY_ID", "access");
    environment.put("AWS_SECRET_ACCESS_KEY", "PLANTEDbucket");
    environment.put("AWS_SESSION_TOKEN", "PLANTEDsession");
    environment.put("AWS_EC2_METADATA_DISABLED", "true");
    if (options.contains("--join")) {
      environment.put("MILENA_TOKEN", "PLANTEDjoin");
    }
    try {
      return script(
          environment,
          "start --daemon --data %s --http off %s%s"
              .formatted(
                  data,
                  options,
                  options.contains("--config") ? "" : " --kafka 127.0.0.1:" + FreePorts.next()));
    } finally {
      Commands.run(new StringWriter(), "stop", "--force", "--data", data.toString());
    }
  }

  private String script(Map<String, String> variables, String words) throws Exception {
    return chain.scripts.with(variables).run(0, "bash -c", "bin/milena " + words + "; true");
  }

  private void readTopics() throws IOException {
    Map<String, Object> settings = chain.client();
    settings.put("auto.offset.reset", "earliest");
    settings.put("isolation.level", "read_uncommitted");
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(
          consumer.listTopics().values().stream()
              .flatMap(List::stream)
              .map(each -> new TopicPartition(each.topic(), each.partition()))
              .toList());
      Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
      while (ends.keySet().stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          StringBuilder text = new StringBuilder(record.key() + " " + record.value() + "\n");
          record
              .headers()
              .forEach(header ->
                  text.append(header.value() == null ? "" : new String(header.value(), UTF_8))
                      .append('\n'));
          searched.merge("topic " + record.topic(), text.toString(), String::concat);
        }
      }
    }
  }

  private void readBundle() throws IOException {
    Path file = directory.resolve("bundle.zip");
    chain.milena(0, "debug bundle --data %s --file %s".formatted(chain.node.data(), file));
    try (ZipInputStream bundle = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry; (entry = bundle.getNextEntry()) != null; ) {
        searched.put("bundle " + entry.getName(), new String(bundle.readAllBytes(), UTF_8));
      }
    }
  }

  /** The processes are stopped first, so that no file vanishes during the search. */
  private void readFiles() throws Exception {
    chain.killWorker(worker);
    sql.kill();
    chain.node.terminate();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = directory.relativize(file).toString();
        if (!CREDENTIAL_FILES.matcher(name).matches()) {
          String text = Files.readString(file, ISO_8859_1);
          // The nodes must be able to present a link's password, so their private metadata has it.
          searched.put(
              name, name.startsWith("node/metadata/") ? text.replace("PLANTEDlink", "") : text);
        }
      }
    }
    assertThat(searched.keySet()).anyMatch(name -> name.startsWith("bucket/"));
  }
}
