package io.millrace.it.cluster;

import io.millrace.client.ClusterDescription;
import io.millrace.client.MillraceException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Puts faults upon a cluster, one at a time, drawn from a seed: what is drawn depends on the seed alone, when it strikes on the machine. Used by one thread. */
public final class Nemesis {
    /** A fault, and its end. */
    public enum Fault {
        KILL_LEADER,
        KILL_FOLLOWER,
        KILL_ALL,
        STOP_LEADER,
        PAUSE_LEADER,
        PAUSE_FOLLOWER,
        CUT_LEADER(Needs.NETWORK),
        CUT_LEADER_OUTWARD(Needs.NETWORK),
        CUT_LEADER_INWARD(Needs.NETWORK),
        CUT_FOLLOWER(Needs.NETWORK),
        SLOW_LEADER(Needs.NETWORK),
        SLOW_FOLLOWER(Needs.NETWORK),
        RESTART_STORM,
        /** Less room than the reserve: appends are refused, the rest goes on. */
        FULL_DISK_LEADER(Needs.MACHINE),
        FULL_DISK_ALL(Needs.MACHINE),
        /** No room at all on one broker: the first write ends it, and it may or may not start again before there is room. */
        OVERFULL_DISK(Needs.MACHINE),
        /** Writes fail: the broker ends itself. */
        BROKEN_DISK(Needs.MACHINE),
        /** Writes wait for a while, and then go on. */
        SLOW_DISK(Needs.MACHINE),
        /** Writes wait until the broker gives up and ends itself. */
        HUNG_DISK(Needs.MACHINE),
        /** The wall clock of one broker, or of each, jumps by up to an hour and stays there until it jumps again. */
        CLOCK_ONE(Needs.MACHINE),
        CLOCK_ALL(Needs.MACHINE),
        /** Bits flip in the segment files of one broker, always the same; it runs, or is stopped meanwhile. */
        ROT,
        ROT_WHILE_STOPPED,
        /** The same in its index and its Raft log. */
        ROT_INDEX,
        ROT_RAFT_LOG,
        /** A broker comes or goes: replicas move while other faults strike. */
        CHANGE_MEMBERS,
        /** The disk of that broker is lost. */
        WIPE_ONE;

        private final Needs needs;

        Fault() {
            this(Needs.NOTHING);
        }

        Fault(Needs needs) {
            this.needs = needs;
        }
    }

    /** What a fault takes. */
    private enum Needs {
        NOTHING,
        NETWORK,
        MACHINE;

        private boolean areMet(ForkedCluster cluster) {
            return switch (this) {
                case NOTHING -> true;
                case NETWORK -> cluster.network().hasFaults();
                case MACHINE -> cluster.hasFaultyMachines();
            };
        }
    }

    /** Below the reserve of a broker by default (1 GiB), and more than it writes in a test. */
    private static final long FULL_BYTES = 512 << 20;

    /** Exit codes of a broker. */
    private static final int HALTED = 70;

    private static final int DIRECTORY_NOT_WRITABLE = 4;

    /** A broker whose disk hangs cannot end in good order: it has itself killed. */
    private static final int KILLED = 128 + 9;

    /** The one broker whose files are damaged and lost: a minority, the others have what it loses. */
    private static final int UNLUCKY = 1;

    /** Of a segment file: its end is judged at a start, and may be taken for a torn write. */
    private static final double WRITTEN_LONG_AGO = 0.5;

    private static final double DURABLE_AFTER_A_STOP = 0.9;

    private static final int FLIPS = 3;

    /** A write may hang for 30 s. */
    private static final Duration GIVEN_UP = Duration.ofSeconds(60);

    private final ForkedCluster cluster;
    private final String topic;
    private final int partitions;
    private final SplittableRandom random;
    private final List<Fault> faults;

    private final Map<Fault, Integer> counts = new EnumMap<>(Fault.class);

    /**
     * @param topic whose leaders are meant
     * @param faults to draw from; those that network or machines cannot have are left out
     */
    public Nemesis(ForkedCluster cluster, String topic, int partitions, Set<Fault> faults, long seed) {
        this.cluster = cluster;
        this.topic = topic;
        this.partitions = partitions;
        this.random = new SplittableRandom(seed);
        this.faults = faults.stream().filter(each -> each.needs.areMet(cluster)).toList();
    }

    /** Every fault but those after which a replica stays out of use. */
    public static Set<Fault> healing() {
        return EnumSet.complementOf(EnumSet.of(Fault.ROT_INDEX, Fault.ROT_RAFT_LOG));
    }

    /** One fault, from its beginning until it is undone; the cluster may still be recovering then. Returns what was done, in words. */
    public String strike() {
        Fault fault = faults.get(random.nextInt(faults.size()));
        Duration hold = Duration.ofMillis(random.nextLong(300, 6000));
        return strike(fault, hold);
    }

