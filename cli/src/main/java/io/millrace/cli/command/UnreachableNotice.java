package io.millrace.cli.command;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.common.Threads;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Tells a person why a command is silent, if none of its brokers accepts connections. The client keeps trying until its
 * timeout, because a broker may be starting. The check runs once, on its own thread.
 */
final class UnreachableNotice {
    /** Most commands have ended by then, and cause no check. */
    private static final Duration DELAY = Duration.ofSeconds(2);

    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private final Terminal terminal;
    private final String bootstrap;
    private final CountDownLatch cancelled = new CountDownLatch(1);

    UnreachableNotice(Terminal terminal, String bootstrap) {
        this.terminal = terminal;
        this.bootstrap = bootstrap;
    }

    void start() {
        if (terminal.errIsTerminal()) {
            Threads.daemon("unreachable-notice", this::checkLater).start();
        }
    }

    void cancel() {
        cancelled.countDown();
    }

    private void checkLater() {
        try {
            if (!cancelled.await(DELAY.toMillis(), TimeUnit.MILLISECONDS)) {
                check();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    void check() {
        boolean isUnreachable = BrokerAddress.parseList(bootstrap).stream()
                .allMatch(address -> PortCheck.failure(address, PATIENCE).isPresent());
        if (isUnreachable && cancelled.getCount() > 0) {
            terminal.err().println("millrace: waiting: no broker accepts connections at " + bootstrap);
        }
    }
}
