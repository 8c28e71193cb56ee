package io.millrace.cli.doctor;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Checks the default ports of a broker on this machine: for clients, for HTTP, and three between brokers. */
public final class Ports {
    private static final String SUBJECT = "ports";
    private static final int FIRST = 7070;
    private static final int LAST = 7074;

    private Ports() {}

    /** @param runsHere whether a broker is known to run on this machine, with the first of these ports */
    public static Finding look(boolean runsHere) {
        return judge(Ports::isFree, runsHere);
    }

    static Finding judge(IntPredicate isFree, boolean runsHere) {
        List<Integer> taken = IntStream.rangeClosed(FIRST, LAST)
                .filter(port -> !isFree.test(port))
                .boxed()
                .toList();
        if (taken.isEmpty()) {
            return Finding.ok(SUBJECT, FIRST + " to " + LAST + " are free for a broker on this machine");
        }
        String found = taken.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (taken.size() == 1 ? " is" : " are") + " in use on this machine";
        return runsHere
                ? Finding.ok(SUBJECT, found + ", where a broker is running")
                : Finding.warning(
                        SUBJECT,
                        found,
                        "To run a broker on this machine, configure other ports: listen.port, http.port,"
                                + " cluster.port, cluster.raft-port, cluster.payload-port.");
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
