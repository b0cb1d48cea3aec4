import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;

/** Runs TimedLoad against RabbitMQ. Each partition is a quorum queue, and has its own channel with publisher confirms. */
public final class TimedRabbitLoad implements TimedLoad.Client {

  private static final int UNCONFIRMED_MAX = 4096;

  private record Queue(String name, Channel channel, NavigableMap<Long, Runnable> unconfirmed) {}

  private final Semaphore window = new Semaphore(UNCONFIRMED_MAX);
  private final List<Queue> queues = new ArrayList<>();
  private final Connection connection;

  private TimedRabbitLoad(int port, String topic, int partitions) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://127.0.0.1:" + port);
    connection = factory.newConnection();
    connection.addShutdownListener(cause -> Load.exitOn(cause.isInitiatedByApplication() ? null : cause));
    for (int index = 0; index < partitions; index++) {
      Queue queue = new Queue(topic + "-" + index, connection.createChannel(), new ConcurrentSkipListMap<>());
      queue.channel.queueDeclare(queue.name, true, false, false, Map.of("x-queue-type", "quorum"));
      queue.channel.confirmSelect();
      queue.channel.addConfirmListener(
          (tag, includesEarlier) -> confirm(queue.unconfirmed.subMap(includesEarlier ? 0 : tag, true, tag, true)),
          (_, _) -> Load.exitOn(new IllegalStateException("RabbitMQ rejected a message")));
      queues.add(queue);
    }
  }

  public static void main(String[] arguments) {
    Load.start(() -> TimedLoad.serve(TimedRabbitLoad::new));
  }

  @Override
  public void send(int partition, byte[] value, Runnable onAcknowledged) throws IOException, InterruptedException {
    Queue queue = queues.get(partition);
    window.acquire();
    queue.unconfirmed.put(queue.channel.getNextPublishSeqNo(), onAcknowledged);
    queue.channel.basicPublish("", queue.name, MessageProperties.MINIMAL_PERSISTENT_BASIC, value);
  }

  private void confirm(NavigableMap<Long, Runnable> confirmed) {
    while (!confirmed.isEmpty()) {
      confirmed.pollFirstEntry().getValue().run();
      window.release();
    }
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
