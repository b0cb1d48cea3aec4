package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * The rules that {@code protoc} enforces and the parser does not. No client can compile a file that
 * breaks one.
 */
final class ProtobufRules {
  private static final Set<FieldDescriptorProto.Type> INVALID_MAP_KEYS =
      Set.of(
          FieldDescriptorProto.Type.TYPE_FLOAT,
          FieldDescriptorProto.Type.TYPE_DOUBLE,
          FieldDescriptorProto.Type.TYPE_BYTES,
          FieldDescriptorProto.Type.TYPE_MESSAGE,
          FieldDescriptorProto.Type.TYPE_ENUM);
  private static final int FIRST_INTERNAL_NUMBER = 19_000;
  private static final int LAST_INTERNAL_NUMBER = 19_999;

  private ProtobufRules() {}

  static void check(FileDescriptorProto file) throws InvalidSchemaException {
    check(file.getMessageTypeList(), file.getEnumTypeList(), file.getSyntax().equals("proto3"));
  }

  private static void check(
      List<DescriptorProto> messages, List<EnumDescriptorProto> enums, boolean isProto3)
      throws InvalidSchemaException {
    for (EnumDescriptorProto each : enums) {
      require(each.getValueCount() > 0, each.getName(), "an enum needs at least one value");
      require(
          !isProto3 || each.getValue(0).getNumber() == 0,
          each.getName(),
          "the first value of an enum must be 0 in proto3");
      require(
          each.getOptions().getAllowAlias()
              || each.getValueList().stream().map(value -> value.getNumber()).distinct().count()
                  == each.getValueCount(),
          each.getName(),
          "two values have the same number, which requires the option allow_alias");
    }
    for (DescriptorProto each : messages) {
      checkFields(each);
      check(each.getNestedTypeList(), each.getEnumTypeList(), isProto3);
    }
  }

  private static void checkFields(DescriptorProto message) throws InvalidSchemaException {
    Set<String> reservedNames = new HashSet<>(message.getReservedNameList());
    NavigableSet<Integer> numbers = new TreeSet<>();
    for (FieldDescriptorProto field : message.getFieldList()) {
      String name = message.getName() + "." + field.getName();
      int number = field.getNumber();
      numbers.add(number);
      require(
          !message.getOptions().getMapEntry()
              || number != 1
              || !INVALID_MAP_KEYS.contains(field.getType()),
          name,
          "the key of a map must be an integer, a bool or a string");
      require(!reservedNames.contains(field.getName()), name, "the field name is reserved");
      require(
          number < FIRST_INTERNAL_NUMBER || number > LAST_INTERNAL_NUMBER,
          name,
          "the field numbers 19000 to 19999 are reserved for Protobuf");
    }
    for (DescriptorProto.ReservedRange range : message.getReservedRangeList()) {
      Integer used = numbers.ceiling(range.getStart());
      require(
          used == null || used >= range.getEnd(),
          message.getName(),
          "the field number " + used + " is reserved");
    }
  }

  private static void require(boolean holds, String name, String rule)
      throws InvalidSchemaException {
    if (!holds) {
      throw new InvalidSchemaException(name + ": " + rule);
    }
  }
}
