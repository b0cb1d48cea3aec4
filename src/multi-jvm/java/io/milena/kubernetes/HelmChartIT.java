package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the objects that the chart creates and the values that it rejects. These releases have no
 * volumes, so their pods do not start.
 */
@Tag("kubernetes")
@Timeout(900)
@Isolated
@ExtendWith(KubernetesCluster.Resolver.class)
class HelmChartIT {

  private static final String CHART = "deploy/helm/milena";
  private static final String SECURED = "--set security.existingSecret=milena";

  private final KubernetesCluster cluster;
  @TempDir Path directory;

  HelmChartIT(KubernetesCluster cluster) {
    this.cluster = cluster;
  }

  @AfterAll
  static void deleteNamespaces(KubernetesCluster cluster) throws Exception {
    cluster.deleteNamespaces();
  }

  private String helm(int exitCode, String namespace, String options, String... more)
      throws Exception {
    return cluster.run(
        exitCode,
        "helm upgrade --install m %s -n %s %s".formatted(CHART, namespace, options),
        more);
  }

  @Test
  void apiServerAcceptsAllObjectsAndRestrictedPods() throws Exception {
    cluster.createNamespace("all");
    helm(
        0,
        "all",
        SECURED
            + " --set external.enabled=true,external.type=NodePort,sql.enabled=true"
            + " --set connect.enabled=true,connect.existingSecret=connect,connect.plugins={jdbc}");

    assertThat(cluster.get("all", "service/m-external-2").at("/spec/ports/0/nodePort").asInt())
        .isEqualTo(31093);
    for (String name : List.of("m", "m-connect", "m-sql")) {
      cluster.run(0, "kubectl wait --for=create --timeout=2m -n all pod/" + name + "-0");
    }
  }

  @Test
  void podMonitorMatchesTheNodesAndRulesContainTheAlerts() throws Exception {
    cluster.createNamespace("monitored");
    defineResource("PodMonitor");
    defineResource("PrometheusRule");
    helm(
        0,
        "monitored",
        SECURED
            + ",monitoring.podMonitor.enabled=true,monitoring.podMonitor.existingSecret=scraper"
            + " --set-file monitoring.rules=deploy/prometheus/alerts.yaml");

    JsonNode pod = cluster.get("monitored", "statefulset/m").at("/spec/template");
    JsonNode labels = pod.at("/metadata/labels");
    JsonNode monitor = cluster.get("monitored", "podmonitor/m").path("spec");
    assertThat(labels.properties()).containsAll(monitor.at("/selector/matchLabels").properties());
    assertThat(labels.path(monitor.path("jobLabel").asText()).asText()).isEqualTo("milena");
    JsonNode endpoint = monitor.at("/podMetricsEndpoints/0");
    assertThat(pod.at("/spec/containers/0/ports").findValues("name"))
        .contains(endpoint.path("port"));
    assertThat(endpoint.at("/relabelings/0/targetLabel").asText()).isEqualTo("milena_cluster");
    assertThat(endpoint.at("/relabelings/0/replacement").asText()).isEqualTo("monitored/m");
    assertThat(endpoint.path("scheme").asText()).isEqualTo("https");
    assertThat(endpoint.at("/basicAuth/password/name").asText()).isEqualTo("scraper");
    assertThat(cluster.get("monitored", "prometheusrule/m").at("/spec/groups").findValues("alert"))
        .isNotEmpty();
  }

  /** Defines a resource of the Prometheus Operator, without its schema. */
  private void defineResource(String kind) throws Exception {
    String plural = kind.toLowerCase(Locale.ROOT) + "s";
    Path file =
        Files.writeString(
            directory.resolve(plural + ".yaml"),
            """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: %1$s.monitoring.coreos.com}
            spec:
              group: monitoring.coreos.com
              scope: Namespaced
              names: {plural: %1$s, kind: %2$s}
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
            """
                .formatted(plural, kind));
    cluster.run(0, "kubectl apply -f " + file);
    cluster.run(0, "kubectl wait --for=condition=Established -f " + file);
  }

