package io.milena.schema.type;

import com.google.protobuf.ByteString;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.internal.parser.OptionElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Converts options between the text of a Protobuf file and its descriptor, using Protobuf's text
 * format.
 */
final class ProtobufOptions {

  private ProtobufOptions() {}

  /**
   * Merges an option into the options of a descriptor.
   *
   * @param scope the package of the file
   * @return false if the option is not declared or its value is invalid
   */
  static boolean merge(
      OptionElement option, String scope, ExtensionRegistry declared, Message.Builder target) {
    String name =
        option.isParenthesized()
            ? "["
                + ProtobufSchema.resolve(
                        option.getName(),
                        scope,
                        each -> declared.findImmutableExtensionByName(each) != null)
                    .orElse("")
                + "]"
            : option.getName();
    try {
      TextFormat.merge(name + ": " + value(option.getKind(), option.getValue()), declared, target);
      return true;
    } catch (TextFormat.ParseException | IllegalArgumentException _) {
      return false;
    }
  }

  private static String value(OptionElement.Kind kind, Object value) {
    return switch (value) {
      case OptionElement nested ->
          "{" + nested.getName() + ": " + value(nested.getKind(), nested.getValue()) + "}";
      case OptionElement.OptionPrimitive primitive ->
          value(primitive.getKind(), primitive.getValue());
      case Map<?, ?> fields ->
          fields.entrySet().stream()
              .map(each -> each.getKey() + ": " + value(OptionElement.Kind.STRING, each.getValue()))
              .collect(Collectors.joining(", ", "{", "}"));
      case List<?> values ->
          values.stream()
              .map(each -> value(OptionElement.Kind.STRING, each))
              .collect(Collectors.joining(", ", "[", "]"));
      default -> kind == OptionElement.Kind.STRING ? quoted(value.toString()) : value.toString();
    };
  }

  /** Returns the options of a descriptor, each as {@code name = value}. */
  static List<String> texts(Message options) {
    List<String> texts = new ArrayList<>();
    options
        .getAllFields()
        .forEach((field, value) -> {
          String name = field.isExtension() ? "(" + field.getFullName() + ")" : field.getName();
          for (Object each : value instanceof List<?> several ? several : List.of(value)) {
            texts.add(name + " = " + text(each));
          }
        });
    return texts;
  }

  private static String text(Object value) {
    return switch (value) {
      case Message message ->
          message.getAllFields().entrySet().stream()
              .map(each -> each.getKey().getName() + ": " + text(each.getValue()))
              .collect(Collectors.joining(", ", "{", "}"));
      case List<?> values ->
          values.stream().map(ProtobufOptions::text).collect(Collectors.joining(", ", "[", "]"));
      case String text -> quoted(text);
      case ByteString bytes -> '"' + TextFormat.escapeBytes(bytes) + '"';
      default -> value.toString();
    };
  }

  static String quoted(String text) {
    return '"' + TextFormat.escapeDoubleQuotesAndBackslashes(text).replace("\n", "\\n") + '"';
  }
}
