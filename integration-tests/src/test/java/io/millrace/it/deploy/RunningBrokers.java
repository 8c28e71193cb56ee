package io.millrace.it.deploy;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Observes from a pod how many brokers run. A broker counts from the moment it is ready until it stops responding, so
 * an election does not change the number. Thread safe.
 */
final class RunningBrokers {
    private static final int MAX_PODS = 4;
    private static final int INTERVAL_MILLIS = 250;
    private static final int TIMEOUT_MILLIS = 10_000;

    /** A connection to the former address of a pod hangs, and must not hide the pod's return. */
    private static final int RECONNECT_TIMEOUT_MILLIS = 1_000;

    private final Set<Integer> running = new HashSet<>();
    private int fewest;

    /** Probes each pod once, and then in the background until the JVM exits. */
    @SuppressWarnings("FutureReturnValueIgnored")
    void start(String namespace) {
        ScheduledExecutorService probes = Executors.newScheduledThreadPool(MAX_PODS);
        IntStream.range(0, MAX_PODS).forEach(pod -> {
            URI uri = URI.create("http://millrace-" + pod + ".millrace-brokers." + namespace + ".svc:7071/readyz");
            probe(pod, uri);
            probes.scheduleWithFixedDelay(() -> probe(pod, uri), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        });
    }

    /** Returns the smallest number since the last call. */
    synchronized int takeFewest() {
        int result = fewest;
        fewest = running.size();
        return result;
    }

    private void probe(int pod, URI uri) {
        try {
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
            connection.setRequestProperty("Connection", "close");
            connection.setConnectTimeout(isRunning(pod) ? TIMEOUT_MILLIS : RECONNECT_TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            try {
                if (connection.getResponseCode() == HttpURLConnection.HTTP_OK) {
                    onReady(pod);
                }
            } finally {
                connection.disconnect();
            }
        } catch (IOException e) {
            onSilent(pod, e);
        }
    }

    private synchronized boolean isRunning(int pod) {
        return running.contains(pod);
    }

    private synchronized void onReady(int pod) {
        if (running.add(pod)) {
            System.out.println(LocalTime.now(ZoneOffset.UTC) + " Pod " + pod + " is ready.");
        }
    }

    private synchronized void onSilent(int pod, IOException cause) {
        if (running.remove(pod)) {
            fewest = Math.min(fewest, running.size());
            System.out.println(LocalTime.now(ZoneOffset.UTC) + " Pod " + pod + " does not respond: " + cause);
        }
    }
}
