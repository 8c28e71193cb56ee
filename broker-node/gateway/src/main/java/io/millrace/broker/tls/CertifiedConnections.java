package io.millrace.broker.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** The open connections whose other side may have shown a certificate, so that they can be ended. Thread safe. */
final class CertifiedConnections {
    private final Set<Channel> open = ConcurrentHashMap.newKeySet();

    void add(Channel connection) {
        open.add(connection);
        connection.closeFuture().addListener(closed -> open.remove(connection));
    }

    /** Returns a handler that adds its connection, and then replaces itself. */
    ChannelHandler adding(ChannelHandler next) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                add(context.channel());
                context.pipeline().replace(this, null, next);
            }
        };
    }

    /**
     * Ends the connections with such a certificate, and returns their number. HTTP/2 would wait for the other side to agree,
     * so its handler is passed over.
     */
    int end(Predicate<X509Certificate> isRefused) {
        int ended = 0;
        for (Iterator<Channel> each = open.iterator(); each.hasNext(); ) {
            ChannelHandlerContext context = each.next().pipeline().context(SslHandler.class);
            if (context == null
                    || !((SslHandler) context.handler()).handshakeFuture().isSuccess()) {
                continue; // a later call checks it
            }
            X509Certificate shown = shown((SslHandler) context.handler());
            if (shown == null) {
                each.remove(); // most clients have no certificate
            } else if (isRefused.test(shown)) {
                var _ = context.close();
                ended++;
            }
        }
        return ended;
    }

    private static @Nullable X509Certificate shown(SslHandler tls) {
        try {
            return tls.engine().getSession().getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? certificate
                    : null;
        } catch (SSLPeerUnverifiedException e) {
            return null;
        }
    }
}
