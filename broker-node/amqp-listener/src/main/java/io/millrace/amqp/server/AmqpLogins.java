package io.millrace.amqp.server;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.SaslCredentials;
import io.millrace.broker.access.Caller;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/** Checks the logins of clients. A broker that requires none accepts the name and password that all clients begin with. */
public record AmqpLogins(ClientLogins logins) {
    private static final String GUEST = "guest";

    /** The mechanism for clients that have shown a certificate. */
    private static final String EXTERNAL = "EXTERNAL";

    /** Returns the mechanisms by which a client can log in. */
    String mechanisms(ClientCertificate certificate) {
        return isLogin(certificate) ? "PLAIN AMQPLAIN " + EXTERNAL : "PLAIN AMQPLAIN";
    }

    private boolean isLogin(ClientCertificate certificate) {
        return logins.isPossible() && !certificate.user().isEmpty();
    }

    /** The future fails with an {@link AmqpException}: ACCESS_REFUSED, or CONNECTION_FORCED if the client may retry. */
    CompletableFuture<Caller> check(ClientMethod.StartOk begun, ClientCertificate certificate, InetAddress address) {
        if (begun.mechanism().equals(EXTERNAL)) {
            return check(certificate, new String(begun.response(), StandardCharsets.UTF_8), address);
        }
        SaslCredentials login = SaslCredentials.of(begun.mechanism(), begun.response());
        return login == null
                ? CompletableFuture.failedFuture(refused(begun.mechanism()))
                : check(login, address, begun.mechanism());
    }

    /**
     * Checks the user of a certificate.
     *
     * @param wanted the user for which the client wants to act; empty: that of the certificate
     */
    private CompletableFuture<Caller> check(ClientCertificate certificate, String wanted, InetAddress address) {
        if (!isLogin(certificate) || !(wanted.isEmpty() || wanted.equals(certificate.user()))) {
            return CompletableFuture.failedFuture(refused(EXTERNAL));
        }
        try {
            return CompletableFuture.completedFuture(logins.login(certificate, address));
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(failed(e.fault(), EXTERNAL));
        }
    }

    /** Returns the name with which a client has logged in, by the user of its caller. */
    public static String shownUser(String user) {
        return user.isEmpty() ? GUEST : user;
    }

    /** Checks a password or a token. The future fails with UNAUTHENTICATED, or with a retriable fault. */
    public CompletableFuture<Caller> login(String name, String password, InetAddress address) {
        if (!logins.isRequired() && name.equals(GUEST) && password.equals(GUEST)) {
            logins.missing(address);
            return CompletableFuture.completedFuture(Caller.anonymous(address.getHostAddress()));
        }
        return logins.isPossible()
                ? logins.login(name, password, address)
                : CompletableFuture.failedFuture(Faults.failed(
                        ErrorCode.UNAUTHENTICATED,
                        "",
                        "An unsecured broker accepts only the user guest with the password guest."));
    }

    private CompletableFuture<Caller> check(SaslCredentials login, InetAddress address, String mechanism) {
        return login(login.name(), login.password(), address).handle((caller, failure) -> {
            if (failure == null) {
                return caller;
            }
            throw failed(Waiting.faultOf(failure, ""), mechanism);
        });
    }

    private static AmqpException failed(Fault fault, String mechanism) {
        return fault.code().isRetryable()
                ? new AmqpException(ReplyCode.CONNECTION_FORCED, fault.message())
                : refused(mechanism);
    }

    /** Returns the refusal, with the text of RabbitMQ. */
    private static AmqpException refused(String mechanism) {
        return new AmqpException(
                ReplyCode.ACCESS_REFUSED,
                "Login was refused using authentication mechanism " + mechanism
                        + ". For details see the broker logfile.");
    }

    /** Checks a new password or token of a client that has logged in. */
    CompletableFuture<Caller> renew(Caller caller, String secret, InetAddress address) {
        return caller.user().isEmpty()
                ? CompletableFuture.completedFuture(caller)
                : check(new SaslCredentials(caller.user(), secret), address, "PLAIN");
    }
}
