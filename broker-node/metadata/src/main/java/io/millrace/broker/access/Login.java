package io.millrace.broker.access;

/**
 * The login of a client. Streams keep it while they are open, and a newer credential of the same user can replace the one
 * with which they began. Thread safe.
 */
public final class Login {
    private volatile Credential credential;

    public Login(Credential credential) {
        this.credential = credential;
    }

    public Credential credential() {
        return credential;
    }

    /** Replaces the credential. The caller has checked that the new one proves the same user. */
    public void renew(Credential next) {
        credential = next;
    }

    /** Returns the id of the token; empty: the login has none. */
    public String token() {
        return credential.token();
    }

    /** Returns the type of the credential only. */
    @Override
    public String toString() {
        return credential.getClass().getSimpleName();
    }
}
