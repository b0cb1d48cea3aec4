import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnsupportedByAuthenticationException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Sends the requests with which tools detect whether a feature is in use, and checks that each
 * response reports it as unused. Needs a 4.4 client. Usage: FeatureProbes.java BOOTSTRAP. Throws an
 * exception if a check fails.
 */
final class FeatureProbes {

  private static final String TOPIC = "steps-questions";

  private FeatureProbes() {}

  public static void main(String[] args) throws Exception {
    Properties common = new Properties();
    common.put("bootstrap.servers", args[0]);
    common.put("client.id", "steps");
    try (Admin admin = Admin.create(common)) {
      admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(common, new StringSerializer(), new StringSerializer())) {
        for (int i = 0; i < 3; i++) {
          producer.send(new ProducerRecord<>(TOPIC, 0, "k" + i, "v" + i)).get();
        }
      }
      security(admin);
      producers(admin);
      settings(admin);
      admin.deleteTopics(List.of(TOPIC)).all().get();
    }
  }

  private static void security(Admin admin) throws Exception {
    rejected(SecurityDisabledException.class, admin.describeAcls(AclBindingFilter.ANY).values());
    rejected(
        SecurityDisabledException.class, admin.deleteAcls(List.of(AclBindingFilter.ANY)).all());
    empty(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().keySet());
    empty(admin.describeUserScramCredentials().all().get().keySet());
    rejected(
        ResourceNotFoundException.class,
        admin.describeUserScramCredentials(List.of("ada")).description("ada"));
    rejected(
        UnsupportedByAuthenticationException.class,
        admin.describeDelegationToken().delegationTokens());
  }

  private static void producers(Admin admin) throws Exception {
    empty(admin.listTransactions().all().get());
    TopicPartition partition = new TopicPartition(TOPIC, 0);
    List<ProducerState> active =
        admin
            .describeProducers(List.of(partition))
            .partitionResult(partition)
            .get()
            .activeProducers();
    check(active.size() == 1 && active.get(0).lastSequence() == 2, active);
  }

  private static void settings(Admin admin) throws Exception {
    int node = admin.describeCluster().nodes().get().iterator().next().id();
    Set<ConfigResource.Type> every =
        Set.of(
            ConfigResource.Type.TOPIC,
            ConfigResource.Type.BROKER,
            ConfigResource.Type.BROKER_LOGGER,
            ConfigResource.Type.CLIENT_METRICS,
            ConfigResource.Type.GROUP);
    Collection<ConfigResource> all = admin.listConfigResources().all().get();
    check(all.contains(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC)), all);
    check(
        all.size()
            == admin
                .listConfigResources(every, new ListConfigResourcesOptions())
                .all()
                .get()
                .size(),
        all);
    empty(
        admin
            .listConfigResources(
                Set.of(ConfigResource.Type.CLIENT_METRICS), new ListConfigResourcesOptions())
            .all()
            .get());
    List<ConfigResource> resources = new ArrayList<>();
    resources.add(new ConfigResource(ConfigResource.Type.BROKER_LOGGER, Integer.toString(node)));
    resources.add(new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "none"));
    Map<ConfigResource, Config> found = admin.describeConfigs(resources).all().get();
    check(found.get(resources.get(0)).get("root") != null, found);
    check(found.get(resources.get(1)).get("interval.ms").isDefault(), found);
  }

  private static void rejected(Class<? extends Exception> expected, KafkaFuture<?> future)
      throws InterruptedException {
    try {
      throw new AssertionError(future.get());
    } catch (ExecutionException e) {
      check(expected.isInstance(e.getCause()), e.getCause());
    }
  }

  private static void empty(Collection<?> found) {
    check(found.isEmpty(), found);
  }

  private static void check(boolean condition, Object what) {
    if (!condition) {
      throw new AssertionError(what);
    }
  }
}
