package io.millrace.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports for servers that are stopped and started again on the same one. Taken below the range from which systems give ports to outgoing connections: one of those would hold a port
 * while its server is down. Thread safe.
 */
public final class FreePorts {
    private static final int COUNT = 3_700;

    /** Maven builds two modules at a time, each with up to three test JVMs. */
    private static final int FORKS = 6;

    /** Test JVMs that run side by side are numbered from 1, and each has ports of its own. */
    private static final int FIRST =
            10_000 + COUNT * (Integer.getInteger("millrace.test.fork", 1) - 1) % (FORKS * COUNT);

    private static final int END = FIRST + COUNT;
    private static final int TRIES = 1_000;

    /** None is given twice in one process: who has it may not listen yet. */
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private FreePorts() {}

    /** Ports of the loopback interface that were free a moment ago, all different. */
    public static List<Integer> take(int count) {
        List<Integer> found = new ArrayList<>();
        for (int i = 0; i < TRIES && found.size() < count; i++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST, END);
            // Reserved before the check, because the check itself binds the port for a moment.
            if (GIVEN.add(port) && isFree(port)) {
                found.add(port);
            }
        }
        if (found.size() < count) {
            throw new IllegalStateException("no free ports from " + FIRST + " to " + END);
        }
        return List.copyOf(found);
    }

    private static boolean isFree(int port) {
        try (ServerSocket free = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return free.isBound();
        } catch (IOException e) {
            return false; // another has it
        }
    }
}
