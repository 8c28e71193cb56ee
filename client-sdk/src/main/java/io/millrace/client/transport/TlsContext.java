package io.millrace.client.transport;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.tls.Identity;
import io.millrace.tls.LiveSslContext;
import io.millrace.tls.Pem;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS of a client's connections. It reads its small files again for each connection. Thread safe. */
final class TlsContext {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);

    private final TlsFiles files;
    private final SslContext live;

    private record Version(List<ByteBuffer> content, SslContext context) {}

    private volatile Version version;

    /** The context that the last {@link #refresh} found. */
    private volatile SslContext announced;

    private volatile String lastFailure = "";

    /** @throws IllegalArgumentException if a file cannot be used: the message names it */
    TlsContext(TlsFiles files) {
        this.files = files;
        try {
            this.version = read(null);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("invalid TLS configuration: " + reason(e), e);
        }
        this.announced = version.context();
        this.live = new LiveSslContext(this::newest);
    }

    NettyChannelBuilder secure(NettyChannelBuilder channel) {
        channel.sslContext(live);
        return files.serverName().isEmpty() ? channel : channel.overrideAuthority(files.serverName());
    }

    /** Reads the files again, and returns whether they have changed since the last call. */
    boolean refresh() {
        SslContext before = announced;
        announced = newest();
        return !announced.equals(before);
    }

    private SslContext newest() {
        Version known = version;
        try {
            Version next = read(known);
            version = next;
            lastFailure = "";
            return next.context();
        } catch (IOException | GeneralSecurityException e) {
            if (!reason(e).equals(lastFailure)) {
                lastFailure = reason(e);
                LOG.warn("Failed to reload the TLS files; continuing with the previous ones: {}", lastFailure);
            }
            return known.context();
        }
    }

    private static String reason(Exception e) {
        return e instanceof NoSuchFileException missing
                ? missing.getFile() + " does not exist"
                : String.valueOf(e.getMessage());
    }

    private Version read(@Nullable Version known) throws IOException, GeneralSecurityException {
        List<ByteBuffer> content = new ArrayList<>();
        Path authorities = files.authorities();
        Path certificate = files.certificate();
        Path key = files.key();
        byte[] trusted = authorities == null ? null : add(content, authorities);
        byte[] chain = certificate == null ? null : add(content, certificate);
        byte[] secret = key == null ? null : add(content, key);
        if (known != null && known.content().equals(content)) {
            return known;
        }
        SslContextBuilder builder = SslContextBuilder.forClient();
        if (trusted != null) {
            try {
                builder.trustManager(Pem.certificates(trusted));
            } catch (GeneralSecurityException e) {
                throw new GeneralSecurityException(authorities + ": " + e.getMessage(), e);
            }
        }
        if (chain != null && secret != null) {
            try {
                Identity identity = Identity.read(chain, secret);
                builder.keyManager(identity.key(), identity.chain());
            } catch (GeneralSecurityException e) {
                throw new GeneralSecurityException(certificate + " and " + key + ": " + e.getMessage(), e);
            }
        }
        return new Version(content, GrpcSslContexts.configure(builder).build());
    }

    private static byte[] add(List<ByteBuffer> content, Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        content.add(ByteBuffer.wrap(bytes));
        return bytes;
    }
}