    /**
     * Makes the fsyncs of one random broker slow and those of the others fast, until the next call. A broker fsyncs
     * payload and header in parallel only on a slow disk, so the following faults meet both modes.
     *
     * @return what was done, in words
     */
    public String moveSlowFsyncs() {
        int slow = 1 + random.nextInt(cluster.size());
        Duration delay = Duration.ofMillis(random.nextInt(2, 11));
        if (!cluster.hasFaultyMachines()) {
            return "no slow fsyncs";
        }
        cluster.ids().forEach(id -> cluster.machine(id).delayFsyncs(id == slow ? delay : Duration.ZERO));
        return "fsyncs of broker " + slow + " delayed by " + delay.toMillis() + " ms";
    }

    /** Leaves the cluster in peace for a while. */
    public void rest() {
        ForkedCluster.nap(random.nextInt(3000));
    }

    /** One of this kind, held so long. */
    public String strike(Fault fault, Duration hold) {
        counts.merge(fault, 1, Integer::sum);
        int leader = leader();
        int follower = other(leader);
        String on = switch (fault) {
            case KILL_LEADER -> kill(hold, List.of(leader));
            case KILL_FOLLOWER -> kill(hold, List.of(follower));
            case KILL_ALL -> kill(hold, cluster.ids());
            case STOP_LEADER -> stop(hold, leader);
            case PAUSE_LEADER -> pause(hold, leader);
            case PAUSE_FOLLOWER -> pause(hold, follower);
            case CUT_LEADER -> cut(hold, leader, true, true);
            case CUT_LEADER_OUTWARD -> cut(hold, leader, true, false);
            case CUT_LEADER_INWARD -> cut(hold, leader, false, true);
            case CUT_FOLLOWER -> cut(hold, follower, true, true);
            case SLOW_LEADER -> slow(hold, leader);
            case SLOW_FOLLOWER -> slow(hold, follower);
            case RESTART_STORM -> storm();
            case FULL_DISK_LEADER -> fill(hold, List.of(leader));
            case FULL_DISK_ALL -> fill(hold, cluster.ids());
            case OVERFULL_DISK -> overfill(hold, writer(leader));
            case BROKEN_DISK -> breakDisk(hold, writer(leader));
            case SLOW_DISK -> slowDisk(hold, leader);
            case HUNG_DISK -> hangDisk(writer(leader));
            case CLOCK_ONE -> setClocks(hold, List.of(leader));
            case CLOCK_ALL -> setClocks(hold, cluster.ids());
            case ROT -> rot();
            case ROT_WHILE_STOPPED -> rotWhileStopped(Rot.SEGMENTS);
            case ROT_INDEX -> rotWhileStopped(Rot.INDEX);
            case ROT_RAFT_LOG -> rotWhileStopped(Rot.RAFT_LOG);
            case CHANGE_MEMBERS -> changeMembers(hold);
            case WIPE_ONE -> wipe(hold, UNLUCKY);
        };
        return fault + " " + on + ", " + hold.toMillis() + " ms";
    }

    /** How often each was done. */
    public Map<Fault, Integer> counts() {
        return Map.copyOf(counts);
    }

    private int leader() {
        int leader = cluster.leader(topic, random.nextInt(partitions));
        return leader > 0 ? leader : 1 + random.nextInt(cluster.size());
    }

    private int other(int than) {
        int draw = 1 + random.nextInt(cluster.size() - 1);
        return draw < than ? draw : draw + 1;
    }

    /** Returns a broker with an open replica, leader or not. Another one writes no log, and does not notice a failed disk. */
    private int writer(int leader) {
        List<Integer> writers = cluster.awaitDescription().shards().stream()
                .flatMap(shard -> shard.replicas().stream())
                .filter(replica ->
                        replica.appliedIndex() >= 0 && replica.problem().isEmpty())
                .map(ClusterDescription.Replica::broker)
                .distinct()
                .sorted()
                .toList();
        return writers.isEmpty() || (writers.contains(leader) && random.nextBoolean())
                ? leader
                : writers.get(random.nextInt(writers.size()));
    }

    private String kill(Duration hold, List<Integer> ids) {
        ids.forEach(cluster::kill);
        ForkedCluster.nap(hold.toMillis());
        ids.forEach(cluster::restart);
        return "brokers " + ids;
    }

    private String stop(Duration hold, int id) {
        cluster.stop(id);
        ForkedCluster.nap(hold.toMillis());
        cluster.restart(id);
        return "broker " + id;
    }

    private String pause(Duration hold, int id) {
        cluster.pause(id);
        ForkedCluster.nap(hold.toMillis());
        cluster.resume(id);
        return "broker " + id;
    }

    private String cut(Duration hold, int id, boolean outward, boolean inward) {
        Network network = cluster.network();
        for (int other : cluster.ids()) {
            if (other != id && outward) {
                network.cut(id, other);
            }
            if (other != id && inward) {
                network.cut(other, id);
            }
        }
        ForkedCluster.nap(hold.toMillis());
        for (int other : cluster.ids()) {
            network.heal(id, other);
            network.heal(other, id);
        }
        return "broker " + id;
    }

    private String slow(Duration hold, int id) {
        int kilobits = 500 << random.nextInt(5);
        cluster.network().slow(id, kilobits);
        ForkedCluster.nap(hold.toMillis());
        cluster.network().speed(id);
        return "broker " + id + " to " + kilobits + " kbit/s";
    }

