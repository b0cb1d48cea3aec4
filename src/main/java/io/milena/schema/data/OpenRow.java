package io.milena.schema.data;

import java.util.AbstractList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The value of a struct whose fields differ from the declared ones. It lists the declared ones. */
public final class OpenRow extends AbstractList<@Nullable Object> {
  private final List<?> declared;
  private final Map<String, @Nullable Object> undeclared;
  private final BitSet absent;

  /**
   * @param undeclared the other fields, as values of {@link DataType#ANY}
   * @param absent the positions of the declared fields that are left out
   */
  public OpenRow(List<?> declared, Map<String, @Nullable Object> undeclared, BitSet absent) {
    this.declared = declared;
    this.undeclared = undeclared;
    this.absent = absent;
  }

  /** Returns the fields of any struct value that its schema does not declare. */
  public static Map<String, @Nullable Object> undeclared(List<?> row) {
    return row instanceof OpenRow open ? open.undeclared : Map.of();
  }

  /** Returns whether a field of any struct value is left out, so that it has its default. */
  public static boolean isAbsent(List<?> row, int index) {
    return row instanceof OpenRow open && open.absent.get(index);
  }

  @Override
  public @Nullable Object get(int index) {
    return declared.get(index);
  }

  @Override
  public int size() {
    return declared.size();
  }
}
