package io.millrace.broker.access;

/**
 * A token without its secret.
 *
 * @param id 16 hex digits, which are also part of the token's text
 * @param isSession whether a login made it, so that a newer login may replace it
 * @param hash SHA-256 of the secret
 * @param parent the id of the token with which it was created, and with which it is revoked; empty: there is none
 */
public record Token(
        String id,
        String user,
        String name,
        boolean isSession,
        long createdMillis,
        long expiresMillis,
        Secret hash,
        String parent) {

    public boolean isExpired(long nowMillis) {
        return nowMillis >= expiresMillis;
    }
}
