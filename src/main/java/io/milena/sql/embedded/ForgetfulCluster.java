package io.milena.sql.embedded;

import java.time.Duration;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.flink.api.common.ApplicationID;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.dispatcher.MemoryArchivedApplicationStore;
import org.apache.flink.runtime.entrypoint.component.DispatcherResourceManagerComponentFactory;
import org.apache.flink.runtime.highavailability.ApplicationResultEntry;
import org.apache.flink.runtime.highavailability.ApplicationResultStore;
import org.apache.flink.runtime.highavailability.EmbeddedApplicationResultStore;
import org.apache.flink.runtime.highavailability.HighAvailabilityServices;
import org.apache.flink.runtime.highavailability.JobResultEntry;
import org.apache.flink.runtime.highavailability.JobResultStore;
import org.apache.flink.runtime.highavailability.nonha.embedded.EmbeddedHaServices;
import org.apache.flink.runtime.highavailability.nonha.embedded.EmbeddedJobResultStore;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.rpc.RpcSystem;
import org.apache.flink.util.Reference;

/** A {@link MiniCluster} keeps every finished job in memory. This one keeps only the last few. */
@SuppressWarnings("try") // Flink declares that close() throws Exception.
final class ForgetfulCluster extends MiniCluster {

  private static final int FINISHED_JOBS_MAX = 2 * EmbeddedFlink.JOBS_MAX;

  private final Map<JobID, CompletableFuture<Void>> cleanups = new ConcurrentHashMap<>();

  /** Takes the RPC system from the class path. Flink's loader would unpack it at every start. */
  ForgetfulCluster(MiniClusterConfiguration configuration) {
    super(
        configuration,
        () -> Reference.owned(ServiceLoader.load(RpcSystem.class).findFirst().orElseThrow()));
  }

  /**
   * Returns a future that completes when Flink has released the resources of a job, which happens
   * after it has reported the result. The caller submits the job afterwards, or cancels the future.
   */
  CompletableFuture<Void> cleanupOf(JobID id) {
    CompletableFuture<Void> cleanup = new CompletableFuture<>();
    cleanups.put(id, cleanup);
    var _ = cleanup.whenComplete((_, _) -> cleanups.remove(id));
    return cleanup;
  }

  @Override
  protected DispatcherResourceManagerComponentFactory
      createDispatcherResourceManagerComponentFactory() {
    DispatcherResourceManagerComponentFactory factory =
        super.createDispatcherResourceManagerComponentFactory();
    return (settings,
        id,
        io,
        rpc,
        services,
        blobs,
        heartbeats,
        tokens,
        metrics,
        _,
        retriever,
        enrichers,
        onError) ->
        factory.create(
            settings,
            id,
            io,
            rpc,
            services,
            blobs,
            heartbeats,
            tokens,
            metrics,
            new MemoryArchivedApplicationStore(Duration.ZERO, FINISHED_JOBS_MAX, null, null),
            retriever,
            enrichers,
            onError);
  }

  /**
   * Flink stores results to recover after a failover of the JobManager, which never happens here.
   */
  @Override
  protected HighAvailabilityServices createHighAvailabilityServices(
      Configuration configuration, Executor executor) {
    return new EmbeddedHaServices(executor) {
      @Override
      public JobResultStore getJobResultStore() {
        return new EmbeddedJobResultStore() {
          @Override
          public void createDirtyResultInternal(JobResultEntry entry) {}

          @Override
          public void markResultAsCleanInternal(JobID id) {
            CompletableFuture<Void> cleanup = cleanups.get(id);
            if (cleanup != null) {
              cleanup.complete(null);
            }
          }
        };
      }

      @Override
      public ApplicationResultStore getApplicationResultStore() {
        return new EmbeddedApplicationResultStore() {
          @Override
          protected void createDirtyResultInternal(ApplicationResultEntry entry) {}

          @Override
          protected void markResultAsCleanInternal(ApplicationID id) {}
        };
      }
    };
  }
}
