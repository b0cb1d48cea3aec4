package io.milena.cli;

import io.milena.broker.operations.OperationException;
import io.milena.common.notation.InputException;
import io.milena.schema.RegistryException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Maps client exceptions to error messages and exit codes. */
public final class Failures {

  private Failures() {}

  /**
   * Waits for the result of an admin request.
   *
   * @param description the operation, phrased to follow "cannot", for example "create topic
   *     'orders'"
   * @throws CliException if the request fails; the message contains {@code description}, the reason
   *     and any remedy
   */
  public static <T> T await(@Nullable KafkaFuture<T> future, String description) {
    if (future == null) {
      throw new IllegalStateException("no request was sent to " + description);
    }
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw failed(description, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted while trying to " + description, e);
    }
  }

  /**
   * Returns an exception for the failed operation {@code description}, with the reason and exit
   * code derived from {@code failure}.
   */
  public static CliException failed(String description, Throwable failure) {
    Throwable root = unwrap(failure);
    return root instanceof CliException reported
        ? reported
        : new CliException(exitCode(root), "cannot " + description + ": " + reason(root), root);
  }

  /** Returns whether the failure means that the resource does not exist. */
  public static boolean isNotFound(Throwable failure) {
    return exitCode(unwrap(failure)) == ExitCode.NOT_FOUND;
  }

  public static int exitCode(Throwable failure) {
    return switch (failure) {
      case CliException reported -> reported.exitCode();
      case RegistryException e when e.code() == RegistryException.UNAVAILABLE ->
          ExitCode.UNREACHABLE;
      case RegistryException e -> e.status() == 404 ? ExitCode.NOT_FOUND : ExitCode.FAILURE;
      case InputException _ -> ExitCode.USAGE;
      case OperationException e -> exitCode(e.error().exception());
      case TimeoutException e -> isUnknownTopic(e) ? ExitCode.NOT_FOUND : ExitCode.UNREACHABLE;
      case UnknownTopicOrPartitionException _ -> ExitCode.NOT_FOUND;
      case UnknownTopicIdException _ -> ExitCode.NOT_FOUND;
      case GroupIdNotFoundException _ -> ExitCode.NOT_FOUND;
      case TransactionalIdNotFoundException _ -> ExitCode.NOT_FOUND;
      case ResourceNotFoundException _ -> ExitCode.NOT_FOUND;
      case NoSuchFileException _ -> ExitCode.NOT_FOUND;
      // These extend InvalidConfigurationException.
      case AuthorizationException _, InvalidRecordException _ -> ExitCode.FAILURE;
      case TopicExistsException _ -> ExitCode.CONFLICT;
      case GroupNotEmptyException _ -> ExitCode.CONFLICT;
      case GroupSubscribedToTopicException _ -> ExitCode.CONFLICT;
      case ConfigException _,
          InvalidConfigurationException _,
          InvalidPartitionsException _,
          InvalidReplicaAssignmentException _,
          InvalidGroupIdException _,
          InvalidRequestException _ ->
          ExitCode.USAGE;
      default -> ExitCode.FAILURE;
    };
  }

  public static String reason(Throwable failure) {
    return switch (failure) {
      case CliException reported -> message(reported);
      case RegistryException reported -> message(reported);
      case InputException reported -> message(reported);
      case OperationException reported -> message(reported);
      case TimeoutException e when isUnknownTopic(e) ->
          "the topic or partition does not exist and was not created automatically: create it with"
              + " 'bin/milena topics create'";
      case TimeoutException e ->
          "timed out (%s): check the cluster's health with 'bin/milena cluster', or increase --timeout"
              .formatted(message(e));
      case UnknownTopicOrPartitionException _ -> "it does not exist: see 'bin/milena topics list'";
      case GroupIdNotFoundException _ -> "it does not exist: see 'bin/milena groups list'";
      case TransactionalIdNotFoundException _ ->
          "it does not exist: see 'bin/milena transactions list'";
      case TopicExistsException _ -> "it already exists: use --if-not-exists to ignore this";
      case GroupNotEmptyException _ -> "it still has members: stop them first";
      case GroupSubscribedToTopicException _ ->
          "members of the group are still subscribed to the topic: stop them first";
      case RecordTooLargeException e ->
          message(e)
              + " (raise the client's limit with -X max.request.size=BYTES, or the topic's"
              + " max.message.bytes)";
      case OutOfMemoryError _ ->
          "out of memory: a record or a response is too large for this command";
      case SslAuthenticationException e ->
          "the TLS handshake failed (%s): check that the node is ready, its host name, and the certificates of --command-config"
              .formatted(e.getCause() == null ? message(e) : message(e.getCause()));
      case AuthenticationException e ->
          "authentication failed (" + message(e) + "): check --command-config";
      case AuthorizationException e -> "not authorized: " + message(e);
      case UnsupportedVersionException e ->
          "the server does not support this operation: " + message(e);
      case NoSuchFileException e -> "no such file: " + e.getFile();
      case AccessDeniedException e -> "no permission to open " + e.getFile();
      case KafkaException e -> message(e);
      case java.io.IOException e -> message(e);
      default ->
          "unexpected "
              + failure.getClass().getSimpleName()
              + ": "
              + message(failure)
              + " (use --debug for the stack trace)";
    };
  }

  /**
   * Returns the underlying cause, without the wrappers added by futures and client constructors.
   */
  public static Throwable unwrap(Throwable failure) {
    Throwable current = failure;
    while (true) {
      Throwable cause = current.getCause();
      boolean isWrapper =
          current instanceof ExecutionException
              || current instanceof CompletionException
              || current.getClass() == KafkaException.class;
      if (!isWrapper || cause == null) {
        return current;
      }
      current = cause;
    }
  }

  /** Returns whether a producer timed out while waiting for the topic to appear in the metadata. */
  private static boolean isUnknownTopic(TimeoutException failure) {
    return message(failure).contains("not present in metadata");
  }

  private static String message(Throwable failure) {
    String message = failure.getMessage();
    return message == null || message.isBlank() ? failure.getClass().getSimpleName() : message;
  }
}
