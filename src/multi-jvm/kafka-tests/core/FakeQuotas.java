package kafka.server;

import io.milena.conformance.NodeHandle;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.server.quota.ClientQuotaManager;
import org.apache.kafka.server.quota.ClientRequestQuotaManager;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.QuotaFactory;
import org.apache.kafka.server.quota.ReplicationQuotaManager;
import org.mockito.stubbing.Answer;

/** The objects through which tests wait until a node knows a quota. They throttle nothing. */
final class FakeQuotas {

  private FakeQuotas() {}

  static QuotaFactory.QuotaManagers of(Supplier<NodeHandle> node) {
    Answer<Quota> quota =
        call ->
            Quota.upperBound(
                node.get()
                    .userQuota(call.getArgument(0), "controller_mutation_rate")
                    .orElse((double) Long.MAX_VALUE));
    var bytes = Fakes.fake(ClientQuotaManager.class, Map.of());
    var requests = Fakes.fake(ClientRequestQuotaManager.class, Map.of());
    var mutations = Fakes.fake(ControllerMutationQuotaManager.class, Map.of("quota", quota));
    var replicas = Fakes.fake(ReplicationQuotaManager.class, Map.of());
    return new QuotaFactory.QuotaManagers(
        bytes, bytes, requests, mutations, replicas, replicas, replicas, Optional.empty());
  }
}
