package io.milena.broker.telemetry;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.shaded.com.google.protobuf.CodedInputStream;
import org.apache.kafka.shaded.com.google.protobuf.WireFormat;

/**
 * An encoded Protobuf message or string, as a range of a payload. Its fields are visited one at a
 * time and are not retained, so the memory does not depend on their number. The methods throw an
 * {@link IOException} if the message is malformed.
 */
@SuppressWarnings("ArrayRecordComponent") // The payload is never modified or compared.
record ProtobufField(byte[] payload, int offset, int length) {

  /** Receives the occurrences of a field. */
  @FunctionalInterface
  interface Visitor {
    void visit(ProtobufField field) throws IOException;
  }

  /** Visits each occurrence of a nested message or string. */
  void forEach(int number, Visitor visitor) throws IOException {
    CodedInputStream in = open();
    while (advance(in, number, WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
      visitor.visit(read(in));
    }
  }

  /** Returns the last occurrence of a nested message or string, which is empty if it is absent. */
  ProtobufField get(int number) throws IOException {
    ProtobufField last = new ProtobufField(payload, offset, 0);
    CodedInputStream in = open();
    while (advance(in, number, WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
      last = read(in);
    }
    return last;
  }

  /** Returns the value of an integer, enum or boolean field, which is 0 if it is absent. */
  long varint(int number) throws IOException {
    long last = 0;
    CodedInputStream in = open();
    while (advance(in, number, WireFormat.WIRETYPE_VARINT)) {
      last = in.readInt64();
    }
    return last;
  }

  /** Decodes this field as a string. */
  String text() {
    return new String(payload, offset, length, StandardCharsets.UTF_8);
  }

  /** Returns a stream of this message for a generated parser. */
  CodedInputStream open() {
    return CodedInputStream.newInstance(payload, offset, length);
  }

  private ProtobufField read(CodedInputStream in) throws IOException {
    int size = in.readRawVarint32();
    int start = offset + in.getTotalBytesRead();
    in.skipRawBytes(size);
    return new ProtobufField(payload, start, size);
  }

  /** Skips to the value of the next occurrence of a field, and returns false if there is none. */
  private static boolean advance(CodedInputStream in, int number, int wireType) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == number
          && WireFormat.getTagWireType(tag) == wireType) {
        return true;
      }
      if (!in.skipField(tag)) {
        throw new IOException("The message ends a group that it has not started");
      }
    }
    return false;
  }
}
