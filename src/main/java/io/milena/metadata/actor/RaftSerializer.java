package io.milena.metadata.actor;

import akka.serialization.SerializerWithStringManifest;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.actor.MetadataQuorum.Receive;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftCodec;
import java.io.NotSerializableException;

/**
 * Serializes the durable state of metadata quorum members and their Raft messages. These few types
 * are the most frequent ones, and the only ones that a single node needs; Jackson serializes all
 * others. Akka creates this class (see reference.conf), and each manifest names a binary layout,
 * with the format level that introduced it.
 */
public final class RaftSerializer extends SerializerWithStringManifest {

  private static final int IDENTIFIER = 90_961;

  private static final String MESSAGE = "message-10";
  static final String PERSIST = "persist-10";
  static final String STATE = "state-10";

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public String manifest(Object object) {
    return switch (object) {
      case Receive _ -> MESSAGE;
      case Persist _ -> PERSIST;
      case StoredRaftState _ -> STATE;
      default -> throw new IllegalArgumentException("Cannot serialize " + object.getClass());
    };
  }

  @Override
  public byte[] toBinary(Object object) {
    BytesWriter out = new BytesWriter();
    switch (object) {
      case Receive received -> RaftCodec.write(out, received.toInput());
      case Persist persist -> RaftCodec.write(out, persist);
      case StoredRaftState(var hardState, var snapshot, var entries) -> {
        RaftCodec.write(out, hardState);
        RaftCodec.write(out, snapshot);
        RaftCodec.write(out, entries);
      }
      default -> throw new IllegalArgumentException("Cannot serialize " + object.getClass());
    }
    return out.toByteArray();
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    BytesReader in = new BytesReader(bytes, "Raft " + manifest);
    return switch (manifest) {
      case MESSAGE -> in.readFully(() -> new Receive(RaftCodec.readReceive(in)));
      case PERSIST -> in.readFully(() -> RaftCodec.readPersist(in));
      case STATE ->
          in.readFully(() ->
              new StoredRaftState(
                  RaftCodec.readHardState(in),
                  RaftCodec.readSnapshot(in),
                  RaftCodec.readEntries(in)));
      default ->
          throw new NotSerializableException(
              "The Raft format '"
                  + manifest
                  + "' belongs to an incompatible release: see docs/operations/upgrade.md");
    };
  }
}
