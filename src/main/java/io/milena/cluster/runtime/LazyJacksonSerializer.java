package io.milena.cluster.runtime;

import akka.actor.ExtendedActorSystem;
import akka.serialization.SerializerWithStringManifest;
import akka.serialization.jackson.JacksonCborSerializer;
import java.io.NotSerializableException;
import org.jspecify.annotations.Nullable;

/**
 * Creates Akka's {@code jackson-cbor} serializer on first use. Akka creates all serializers at
 * startup, where Jackson's account for a tenth of the work, and a single node never needs them.
 */
public final class LazyJacksonSerializer extends SerializerWithStringManifest {

  private final ExtendedActorSystem system;
  private final String name;
  private final int identifier;
  private volatile @Nullable JacksonCborSerializer created;

  /**
   * Called by Akka through reflection.
   *
   * @param name the serializer's name in the Akka configuration
   */
  public LazyJacksonSerializer(ExtendedActorSystem system, String name) {
    this.system = system;
    this.name = name;
    this.identifier =
        system.settings().config().getInt("akka.actor.serialization-identifiers." + name);
  }

  @Override
  public int identifier() {
    return identifier;
  }

  @Override
  public String manifest(Object object) {
    return jackson().manifest(object);
  }

  @Override
  public byte[] toBinary(Object object) {
    return jackson().toBinary(object);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    return jackson().fromBinary(bytes, manifest);
  }

  private JacksonCborSerializer jackson() {
    JacksonCborSerializer serializer = created;
    if (serializer == null) {
      synchronized (this) {
        serializer = created;
        if (serializer == null) {
          serializer = new JacksonCborSerializer(system, name);
          created = serializer;
        }
      }
    }
    return serializer;
  }
}
