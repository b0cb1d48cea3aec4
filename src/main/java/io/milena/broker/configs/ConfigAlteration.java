package io.milena.broker.configs;

import io.milena.broker.AuditLog;
import io.milena.broker.Stages;
import io.milena.common.notation.Excerpts;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * The logic shared by AlterConfigs and IncrementalAlterConfigs: it authorizes, validates and
 * submits the changes, and collects the results.
 */
final class ConfigAlteration {

  private final MetadataService metadata;
  private final ConfigCheck check;
  private final GroupConfigBudget groupConfigs;
  private final @Nullable LogLevelAlteration logLevels;

  /**
   * Creates an instance.
   *
   * @param logLevels changes the log levels, or null for an API that cannot change them
   */
  ConfigAlteration(
      MetadataService metadata,
      ConfigCheck check,
      GroupConfigBudget groupConfigs,
      @Nullable LogLevelAlteration logLevels) {
    this.groupConfigs = groupConfigs;
    this.logLevels = logLevels;
    this.metadata = metadata;
    this.check = check;
  }

  /**
   * The requested changes to one resource.
   *
   * @param type the {@link ConfigResource.Type} code that the client sent
   * @param rejectionReason the reason why the changes cannot be submitted to the metadata quorum,
   *     or an empty string if they can
   */
  record Item(byte type, String name, List<ConfigChange> changes, String rejectionReason) {

    private ConfigChanges toChanges(boolean replaceAll) {
      return new ConfigChanges(
          new ConfigResource(ConfigResource.Type.forId(type), name), changes, replaceAll);
    }
  }

  /** The result for the item with the same type and name. */
  private record Result(byte type, String name, Errors error, String message) {}

  /**
   * Adds the result of an item to a response of either API.
   *
   * @param <R> the API's response
   */
  @FunctionalInterface
  interface Adder<R> {
    void add(R response, byte type, String name, short errorCode, @Nullable String message);
  }

  /** Alters the configurations and fills the response; never fails. */
  <R> CompletionStage<R> respond(
      RequestContext context,
      R response,
      Adder<R> adder,
      List<Item> items,
      boolean replaceAll,
      boolean validateOnly) {
    return alter(context, items, replaceAll, validateOnly)
        .thenApply(results -> {
          for (Result result : results) {
            adder.add(
                response,
                result.type(),
                result.name(),
                result.error().code(),
                Stages.messageOf(result.error(), result.message()));
          }
          return response;
        });
  }

