package io.milena.cluster;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.FromStringDeserializer;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.milena.common.Principals;
import io.milena.metadata.actor.MetadataQuorum;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TierCommand;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Configures Jackson for the inter-node message types that have no annotations: metadata commands
 * and replies, which are tagged with their simple class names, and the Kafka classes that they
 * contain. A new command or reply needs no change here unless an {@code ItemResult} gets a new key
 * type. Akka loads this module through {@code akka.serialization.jackson.jackson-modules} in
 * reference.conf.
 */
public final class ClusterMessageModule extends SimpleModule {

  private static final long serialVersionUID = 1;

  /** Called by Akka through reflection. */
  public ClusterMessageModule() {
    super("milena-cluster-messages");
    for (Class<?> root :
        List.of(
            MetadataCommand.class,
            TierCommand.class,
            MetadataReply.class,
            MetadataQuorum.Outcome.class)) {
      setMixInAnnotation(root, Kinds.class);
      for (Class<?> kind : root.getPermittedSubclasses()) {
        registerSubtypes(new NamedType(kind, kind.getSimpleName()));
      }
    }
    setMixInAnnotation(MetadataReply.ItemResult.class, ItemResultFormat.class);
    setMixInAnnotation(ConfigResource.class, ConfigResourceFormat.class);
    setMixInAnnotation(TopicPartition.class, TopicPartitionFormat.class);
    addSerializer(Uuid.class, ToStringSerializer.instance);
    addDeserializer(Uuid.class, new UuidFormat());
    addSerializer(KafkaPrincipal.class, ToStringSerializer.instance);
    addDeserializer(KafkaPrincipal.class, new PrincipalFormat());
  }

  /**
   * Also disables Jackson's shared table of names. It rejects a map whose keys have colliding hash
   * codes, and clients choose the keys of some maps, such as the names of settings.
   */
  @Override
  @SuppressWarnings("deprecation") // Akka builds the factory, and has no setting for this feature.
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    ObjectMapper mapper = context.getOwner();
    mapper.getFactory().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  private interface Kinds {}

  private interface ItemResultFormat {
    @JsonProperty("key")
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY)
    @JsonSubTypes({
      @JsonSubTypes.Type(value = ConfigResource.class, name = "config"),
      @JsonSubTypes.Type(value = TopicPartition.class, name = "partition"),
      @JsonSubTypes.Type(value = Uuid.class, name = "id"),
      @JsonSubTypes.Type(value = String.class, name = "name")
    })
    Object key();
  }

  @SuppressWarnings({"UnusedVariable", "UnusedMethod"}) // Jackson reads only the declarations.
  private abstract static class ConfigResourceFormat {
    @JsonCreator
    ConfigResourceFormat(
        @JsonProperty("type") ConfigResource.Type type, @JsonProperty("name") String name) {}

    @JsonProperty("type")
    abstract ConfigResource.Type type();

    @JsonProperty("name")
    abstract String name();

    @JsonIgnore
    abstract boolean isDefault();
  }

  @SuppressWarnings("UnusedVariable") // Jackson reads only the declarations.
  private abstract static class TopicPartitionFormat {
    @JsonCreator
    TopicPartitionFormat(
        @JsonProperty("topic") String topic, @JsonProperty("partition") int partition) {}

    @JsonProperty("topic")
    abstract String topic();

    @JsonProperty("partition")
    abstract int partition();
  }

  private static final class UuidFormat extends FromStringDeserializer<Uuid> {
    private static final long serialVersionUID = 1;

    UuidFormat() {
      super(Uuid.class);
    }

    @Override
    protected Uuid _deserialize(String value, DeserializationContext context) {
      return Uuid.fromString(value);
    }
  }

  private static final class PrincipalFormat extends FromStringDeserializer<KafkaPrincipal> {
    private static final long serialVersionUID = 1;

    PrincipalFormat() {
      super(KafkaPrincipal.class);
    }

    @Override
    protected KafkaPrincipal _deserialize(String value, DeserializationContext context) {
      return Principals.parse(value);
    }
  }
}
