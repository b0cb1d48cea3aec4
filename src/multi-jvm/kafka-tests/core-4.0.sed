# Adapts the sources in core/ to the names and types of Kafka 4.0.
/^import .*\.(Plugin|MetadataCache|BrokerLifecycleManager);/d
/^import org.apache.kafka.server.quota/d
s/org.apache.kafka.metadata.KRaftMetadataCache/kafka.server.metadata.KRaftMetadataCache/
s/org.apache.kafka.storage.internals.log/kafka.log/
s/Plugin<Authorizer>/Authorizer/
s/Plugin.wrapInstance\(authorizer, null, ""\)/authorizer/
s/authorizerPlugin/authorizer/g
s/raftLog/replicatedLog/
s/MetadataDelta.Builder.*/MetadataDelta(MetadataImage.EMPTY);/
s/-> (liveLogDirs)/-> scala.jdk.javaapi.CollectionConverters.asScala(\1)/
s/: (config.logDirs\(\))/: scala.jdk.javaapi.CollectionConverters.asJava(\1)/
