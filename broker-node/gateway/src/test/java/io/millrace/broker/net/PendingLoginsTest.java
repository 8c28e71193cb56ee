package io.millrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class PendingLoginsTest {
    private final PendingLogins pending = new PendingLogins(2, () -> true);

    private EmbeddedChannel connect(int port) {
        EmbeddedChannel connection = new EmbeddedChannel(DefaultChannelId.newInstance()) {
            @Override
            public SocketAddress remoteAddress() {
                return InetSocketAddress.createUnresolved("client", port);
            }
        };
        connection.freezeTime();
        pending.add(connection);
        return connection;
    }

    private void logIn(EmbeddedChannel connection) {
        pending.loggedIn(connection.localAddress(), connection.remoteAddress());
    }

    private static boolean isOpenAfter(EmbeddedChannel connection, int seconds) {
        connection.advanceTimeBy(seconds, TimeUnit.SECONDS);
        connection.runScheduledPendingTasks();
        return connection.isOpen();
    }

    @Test
    void closesWhatDoesNotLogIn() {
        EmbeddedChannel silent = connect(1);
        EmbeddedChannel known = connect(2);
        logIn(known);
        assertThat(isOpenAfter(silent, 9)).isTrue();
        assertThat(isOpenAfter(silent, 1)).isFalse();
        assertThat(isOpenAfter(known, 100)).isTrue();
        assertThat(pending.count()).isZero();
        assertThat(pending.closed()).isOne();
    }

    @Test
    void closesTheOldestOfTooMany() {
        EmbeddedChannel known = connect(1);
        logIn(known);
        EmbeddedChannel oldest = connect(2);
        EmbeddedChannel second = connect(3);
        assertThat(oldest.isOpen()).isTrue();
        EmbeddedChannel third = connect(4);
        assertThat(oldest.isOpen()).isFalse();
        assertThat(known.isOpen() && second.isOpen() && third.isOpen()).isTrue();
        var _ = third.close();
        assertThat(pending.count()).isOne();
    }
}
