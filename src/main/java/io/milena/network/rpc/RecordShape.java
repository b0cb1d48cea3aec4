package io.milena.network.rpc;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The canonical constructor and the components of a record class, which may be private. */
record RecordShape(Constructor<?> constructor, List<Component> components) {

  private static final ClassValue<RecordShape> SHAPES =
      new ClassValue<>() {
        @Override
        protected RecordShape computeValue(Class<?> type) {
          RecordComponent[] declared = type.getRecordComponents();
          try {
            Constructor<?> constructor =
                type.getDeclaredConstructor(
                    Arrays.stream(declared).map(RecordComponent::getType).toArray(Class[]::new));
            constructor.setAccessible(true);
            return new RecordShape(
                constructor, Arrays.stream(declared).map(RecordShape::component).toList());
          } catch (NoSuchMethodException impossible) {
            throw new IllegalStateException(impossible);
          }
        }
      };

  record Component(RecordComponent declared, Method accessor, boolean isNullable) {
    @Nullable Object of(Object record) {
      try {
        return accessor.invoke(record);
      } catch (ReflectiveOperationException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
  }

  static RecordShape of(Class<?> type) {
    return SHAPES.get(type);
  }

  private static Component component(RecordComponent declared) {
    Method accessor = declared.getAccessor();
    accessor.setAccessible(true);
    return new Component(
        declared, accessor, declared.getAnnotatedType().isAnnotationPresent(Nullable.class));
  }

  /**
   * Creates a record.
   *
   * @throws IllegalArgumentException if the constructor rejects the values
   */
  Object create(@Nullable Object[] values) {
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException rejected) {
      throw new IllegalArgumentException(String.valueOf(rejected.getCause()), rejected);
    }
  }
}
