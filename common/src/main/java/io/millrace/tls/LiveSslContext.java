package io.millrace.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;

/**
 * Uses the newest of several contexts for each new connection, so that certificates can change while the process runs.
 * Open connections keep the context that they began with. Thread safe.
 *
 * <p>Its engines are those that Netty creates for its own handlers. With the native library they decrypt all received
 * records in one call and into one buffer. The engines of {@code newEngine} take one call and one buffer for each record.
 */
public final class LiveSslContext extends SslContext {
    /** The server name for which a broker always presents its own certificate, and never its public one. */
    public static final String BROKER_NAME = "millrace";

    private final Supplier<SslContext> newest;

    /** @param newest returns contexts that differ in certificates and keys only; called for each connection */
    public LiveSslContext(Supplier<SslContext> newest) {
        this.newest = newest;
    }

    @Override
    public boolean isClient() {
        return newest.get().isClient();
    }

    @Override
    public List<String> cipherSuites() {
        return newest.get().cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // abstract in SslContext
    public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return newest.get().applicationProtocolNegotiator();
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return newest.get().newHandler(allocator).engine();
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String peerHost, int peerPort) {
        SSLEngine engine =
                newest.get().newHandler(allocator, peerHost, peerPort).engine();
        if (BROKER_NAME.equals(peerHost)) {
            // By default, a name without a dot is not sent.
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(peerHost)));
            engine.setSSLParameters(parameters);
        }
        return engine;
    }

    @Override
    public SSLSessionContext sessionContext() {
        return newest.get().sessionContext();
    }
}
