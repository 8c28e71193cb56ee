package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.millrace.client.MillraceException;
import io.millrace.it.faults.testbed.Testbed;
import io.millrace.it.faults.testbed.Waits;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Repeats idempotent steps until they succeed, with a new connection after each failure. Used by one thread. */
final class AmqpSteps implements AutoCloseable {
    private final Testbed testbed;
    private final Random random;
    private final BooleanSupplier running;
    private @Nullable Connection connection;

    interface Step {
        /** Returns whether the step is complete. */
        boolean run(Channel channel) throws IOException, TimeoutException, InterruptedException;
    }

    interface Call {
        void run(Channel channel) throws IOException, TimeoutException, InterruptedException;
    }

    /** @param running false: the faults have ended, so a step has only {@link Waits#RECOVERY} left */
    AmqpSteps(Testbed testbed, Random random, BooleanSupplier running) {
        this.testbed = testbed;
        this.random = random;
        this.running = running;
    }

    void call(String description, Call call) throws InterruptedException {
        until(description, channel -> {
            call.run(channel);
            return true;
        });
    }

    void until(String description, Step step) throws InterruptedException {
        long sinceNanos = System.nanoTime();
        while (!attempt(description, step)) {
            sinceNanos = running.getAsBoolean() ? System.nanoTime() : sinceNanos;
            assertThat(Duration.ofNanos(System.nanoTime() - sinceNanos))
                    .as(description)
                    .isLessThan(Waits.RECOVERY);
            Waits.pause(250);
        }
    }

    /** Makes one attempt. If it returns false, the step may still have had an effect. */
    boolean attempt(String description, Step step) throws InterruptedException {
        try {
            if (connection == null) {
                connection = AmqpClients.connect(testbed.cluster(), random);
            }
            Channel channel = connection.createChannel();
            boolean isComplete = step.run(channel);
            channel.close();
            return isComplete;
        } catch (ConnectException e) {
            return false;
        } catch (IOException | TimeoutException | ShutdownSignalException | MillraceException e) {
            testbed.journal().note("failed to " + description + ": " + Throwables.getRootCause(e));
            close();
            return false;
        }
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.abort(1_000);
            connection = null;
        }
    }
}
