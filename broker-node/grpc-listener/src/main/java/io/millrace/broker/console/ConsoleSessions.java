package io.millrace.broker.console;

import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.login.AccessAdmin;
import io.millrace.broker.login.Logins;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The logins of browsers. A cookie has the user's token, encrypted with a key that only this process has. Browsers send a
 * cookie to all ports of a host: no other port accepts this one. Thread safe.
 */
final class ConsoleSessions {
    private static final String CIPHER = "AES/GCM/NoPadding";
    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final String ATTRIBUTES = "; Path=/; Secure; HttpOnly; SameSite=Strict";

    private final Logins logins;
    private final SecureRandom random;
    private final SecretKey key;

    ConsoleSessions(Logins logins, SecureRandom random) {
        this.logins = logins;
        this.random = random;
        byte[] bytes = new byte[KEY_BYTES];
        random.nextBytes(bytes);
        this.key = new SecretKeySpec(bytes, "AES");
    }

    boolean isRequired() {
        return logins.isRequired();
    }

    /**
     * Returns the caller of a request.
     *
     * @param isPage whether a page of the console has sent it: only then the cookie counts
     * @throws io.millrace.error.FaultException UNAUTHENTICATED
     */
    Caller caller(HttpCall request, boolean isPage) {
        String authorization = request.header("Authorization");
        if (authorization == null && isPage && isRequired()) {
            String cookie = cookie(request);
            authorization = cookie == null ? null : "Bearer " + open(cookie);
        }
        Caller caller = logins.caller(authorization, request.remote().getAddress());
        if (!caller.user().isEmpty()) {
            request.loggedIn();
        }
        return caller;
    }

    /** Checks a password, and sets the cookie in the answer to the request. Fails as {@link Logins#login}. */
    CompletableFuture<Void> begin(HttpCall request, String user, String password) {
        return logins.login(request.remote().getAddress().getHostAddress(), user, password, "console")
                .thenAccept(token -> request.set("Set-Cookie", name(request) + "=" + seal(token) + ATTRIBUTES));
    }

    /** Ends the login of a request, and removes the cookie. */
    void end(HttpCall request, Caller caller) {
        request.set("Set-Cookie", name(request) + "=; Max-Age=0" + ATTRIBUTES);
        logins.logout(caller);
    }

    /** Cookies of all ports of a host have one store, and a tunnel may give a broker another port. */
    private static String name(HttpCall request) {
        String host = request.header("Host");
        int colon = host == null ? -1 : host.lastIndexOf(':');
        String port = host == null || colon <= host.lastIndexOf(']') ? "443" : host.substring(colon + 1);
        return "__Host-millrace-" + (port.matches("[0-9]{1,5}") ? port : "443");
    }

    private static @Nullable String cookie(HttpCall request) {
        String all = request.header("Cookie");
        String start = name(request) + "=";
        return all == null
                ? null
                : Arrays.stream(all.split(";"))
                        .map(String::strip)
                        .filter(each -> each.startsWith(start))
                        .map(each -> each.substring(start.length()))
                        .findFirst()
                        .orElse(null);
    }

    private String seal(AccessAdmin.NewToken token) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        try {
            Cipher cipher = Cipher.getInstance(CIPHER);
            cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
            byte[] sealed = cipher.doFinal(token.text().reveal().getBytes(StandardCharsets.US_ASCII));
            return Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(ByteBuffer.allocate(NONCE_BYTES + sealed.length)
                            .put(nonce)
                            .put(sealed)
                            .array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The JVM does not support the cipher " + CIPHER, e);
        }
    }

    private String open(String cookie) {
        try {
            byte[] sealed = Base64.getUrlDecoder().decode(cookie);
            if (sealed.length > NONCE_BYTES) {
                Cipher cipher = Cipher.getInstance(CIPHER);
                cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, sealed, 0, NONCE_BYTES));
                return new String(
                        cipher.doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES), StandardCharsets.US_ASCII);
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            // a cookie from before the broker's last start
        }
        throw ended();
    }

    /** @throws FaultException UNAUTHENTICATED: the login of a caller was revoked, or has expired */
    void requireValid(Caller caller) {
        if (!logins.isValid(caller)) {
            throw ended();
        }
    }

    private static FaultException ended() {
        return Faults.failed(ErrorCode.UNAUTHENTICATED, "", "The session has expired or was revoked. Log in again.");
    }
}
