package io.millrace.kafka.wire;

import io.millrace.broker.login.Logins;
import io.millrace.kafka.security.ConnectionLogin;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Ends a connection within a second after its login. Used on the connection's event loop. */
final class LoginWatch {
    private final ConnectionLogin login;
    private final Channel connection;
    private final Consumer<String> end;
    private @Nullable Future<?> timer;

    /** @param end receives the reason */
    LoginWatch(ConnectionLogin login, Channel connection, Consumer<String> end) {
        this.login = login;
        this.connection = connection;
        this.end = end;
    }

    /** To be called when the client may have logged in. */
    void follow() {
        if (timer == null && !login.caller().user().isEmpty()) {
            login.completed(connection);
            timer = connection
                    .eventLoop()
                    .scheduleWithFixedDelay(
                            this::check, Logins.CHECK_MILLIS, Logins.CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void check() {
        if (!login.isValid()) {
            end.accept("its login has ended");
        }
    }

    void close() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