  @Test
  void rejectsDangerousAndMisspelledValues() throws Exception {
    cluster.createNamespace("checks");
    assertThat(helm(1, "checks", "--set replicas=4")).contains("certs init --export");
    assertThat(helm(1, "checks", SECURED + ",storage.sise=1Ti")).contains("sise");
    assertThat(helm(1, "checks", SECURED + ",config.listeners=x")).contains("must not contain");
    assertThat(helm(1, "checks", "--set security.enabled=false,external.enabled=true"))
        .contains("requires security");

    helm(0, "checks", SECURED + ",replicas=3");
    JsonNode template = cluster.get("checks", "statefulset/m").at("/spec/template");
    helm(0, "checks", SECURED + ",replicas=5");
    assertThat(cluster.get("checks", "statefulset/m").at("/spec/template"))
        .as("adding nodes restarts none")
        .isEqualTo(template);

    assertThat(helm(1, "checks", SECURED + ",replicas=3")).contains("nodes 4 to 5");
    assertThat(helm(1, "checks", "--set security.enabled=false,replicas=5"))
        .contains("cannot be changed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          external.loadBalancerSourceRanges={10.0.0.0/8}     | cannot restrict a NodePort
          external.port=443                                  | only to load balancers
          external.type=LoadBalancer,external.nodePort=32000 | requires external.type=NodePort
          config.ssl.client.auth=required                    | kubelet's probes
          config.listener.name.http.ssl.client.auth=REQUIRED | kubelet's probes
          config.ssl\\.keystore\\.password=literal           | secretKeyRef
          sql.enabled=true,sql.config.a.password=literal     | secretKeyRef
          sql.enabled=true,sql.replicas=2                    | need shared checkpoints
          sql.enabled=true,sql.sharedCheckpoints=true        | requires tier.url
          config.milena.secure=false                         | must not contain milena.secure
          config.milena.cluster.ca-directory=/ca             | must not contain milena.cluster.ca
          config.num.partitions=1,config.num\\.partitions=2  | specified twice
          podLabels.app\\.kubernetes\\.io/name=kafka         | podLabels must not contain
          monitoring.labels.helm\\.sh/chart=other            | monitoring.labels must not contain
          heap=1g,env[0].name=MILENA_HEAP                    | would override heap
          tier.allTopics=true                                | no effect without tier.url
          tier.url=s3://b,tier.restore.at=2026-12-24         | requires tier.restore.from
          config.milena.tier=s3://b                          | must not contain milena.tier
          serviceAccount.annotations.role=r                  | requires serviceAccount.create
          security.rotation=trust                            | Set security.previousSecret
          security.certManager.enabled=true                  | issuerRef.name
          security.certManager.trustBundle=b                 | no effect without security.certManager
          """)
  void rejectsValuesThatASecuredReleaseCannotApply(String values, String message) throws Exception {
    String options = SECURED + ",external.enabled=true,external.type=NodePort," + values;
    assertThat(cluster.run(1, "helm template m " + CHART + " " + options)).contains(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "config.ssl.client.auth",
        "config.listener.name.client.sasl.enabled.mechanisms",
        "config.milena.certificate-hosts",
        "security.existingSecret",
        "connect.existingSecret",
        "sql.existingSecret",
        "monitoring.podMonitor.existingSecret"
      })
  void rejectsSecurityValuesWithoutSecurity(String name) throws Exception {
    String options = "--set security.enabled=false," + name + "=x";
    assertThat(cluster.run(1, "helm template m " + CHART + " " + options))
        .contains("no effect without security.enabled");
  }

  @Test
  void theNodesReceiveTheBucketAndItsCredentials() throws Exception {
    cluster.createNamespace("tier");
    helm(
        0,
        "tier",
        SECURED
            + ",replicas=5,tier.url=s3://b/p,tier.restore.from=s3://b/p,tier.existingSecret=keys"
            + ",serviceAccount.create=true,serviceAccount.annotations.role=r");

    JsonNode pod = cluster.get("tier", "statefulset/m").at("/spec/template/spec");
    assertThat(pod.at("/containers/0/envFrom/0/secretRef/name").asText()).isEqualTo("keys");
    JsonNode account =
        cluster.get("tier", "serviceaccount/" + pod.get("serviceAccountName").asText());
    assertThat(account.at("/metadata/annotations/role").asText()).isEqualTo("r");
    assertThat(cluster.get("tier", "configmap/m").at("/data/milena.conf").asText())
        .contains(
            "milena.tier.url = \"s3://b/p\"",
            "milena.tier.restore.from = \"s3://b/p\"",
            "milena.tier.restore.nodes = 5");
  }

  @Test
  void settingsReachTheProcesses() throws Exception {
    cluster.createNamespace("settings");
    Path values =
        Files.writeString(
            directory.resolve("values.yaml"),
            """
            config:
              milena.certificate-hosts: [a.example, b.example]
              default: {replication: {factor: 2}}
              max.connections: 100
              max.connections.per.ip: 10
              ssl.client.auth: required
              listener.name.http.ssl.client.auth: none
              ssl.key.password: ${env:PATH}
              sasl.jaas.config: Module required user_ana="${env:PATH}";
            connect:
              enabled: true
              existingSecret: connect
              config: {a.list: [x, 10000000000], a.password: "${env:PASSWORD}"}
              pipelines:
                variable.properties: connection.password=${env:PASSWORD}
            """);
    String literal = " --set connect.pipelines.literal=connection.password=sesame";
    assertThat(helm(1, "settings", SECURED + " -f " + values + literal))
        .contains("the pipeline literal has a password")
        .doesNotContain("sesame");
    helm(0, "settings", SECURED + " -f " + values);

    Path file =
        Files.writeString(
            directory.resolve("milena.conf"),
            cluster.get("settings", "configmap/m").at("/data/milena.conf").asText());
    String arguments =
        "--data %s --config %s -o advertised.listeners=CLIENT://m:9092,REPLICATION://m:9093"
            .formatted(directory.resolve("data"), file);
    NodeConfig node = NodeConfig.load(StartOptions.parse(arguments.split(" ")));
    String path = System.getenv("PATH");
    assertThat(node.akka().getString("milena.certificate-hosts")).endsWith(",a.example,b.example");
    assertThat(node.kafka())
        .containsEntry("default.replication.factor", "2")
        .containsEntry("max.connections", "100")
        .containsEntry("max.connections.per.ip", "10")
        .containsEntry("ssl.key.password", path)
        .containsEntry("sasl.jaas.config", "Module required user_ana=\"" + path + "\";");
    JsonNode worker = cluster.get("settings", "statefulset/m-connect").at("/spec/template/spec");
    assertThat(worker.at("/containers/0/args").valueStream().map(JsonNode::asText))
        .contains("a.list=x,10000000000", "a.password=$(PASSWORD)");
  }

  @Test
  void confirmationAppliesToOneScaleDown() throws Exception {
    cluster.createNamespace("scale");
    helm(0, "scale", SECURED + ",replicas=5");
    helm(0, "scale", "--reuse-values --set replicas=4,scaleDownTo=4");

    assertThat(helm(1, "scale", "--reuse-values --set replicas=1")).contains("nodes 2 to 4");
    assertThat(helm(1, "scale", "--reuse-values --set replicas=5")).contains("scaleDownTo=0");
    helm(0, "scale", "--reuse-values --set replicas=5,scaleDownTo=0");
    assertThat(helm(1, "scale", "--reuse-values --set replicas=4")).contains("scaleDownTo=4");
  }

  @Test
  void upgradeExplainsHowToEnlargeVolumes() throws Exception {
    cluster.createNamespace("enlarge");
    helm(0, "enlarge", SECURED + ",storage.size=1024Gi,sql.enabled=true");
    helm(0, "enlarge", "--reuse-values --set requireSeparateMachines=true");

    for (String value : List.of("storage.size", "sql.storage.size")) {
      assertThat(helm(1, "enlarge", "--reuse-values --set " + value + "=2Ti"))
          .contains("--cascade=orphan");
    }
    assertThat(helm(1, "enlarge", "--reuse-values --set storage.className=fast"))
        .contains("cannot change the StorageClass");
  }

  @Test
  void upgradeCannotRenameTheNodes() throws Exception {
    cluster.createNamespace("rename");
    helm(0, "rename", SECURED + ",fullnameOverride=m-kafka,sql.enabled=true");

    assertThat(helm(1, "rename", "--reuse-values --set fullnameOverride=other"))
        .contains("Set fullnameOverride=m-kafka");
    assertThat(helm(1, "rename", SECURED)).contains("Set fullnameOverride=m-kafka");

    // The StatefulSets of other components and releases are not mistaken for the nodes.
    cluster.run(0, "helm install second %s -n rename %s".formatted(CHART, SECURED));
    helm(0, "rename", "--reuse-values --set replicas=4");
  }
}
