package io.millrace.it.overload;

import io.netty.handler.ssl.SslContextBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC or HTTP port of a broker on this machine.
 *
 * @param authority the CA of a secured broker; null: no TLS
 * @param token of a user with all rights on the topics of {@link GrpcLoad#prepare}; null: no login
 */
public record LoadTarget(
        int port, @Nullable Path authority, @Nullable String token) {
    public static LoadTarget open(int port) {
        return new LoadTarget(port, null, null);
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    @Nullable
    SslContextBuilder tls() {
        return authority == null ? null : SslContextBuilder.forClient().trustManager(authority.toFile());
    }

    /** Returns the header of a misbehaving client. Every fifth one has no login. */
    @Nullable
    String authorization(int client) {
        return token == null || client % 5 == 4 ? null : "Bearer " + token;
    }
}
