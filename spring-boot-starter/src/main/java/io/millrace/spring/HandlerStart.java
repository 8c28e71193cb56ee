package io.millrace.spring;

import io.millrace.client.MillraceClient;
import io.millrace.client.QueueWorker;
import io.millrace.client.Subscription;
import io.millrace.client.SubscriptionBuilder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Starts the subscription or queue worker for one {@link MillraceHandler}. */
final class HandlerStart {
    private final String name;
    private final String[] topics;
    private final String group;
    private final String queue;
    private final int concurrency;
    private final Map<String, String> settings;

    /** @param resolve resolves placeholders */
    HandlerStart(String name, MillraceHandler wanted, UnaryOperator<@Nullable String> resolve) {
        this.name = name;
        this.topics =
                Arrays.stream(wanted.topics()).map(each -> text(resolve, each)).toArray(String[]::new);
        this.group = text(resolve, wanted.group());
        this.queue = text(resolve, wanted.queue());
        this.concurrency = Integer.parseInt(text(resolve, wanted.concurrency()).trim());
        this.settings = new HashMap<>();
        for (String each : wanted.settings()) {
            String line = text(resolve, each);
            int equals = line.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException(
                        name + ": a setting must have the form key=value, not \"" + line + "\"");
            }
            settings.put(
                    line.substring(0, equals).trim(), line.substring(equals + 1).trim());
        }
        if (topics.length == 0 == queue.isEmpty()) {
            throw new IllegalArgumentException(name + ": @MillraceHandler requires either topics or a queue");
        }
        if (!queue.isEmpty() && !(group.isEmpty() && settings.isEmpty())) {
            throw new IllegalArgumentException(
                    name + ": group and settings cannot be used with a queue; queues are configured on the broker");
        }
    }

    private static String text(UnaryOperator<@Nullable String> resolve, String text) {
        String resolved = resolve.apply(text);
        return resolved == null ? "" : resolved;
    }

    HandlerContainer.Running with(MillraceClient client, HandlerMethod handler, Optional<SubscriptionWatch> watch) {
        return queue.isEmpty() ? subscribe(client, handler, watch) : work(client, handler);
    }

    private HandlerContainer.Running subscribe(
            MillraceClient client, HandlerMethod handler, Optional<SubscriptionWatch> watch) {
        SubscriptionBuilder builder = client.subscribe(topics[0], Arrays.copyOfRange(topics, 1, topics.length))
                .workers(concurrency);
        if (!group.isEmpty()) {
            builder.group(group);
        }
        Subscription subscription =
                builder.with(settings).handle(record -> handler.call(record, record.key(), record.value()));
        watch.ifPresent(metrics -> metrics.watch(name, subscription));
        return new HandlerContainer.Running() {
            @Override
            public boolean await(Duration timeout) throws InterruptedException {
                return subscription.await(timeout);
            }

            @Override
            public void close() {
                subscription.close();
            }
        };
    }

    private HandlerContainer.Running work(MillraceClient client, HandlerMethod handler) {
        QueueWorker worker = client.work(queue)
                .concurrency(concurrency)
                .handle(message -> handler.call(message, message.key(), message.value()));
        return new HandlerContainer.Running() {
            @Override
            public boolean await(Duration timeout) throws InterruptedException {
                return worker.await(timeout);
            }

            @Override
            public void close() {
                worker.close();
            }
        };
    }
}
