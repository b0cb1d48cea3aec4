package io.milena.connect.copy;

import org.apache.kafka.connect.runtime.AbstractHerder;
import org.apache.kafka.connect.runtime.AbstractWorkerSourceTask;
import org.apache.kafka.connect.runtime.Worker;

/**
 * The private fields of Connect's runtime for which it has no extension point. A worker always runs
 * the release of Connect that it was built with.
 */
public enum RuntimeField {
  WORKER(AbstractHerder.class, "worker"),
  CONFIG_STORE(AbstractHerder.class, "configBackingStore"),
  STATUS_STORE(AbstractHerder.class, "statusBackingStore"),
  OFFSET_STORE(Worker.class, "globalOffsetBackingStore"),
  TASKS(Worker.class, "tasks"),
  SOURCE_TASK(AbstractWorkerSourceTask.class, "task"),
  PRODUCER(AbstractWorkerSourceTask.class, "producer"),
  ADMIN(AbstractWorkerSourceTask.class, "admin"),
  TOPIC_CREATION(AbstractWorkerSourceTask.class, "topicCreation"),
  KEY_CONVERTER(AbstractWorkerSourceTask.class, "keyConverterPlugin"),
  VALUE_CONVERTER(AbstractWorkerSourceTask.class, "valueConverterPlugin"),
  TRANSFORMS(AbstractWorkerSourceTask.class.getSuperclass(), "transformationChain");

  private final Class<?> owner;
  private final String name;

  RuntimeField(Class<?> owner, String name) {
    this.owner = owner;
    this.name = name;
  }

  /** Returns the field's value, which must have the type that the caller expects. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public <T> T of(Object instance) {
    try {
      return (T) field().get(instance);
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError(name, failure);
    }
  }

  /** Replaces the field's value. Only the thread that uses the instance may call this. */
  public void set(Object instance, Object value) {
    try {
      field().set(instance, value);
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError(name, failure);
    }
  }

  java.lang.reflect.Field field() throws NoSuchFieldException {
    java.lang.reflect.Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
