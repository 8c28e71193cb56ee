package io.millrace.amqp.http;

import com.google.common.base.Strings;
import io.millrace.amqp.server.AmqpLogins;
import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.http.Visitors;
import io.millrace.broker.login.ClientLogins;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may send a request. The logins and the need for TLS are those of the AMQP port; the checks of host and
 * origin are those of the console. Does not block.
 *
 * @param hosts the setting {@code http.console-hosts}
 */
record ApiLogins(ClientLogins logins, List<String> hosts) {
    /** Returns why a request is refused whatever its login; null: it is not. */
    @Nullable
    String refusal(HttpCall call) {
        Visitors.Visit visit = Visitors.Visit.of(call);
        String refusal = logins.isRequired()
                ? Visitors.refusalOfCall(
                        visit, call.isSecured() || visit.address().isLoopbackAddress(), false)
                : Visitors.refusal(visit, call.localPort(), hosts);
        return refusal == null ? null : "The management API has the access rules of the console. " + refusal.strip();
    }

    CompletableFuture<Caller> check(HttpCall call) {
        InetAddress address = call.remote().getAddress();
        String[] header = Strings.nullToEmpty(call.header("Authorization")).split(" +", 2);
        if (header.length == 2 && header[0].equalsIgnoreCase("Bearer")) {
            return logins.login(header[1], address);
        }
        String[] basic =
                (header.length == 2 && header[0].equalsIgnoreCase("Basic") ? decode(header[1]) : "").split(":", 2);
        return basic.length == 2
                ? new AmqpLogins(logins).login(basic[0], basic[1], address)
                : CompletableFuture.failedFuture(Faults.failed(
                        ErrorCode.UNAUTHENTICATED,
                        "",
                        "Authentication required. Send a user name and a password with HTTP Basic authentication."));
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}
