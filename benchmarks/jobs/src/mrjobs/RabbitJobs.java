package mrjobs;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/** Quorum queues with three replicas, persistent messages and publisher confirms. The option says how many queues share the messages, and how many a worker acks as one, as in {@code 6:25}. */
public final class RabbitJobs implements Jobs {
    private static final int WORKERS = 10;
    private static final int PREFETCH = 100;
    private static final List<Address> BROKERS =
            List.of(new Address("127.0.0.1", 15681), new Address("127.0.0.1", 15682), new Address("127.0.0.1", 15683));
    private static final AMQP.BasicProperties PERSISTENT =
            new AMQP.BasicProperties.Builder().deliveryMode(2).build();

    private final int queues;
    private final int acked;
    private final String name = "jobs-" + System.nanoTime() + "-";
    private final List<Outlet> outlets = new ArrayList<>();
    private long sent;

    RabbitJobs(String option) throws Exception {
        queues = Integer.parseInt(option.substring(0, option.indexOf(':')));
        acked = Integer.parseInt(option.substring(option.indexOf(':') + 1));
        for (int queue = 0; queue < queues; queue++) {
            Channel channel = connect(queue).createChannel();
            channel.queueDeclare(
                    name + queue,
                    true,
                    false,
                    false,
                    Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", 3, "x-queue-leader-locator", "balanced"));
            outlets.add(new Outlet(channel, name + queue));
        }
    }

    private static Connection connect(int first) throws Exception {
        List<Address> brokers = new ArrayList<>(BROKERS);
        Collections.rotate(brokers, -first);
        return new ConnectionFactory().newConnection(brokers, "jobs");
    }

    /** A channel with confirms. */
    private static final class Outlet {
        private final Channel channel;
        private final String queue;
        private final ConcurrentNavigableMap<Long, Consumer<Throwable>> open = new ConcurrentSkipListMap<>();

        Outlet(Channel channel, String queue) throws IOException {
            this.channel = channel;
            this.queue = queue;
            channel.confirmSelect();
            channel.addConfirmListener(
                    (tag, multiple) -> end(tag, multiple, null),
                    (tag, multiple) -> end(tag, multiple, new IOException("refused")));
        }

        private void end(long tag, boolean multiple, Throwable why) {
            var ended = multiple ? open.headMap(tag, true) : open.subMap(tag, true, tag, true);
            ended.values().forEach(each -> each.accept(why));
            ended.clear();
        }

        void publish(byte[] value, Consumer<Throwable> confirmed) throws IOException {
            open.put(channel.getNextPublishSeqNo(), confirmed);
            channel.basicPublish("", queue, PERSISTENT, value);
        }
    }

    @Override
    public void work(Runnable done) throws Exception {
        for (int worker = 0; worker < Math.max(WORKERS, queues); worker++) {
            Channel channel = connect(worker).createChannel();
            channel.basicQos(PREFETCH);
            channel.basicConsume(name + worker % queues, false, new DefaultConsumer(channel) {
                private int taken;

                @Override
                public void handleDelivery(String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body)
                        throws IOException {
                    done.run();
                    if (++taken % acked == 0) {
                        getChannel().basicAck(envelope.getDeliveryTag(), true);
                    }
                }
            });
        }
    }

    @Override
    public void publish(byte[] value, Consumer<Throwable> confirmed) throws IOException {
        outlets.get((int) (sent++ % queues)).publish(value, confirmed);
    }

    /** The process ends: nothing is waited for. */
    @Override
    public void close() {}
}