  private CompletionStage<List<Result>> alter(
      RequestContext context, List<Item> items, boolean replaceAll, boolean validateOnly) {
    List<CompletableFuture<Optional<Result>>> localResults =
        items.stream()
            .map(item ->
                decideLocally(context, item, replaceAll, validateOnly).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(localResults.toArray(CompletableFuture<?>[]::new))
        .thenCompose(_ -> {
          List<Result> decided = new ArrayList<>();
          List<Item> requested = new ArrayList<>();
          for (int i = 0; i < items.size(); i++) {
            Item item = items.get(i);
            localResults.get(i).join().ifPresentOrElse(decided::add, () -> requested.add(item));
          }
          return submit(context, requested, decided, replaceAll, validateOnly);
        });
  }

  /**
   * Runs the local checks, and returns the result of an item that is not submitted to the metadata
   * quorum: an error, or a change of log levels. Authorization comes first, so that no file is read
   * for an unauthorized client.
   */
  private CompletionStage<Optional<Result>> decideLocally(
      RequestContext context, Item item, boolean replaceAll, boolean validateOnly) {
    ConfigResource.Type type = ConfigResource.Type.forId(item.type());
    Errors unauthorized =
        ConfigPermissions.check(context, AclOperation.ALTER_CONFIGS, type, item.name());
    if (unauthorized != Errors.NONE) {
      return CompletableFuture.completedStage(
          Optional.of(new Result(item.type(), item.name(), unauthorized, unauthorized.message())));
    }
    if (type == ConfigResource.Type.BROKER_LOGGER
        && logLevels != null
        && item.rejectionReason().isEmpty()) {
      ApiError outcome = logLevels.alter(context, item.name(), item.changes(), validateOnly);
      return CompletableFuture.completedStage(
          Optional.of(
              new Result(
                  item.type(),
                  item.name(),
                  outcome.error(),
                  Objects.toString(outcome.message(), ""))));
    }
    ApiError ofGroup =
        type == ConfigResource.Type.GROUP
            ? GroupConfigCheck.check(context, metadata.image(), item.toChanges(replaceAll))
            : ApiError.NONE;
    if (type == ConfigResource.Type.GROUP
        && ofGroup.isSuccess()
        && !validateOnly
        && !groupConfigs.tryAdd(context.tenant(), metadata.image(), item.toChanges(replaceAll))) {
      ofGroup =
          new ApiError(
              Errors.THROTTLING_QUOTA_EXCEEDED,
              "The node has no memory for more group configurations of this user. Delete those"
                  + " of unused groups, or increase the heap of the nodes.");
    }
    if (ofGroup.isFailure()) {
      return CompletableFuture.completedStage(
          Optional.of(
              new Result(
                  item.type(), item.name(), ofGroup.error(), ofGroup.messageWithFallback())));
    }
    String known = item.rejectionReason().isEmpty() ? unsupported(item) : item.rejectionReason();
    CompletionStage<Optional<String>> reason =
        known.isEmpty()
            ? check.rejectionReason(item.toChanges(replaceAll))
            : CompletableFuture.completedStage(Optional.of(known));
    return reason.handle((found, failure) ->
        failure == null
            ? found.map(
                cause -> new Result(item.type(), item.name(), Errors.INVALID_REQUEST, cause))
            : Optional.of(
                new Result(
                    item.type(), item.name(), Errors.INVALID_CONFIG, Stages.reasonOf(failure))));
  }

  private CompletionStage<List<Result>> submit(
      RequestContext context,
      List<Item> requested,
      List<Result> decided,
      boolean replaceAll,
      boolean validateOnly) {
    if (requested.isEmpty()) {
      return CompletableFuture.completedStage(decided);
    }
    List<ConfigChanges> resources =
        requested.stream()
            .map(item -> GroupConfigCheck.withIdentity(context, item.toChanges(replaceAll)))
            .toList();
    MetadataImage before = metadata.image();
    return metadata
        .submit(context.tenant(), new MetadataCommand.AlterConfigs(resources, validateOnly))
        .handle((reply, failure) -> {
          List<Result> all = new ArrayList<>(decided);
          for (int i = 0; i < requested.size(); i++) {
            Item item = requested.get(i);
            if (failure == null) {
              ItemResult<ConfigResource> result = reply.results().get(i);
              if (result.isDone() && !validateOnly) {
                AuditLog.changed(
                    context, describeChanges(resources.get(i), before.overrides(result.key())));
              }
              all.add(new Result(item.type(), item.name(), result.error(), result.message()));
            } else {
              all.add(
                  new Result(
                      item.type(), item.name(), Stages.errorOf(failure), Stages.reasonOf(failure)));
            }
          }
          return all;
        });
  }

  /**
   * Describes changes for the audit log. Values are shown only for known settings that are not
   * passwords.
   */
  private static String describeChanges(ConfigChanges request, Map<String, String> before) {
    ConfigResource resource = request.resource();
    List<ConfigChange> changes = new ArrayList<>(request.changes());
    if (request.replaceAll()) {
      Set<String> omitted = new TreeSet<>(before.keySet());
      changes.forEach(change -> omitted.remove(change.name()));
      omitted.forEach(name ->
          changes.add(new ConfigChange(name, ConfigChange.Operation.DELETE, Optional.empty())));
    }
    return changes.stream()
        .map(change -> {
          ConfigKey key = ConfigDefinitions.definition(resource.type(), change.name());
          boolean isShown = key != null && key.type != ConfigDef.Type.PASSWORD;
          Optional<String> previous = Optional.ofNullable(before.get(change.name()));
          Optional<String> next =
              change.value().filter(_ -> change.operation() != ConfigChange.Operation.DELETE);
          boolean showsPrevious = isShown && !previous.equals(next);
          return change.operation()
              + " "
              + change.name()
              + next.map(value -> "=" + (isShown ? value : "[hidden]")).orElse("")
              + (showsPrevious
                  ? " (was " + previous.map(Excerpts::quote).orElse("not set") + ")"
                  : "");
        })
        .collect(
            Collectors.joining(
                ", ",
                "changed the configuration of %s '%s': "
                    .formatted(resource.type(), resource.name()),
                ""));
  }

  private static String unsupported(Item item) {
    return switch (ConfigResource.Type.forId(item.type())) {
      case TOPIC, BROKER, GROUP, CLIENT_METRICS -> "";
      case BROKER_LOGGER -> "Log levels can be changed only with IncrementalAlterConfigs.";
      case UNKNOWN -> "Unknown resource type " + item.type();
    };
  }
}
