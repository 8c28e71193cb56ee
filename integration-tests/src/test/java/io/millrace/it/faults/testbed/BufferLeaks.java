package io.millrace.it.faults.testbed;

import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ProcessCost;
import java.nio.file.Path;
import java.util.Map;

/** Finds the Netty buffers that a broker process has dropped without releasing them. */
public final class BufferLeaks {
    /**
     * Netty tracks every buffer, but records only where it was allocated, and the buffers of responses are overwritten when
     * they are released. These options override the launcher's.
     */
    public static final String JAVA_OPTIONS =
            "-Dio.netty.leakDetection.level=paranoid -Dio.netty.leakDetection.targetRecords=0"
                    + " -ea:io.millrace.broker.fetch.BufferPool";

    public static final Map<String, String> ENVIRONMENT = Map.of("MILLRACE_JAVA_OPTS", JAVA_OPTIONS);

    private static final String REPORT = "LEAK: ";

    private BufferLeaks() {}

    /**
     * Fails if a running broker has reported a leak since its log began. Netty reports one at the first allocation after
     * the buffer was collected, so this forces both.
     *
     * @param request any request to the broker
     */
    public static void assertNone(long pid, Runnable request, Path log) {
        ProcessCost.collectGarbage(pid);
        request.run();
        Records.assertNone("leaked buffers in " + log, LoggedErrors.linesWith(log, REPORT));
    }

    public static void assertNone(ForkedBroker broker, Runnable request) {
        assertNone(broker.process().pid(), request, broker.log());
    }
}
