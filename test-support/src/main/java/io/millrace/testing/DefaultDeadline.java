package io.millrace.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Sets the deadline of waits that name none. Awaitility's own 10 s are less than two elections on a busy machine. It
 * also makes a wait check its condition at once, and not only after the first poll interval.
 */
public final class DefaultDeadline implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
        Awaitility.setDefaultPollDelay(Duration.ZERO);
    }
}