    private String storm() {
        List<Integer> struck = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            int id = 1 + random.nextInt(cluster.size());
            struck.add(id);
            cluster.kill(id);
            ForkedCluster.nap(random.nextInt(200));
            cluster.restart(id);
            ForkedCluster.nap(random.nextInt(1500));
        }
        return "brokers " + struck;
    }

    private String fill(Duration hold, List<Integer> ids) {
        ids.forEach(id -> cluster.machine(id).fillDisk(FULL_BYTES));
        ForkedCluster.nap(hold.toMillis());
        ids.forEach(id -> cluster.machine(id).repairDisk());
        return "brokers " + ids;
    }

    /** As under an init system, the broker is started again whenever it has ended. */
    private String overfill(Duration hold, int id) {
        cluster.awaitHealthy(); // one that is starting ends in other ways, or waits for its disk
        cluster.machine(id).fillDisk(0);
        List<Integer> ends = new ArrayList<>(List.of(halted(id)));
        long until = System.nanoTime() + hold.toNanos();
        cluster.restart(id);
        while (System.nanoTime() < until) {
            if (!cluster.isAlive(id)) {
                ends.add(end(id, HALTED, DIRECTORY_NOT_WRITABLE));
                cluster.restart(id);
            }
            ForkedCluster.nap(50);
        }
        cluster.kill(id); // it may be about to end
        cluster.machine(id).repairDisk();
        cluster.restart(id);
        return "broker " + id + ", ended with " + ends;
    }

    private String breakDisk(Duration hold, int id) {
        cluster.awaitHealthy(); // one that is starting ends in other ways, or waits for its disk
        cluster.machine(id).breakDisk();
        int code = halted(id);
        ForkedCluster.nap(hold.toMillis());
        cluster.machine(id).repairDisk();
        cluster.restart(id);
        return "broker " + id + ", ended with " + code;
    }

    private String slowDisk(Duration hold, int id) {
        cluster.machine(id).hangDisk();
        ForkedCluster.nap(hold.toMillis());
        cluster.machine(id).repairDisk();
        return "broker " + id;
    }

    private String hangDisk(int id) {
        cluster.awaitHealthy(); // one that is starting ends in other ways, or waits for its disk
        cluster.machine(id).hangDisk();
        long begin = System.nanoTime();
        int code = end(id, HALTED, KILLED);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        cluster.machine(id).repairDisk();
        cluster.restart(id);
        return "broker " + id + ", ended with " + code + " after " + millis + " ms";
    }

    /** A broker whose disk fails ends itself, and says so. */
    private int halted(int id) {
        return end(id, HALTED);
    }

    private int end(int id, Integer... expected) {
        int code = cluster.awaitEnd(id, GIVEN_UP);
        if (!List.of(expected).contains(code)) {
            throw new IllegalStateException(
                    "broker " + id + " ended with " + code + " for its disk; its log:\n" + cluster.logTail(id));
        }
        return code;
    }

    private String setClocks(Duration hold, List<Integer> ids) {
        long seconds = random.nextLong(-3600, 3601);
        ids.forEach(id -> cluster.machine(id).setClock(Duration.ofSeconds(seconds)));
        ForkedCluster.nap(hold.toMillis());
        return "brokers " + ids + " by " + seconds + " s";
    }

    private String rot() {
        return "broker " + UNLUCKY + ": " + flip(Rot.SEGMENTS, WRITTEN_LONG_AGO);
    }

    private String rotWhileStopped(Rot what) {
        cluster.stop(UNLUCKY);
        String where = flip(what, DURABLE_AFTER_A_STOP);
        cluster.restart(UNLUCKY);
        return "broker " + UNLUCKY + ": " + where;
    }

    private String flip(Rot what, double share) {
        return IntStream.range(0, FLIPS)
                .mapToObj(each -> what.flip(cluster.data(UNLUCKY), share, random))
                .collect(Collectors.joining("; "));
    }

    /** Where there is room for one more broker, it joins; then one at a time is drained, and comes back. */
    private String changeMembers(Duration hold) {
        String what;
        try {
            what = cluster.size() < cluster.capacity() ? "broker " + cluster.join() + " joins" : drainOrAdd();
        } catch (MillraceException e) {
            // The metadata has no leader for a moment.
            what = "not now: " + e.getMessage();
        }
        ForkedCluster.nap(hold.toMillis());
        return what;
    }

    private String drainOrAdd() {
        for (ClusterDescription.Broker each : cluster.admin().describeCluster().brokers()) {
            if (each.state().equals("draining")) {
                cluster.admin().addBroker(each.id());
                return "broker " + each.id() + " is back";
            }
        }
        int leaving = 1 + random.nextInt(cluster.size());
        cluster.admin().drainBroker(leaving);
        return "broker " + leaving + " is drained";
    }

    private String wipe(Duration hold, int id) {
        cluster.kill(id);
        cluster.wipe(id);
        ForkedCluster.nap(hold.toMillis());
        cluster.restart(id);
        return "broker " + id;
    }
}
