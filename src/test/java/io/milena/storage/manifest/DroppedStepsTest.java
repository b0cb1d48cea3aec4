package io.milena.storage.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.PartitionLog;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that no code ignores a {@link LogStep}, which would lose its events and the rest of its
 * operation. Error Prone's {@code CheckReturnValue} on that type would cover only its own methods,
 * and not those that return it.
 */
@Tag("slow")
class DroppedStepsTest {

  private static final ClassDesc STEP = ClassDesc.of(LogStep.class.getName());

  /** Has each kind of mistake. It is never run. */
  private static final class Mistakes {
    static void call(PartitionLog log) {
      log.roll(0);
    }

    static LongConsumer reference(PartitionLog log) {
      return log::roll;
    }
  }

  @Test
  void noStepIsDropped() throws Exception {
    assertThat(dropsIn(LogStep.class, "io/milena")).isEmpty();
  }

  @Test
  void droppedStepsAreFound() throws Exception {
    assertThat(dropsIn(Mistakes.class, "io/milena/storage/manifest"))
        .containsExactly(
            Mistakes.class.getName() + ".call", Mistakes.class.getName() + ".reference");
  }

  /** Returns the methods that drop a step, in a directory of the class path entry of a class. */
  private static List<String> dropsIn(Class<?> neighbor, String directory) throws Exception {
    Path root = Path.of(neighbor.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<String> drops = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root.resolve(directory))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        drops.addAll(dropsIn(file));
      }
    }
    return drops;
  }

  private static List<String> dropsIn(Path classFile) throws IOException {
    ClassModel model = ClassFile.of().parse(classFile);
    String name = model.thisClass().asInternalName().replace('/', '.');
    return model.methods().stream()
        .filter(DroppedStepsTest::dropsStep)
        .map(method -> name + "." + method.methodName())
        .toList();
  }

  private static boolean dropsStep(MethodModel method) {
    boolean hasStep = false;
    for (var element : method.code().map(code -> code.elementList()).orElse(List.of())) {
      if (element instanceof Instruction instruction) {
        if ((hasStep && instruction.opcode() == Opcode.POP) || isVoidReference(instruction)) {
          return true;
        }
        hasStep =
            instruction instanceof InvokeInstruction call
                && call.typeSymbol().returnType().equals(STEP);
      }
    }
    return false;
  }

  /** The first two arguments of a lambda's bootstrap are its interface and its implementation. */
  private static boolean isVoidReference(Instruction instruction) {
    List<ConstantDesc> arguments =
        instruction instanceof InvokeDynamicInstruction lambda ? lambda.bootstrapArgs() : List.of();
    return arguments.size() >= 2
        && arguments.get(0) instanceof MethodTypeDesc declared
        && arguments.get(1) instanceof MethodHandleDesc target
        && declared.returnType().equals(ConstantDescs.CD_void)
        && target.invocationType().returnType().equals(STEP);
  }
}
