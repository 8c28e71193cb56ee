package io.millrace.broker.login;

import com.google.common.cache.CacheBuilder;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.User;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks passwords, which takes much processor time, on threads of its own. After several wrong passwords of a user from
 * one address the next check waits. No user is locked out. An unknown user takes the same time as a wrong password.
 * Thread safe.
 */
public final class PasswordChecks {
    static final int FREE_FAILURES = 5;
    static final int MAX_WAIT_SECONDS = 5;

    static final int MAX_WAITING_PER_ADDRESS = 100;
    static final int MAX_DELAYED_PER_ADDRESS = 10;

    private static final int MAX_WAITING = 200;
    private static final int MAX_REMEMBERED = 10_000;

    /** The rounds of passwords that Millrace stores. */
    static final int ROUNDS = 10_000;

    /** No user has a longer name. */
    private static final int MAX_NAME = 128;

    /** Has the password of no user: takes the time of a check. */
    private static final User UNKNOWN = new User(
            "unknown",
            User.Method.PASSWORD,
            Set.of(),
            false,
            List.of(ScramVerifier.of(ScramVerifier.Mechanism.SCRAM_SHA_256, "unknown", new byte[16], ROUNDS)));

    private final ScheduledExecutorService threads;
    private final CheckSlots prompt = new CheckSlots(MAX_WAITING, MAX_WAITING_PER_ADDRESS);

    /** A delayed check holds its slot for seconds. So it takes none from the clients that have no failures. */
    private final CheckSlots delayed = new CheckSlots(MAX_WAITING, MAX_DELAYED_PER_ADDRESS);

    private final Map<Origin, Integer> failures = CacheBuilder.newBuilder()
            .concurrencyLevel(1) // one segment, so that the least recently used entry of all is evicted
            .maximumSize(MAX_REMEMBERED)
            .<Origin, Integer>build()
            .asMap();

    private record Origin(String user, String address) {}

    /** @param threads limit the processor time for checks: two */
    public PasswordChecks(ScheduledExecutorService threads) {
        this.threads = threads;
    }

    /**
     * Returns whether this is the user's password. The future fails with OVERLOADED where too many checks wait.
     *
     * @param user null: there is none of this name
     */
    CompletableFuture<Boolean> check(String name, @Nullable User user, String password, String address) {
        boolean hasPassword = user != null && user.hasPassword();
        User checked = user == null || !hasPassword ? UNKNOWN : user;
        return check(name, address, () -> checked.accepts(password) && hasPassword);
    }

    /** Returns the result of another check of a user's password, which has its turn and its wait as any other. */
    CompletableFuture<Boolean> check(String name, String address, BooleanSupplier check) {
        Origin origin = new Origin(name.length() > MAX_NAME ? "" : name, address);
        return schedule(address, waitSeconds(origin), () -> {
            boolean isRight = check.getAsBoolean();
            remember(origin, isRight);
            return isRight;
        });
    }

    /** Runs the check of a signature, which has its turn, but is never delayed: signatures cannot be guessed. */
    <T> CompletableFuture<T> checkSignature(String address, Supplier<T> check) {
        return schedule(address, 0, check);
    }

    /** Whether the last check of a user's password from this address has failed. */
    boolean hasFailed(String name, String address) {
        return failures.containsKey(new Origin(name, address));
    }

    private <T> CompletableFuture<T> schedule(String address, int waitSeconds, Supplier<T> check) {
        CheckSlots slots = waitSeconds == 0 ? prompt : delayed;
        if (!slots.take(address)) {
            return CompletableFuture.failedFuture(Faults.failed(
                    ErrorCode.OVERLOADED, "", "Too many authentication requests are pending. Try again."));
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        var _ = threads.schedule(
                () -> {
                    try {
                        result.complete(check.get());
                    } catch (RuntimeException e) {
                        result.completeExceptionally(e);
                    } finally {
                        slots.release(address);
                    }
                },
                waitSeconds,
                TimeUnit.SECONDS);
        return result;
    }

    private int waitSeconds(Origin origin) {
        return Math.min(MAX_WAIT_SECONDS, Math.max(0, failures.getOrDefault(origin, 0) - FREE_FAILURES + 1));
    }

    private void remember(Origin origin, boolean isRight) {
        if (isRight) {
            failures.remove(origin);
        } else {
            failures.merge(origin, 1, Integer::sum);
        }
    }
}
