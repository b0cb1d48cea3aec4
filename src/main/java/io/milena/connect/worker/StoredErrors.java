package io.milena.connect.worker;

import io.milena.connect.copy.RuntimeField;
import io.milena.connect.pipeline.ResolvedSecrets;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.ConnectorStatus;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.errors.DeadLetterQueueReporter;
import org.apache.kafka.connect.storage.StatusBackingStore;

/**
 * Hides resolved secrets in the errors that Connect writes to topics: the trace in a status, and
 * the headers of a dead letter. For the latter, it intercepts the records of a worker's producers.
 */
public final class StoredErrors implements ProducerInterceptor<byte[], byte[]> {

  private static final List<String> HEADERS =
      List.of(
          DeadLetterQueueReporter.ERROR_HEADER_EXCEPTION_MESSAGE,
          DeadLetterQueueReporter.ERROR_HEADER_EXCEPTION_STACK_TRACE);

  /** Hides the secrets in the statuses of a herder that has not been started yet. */
  static void hideInStatuses(Herder herder) {
    StatusBackingStore store = herder.statusBackingStore();
    InvocationHandler hiding =
        (_, method, arguments) -> {
          if (method.getName().startsWith("put")) {
            arguments[0] = hidden(arguments[0]);
          }
          try {
            return method.invoke(store, arguments);
          } catch (InvocationTargetException failure) {
            throw failure.getTargetException();
          }
        };
    RuntimeField.STATUS_STORE.set(
        herder,
        Proxy.newProxyInstance(
            StoredErrors.class.getClassLoader(),
            new Class<?>[] {StatusBackingStore.class},
            hiding));
  }

  private static Object hidden(Object status) {
    return switch (status) {
      case TaskStatus task when task.trace() != null ->
          new TaskStatus(
              task.id(),
              task.state(),
              task.workerId(),
              task.generation(),
              ResolvedSecrets.hidden(task.trace()),
              task.version());
      case ConnectorStatus connector when connector.trace() != null ->
          new ConnectorStatus(
              connector.id(),
              connector.state(),
              ResolvedSecrets.hidden(connector.trace()),
              connector.workerId(),
              connector.generation(),
              connector.version());
      default -> status;
    };
  }

  @Override
  public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
    for (String name : HEADERS) {
      Header header = record.headers().lastHeader(name);
      if (header != null && header.value() != null) {
        String error = Utils.utf8(header.value());
        String shown = ResolvedSecrets.hidden(error);
        if (!shown.equals(error)) {
          record.headers().remove(name).add(name, Utils.utf8(shown));
        }
      }
    }
    return record;
  }

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
