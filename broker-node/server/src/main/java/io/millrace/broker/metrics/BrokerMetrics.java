package io.millrace.broker.metrics;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.clean.Compactions;
import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.forward.ForwardedTraffic;
import io.millrace.broker.group.GroupWatch;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.host.ShardTimes;
import io.millrace.broker.login.AuditLines;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.member.Membership;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.net.ConnectionBudget;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.produce.DiskSpace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.repair.Scrub;
import io.millrace.broker.rpc.GrpcServer;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.replication.peer.PeerStats;
import io.millrace.storage.index.IndexMemory;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

/** Registers the metrics of a broker's parts. */
public final class BrokerMetrics {
    private BrokerMetrics() {}

    public static void scrub(Metrics metrics, Scrub scrub) {
        metrics.counter("millrace.scrub.bytes", "Bytes that the scrub has read since the start", scrub::bytes);
        metrics.counter("millrace.scrub.passes", "Passes of the scrub that ended since the start", scrub::passes);
        metrics.gauge(
                "millrace.scrub.last.pass.seconds",
                "When the last pass of the scrub ended, seconds since the epoch; 0: none since the start",
                scrub::lastPassSeconds);
    }

    public static Fetches.ReadListener reads(Metrics metrics) {
        LongConsumer times = metrics.times("millrace.fetch", "Reading one answer, without the wait for records");
        LongAdder all = new LongAdder();
        metrics.counter("millrace.fetch.bytes", "Bytes of record batches read for clients since the start", all::sum);
        return (bytes, nanos) -> {
            times.accept(nanos);
            all.add(bytes);
        };
    }

    public static void stalls(Metrics metrics, GroupWatch groups, QueueDispatch queues) {
        metrics.counter(
                "millrace.group.stalls",
                "How often a partition had records for a group, its owner had nothing in hand, and nothing was"
                        + " delivered",
                groups::stalls);
        metrics.counter(
                "millrace.queue.stalls",
                "How often a partition had messages, workers wanted some, and none was handed out for 5 s",
                queues::stalls);
    }

    public static void tls(Metrics metrics, BrokerTls tls, Time time) {
        metrics.gauge(
                "millrace.certificate.expires.seconds",
                "Time until the broker's certificate or one of its authorities expires",
                () -> Duration.between(time.instant(), tls.end()).toSeconds());
        metrics.gauge("millrace.plaintext.clients", "Connections that clients opened without TLS", tls::plain);
        metrics.gauge(
                "millrace.plaintext.brokers", "Connections that other brokers opened without TLS", tls.peers()::plain);
    }

    public static void indexes(Metrics metrics, IndexMemory memory) {
        metrics.gauge(
                "millrace.index.memory.bytes",
                "Memory of the indexes of all shards, outside the heap",
                memory::usedBytes);
    }

    public static void core(Metrics metrics, Core core, OwnReplicas own) {
        DiskSpace space = core.appends().space();
        metrics.gauge("millrace.disk.usable.bytes", "Free bytes of the data directory's file system", space::usable);
        metrics.gauge(
                "millrace.disk.full", "1 while appends are refused for want of space", () -> space.isFull() ? 1 : 0);
        metrics.gauge("millrace.fetch.waiting", "Fetch requests that wait for records", core.fetches()::waiting);
        metrics.shardGauge(
                "millrace.shard.leading",
                "1 where this broker is the shard's ready leader",
                ShardEntry.METADATA_SHARD,
                () -> own.leads(ShardEntry.METADATA_SHARD) ? 1 : 0);
        admission(metrics, core.admission());
    }

    private static void admission(Metrics metrics, Admission admission) {
        metrics.counter(
                "millrace.inflight.disconnects",
                "Slow clients that were disconnected because others waited for their memory",
                admission::disconnects);
        for (Lane lane : Lane.values()) {
            String name = lane.name().toLowerCase(Locale.ROOT);
            metrics.gauge(
                    "millrace.inflight.bytes",
                    "Bytes of requests and responses held now",
                    "lane",
                    name,
                    () -> admission.usedBytes(lane));
            metrics.gauge(
                    "millrace.inflight.limit.bytes",
                    "Bytes of requests and responses that may be held",
                    "lane",
                    name,
                    () -> admission.limitBytes(lane));
            metrics.gauge(
                    "millrace.inflight.waiting",
                    "Requests that wait for memory",
                    "lane",
                    name,
                    () -> admission.waiting(lane));
        }
    }

    public static void authentication(Metrics metrics, AuditLines lines, Logins logins, UnreadyClients clients) {
        metrics.counter(
                "millrace.audit.failures",
                "Lines of the audit log that could not be written to its file, since the start",
                lines::failures);
        metrics.counter(
                "millrace.oidc.key.failures",
                "Times that the keys of the identity provider could not be read, since the start",
                logins::keyFailures);
        for (UnreadyClients.Reason reason : UnreadyClients.Reason.values()) {
            metrics.counter(
                    "millrace.unready.calls",
                    "Calls that the broker would refuse with security: on, by reason",
                    "reason",
                    reason.name().toLowerCase(Locale.ROOT),
                    () -> clients.sum(reason));
        }
    }

    public static void pendingLogins(Metrics metrics, PendingLogins pending) {
        metrics.gauge(
                "millrace.connections.without.login",
                "Connections whose clients must log in, and have not yet",
                pending::count);
        metrics.counter(
                "millrace.connections.without.login.closed",
                "Connections that were closed because their clients did not log in, since the start",
                pending::closed);
    }

    public static void clients(Metrics metrics, GrpcServer grpc, ConnectionLimit connections, ConnectionBudget budget) {
        metrics.gauge(
                "millrace.connections.limit", "Client connections that the limit of open files allows", budget::limit);
        metrics.gauge("millrace.grpc.calls", "Calls that are open", grpc::openCalls);
        metrics.gauge("millrace.grpc.connections", "Connections that are open at the gRPC port", connections::open);
        metrics.counter(
                "millrace.grpc.connections.refused",
                "Connections closed at once since the start, because of limits.connections or"
                        + " limits.connections-per-address",
                connections::refused);
        metrics.gauge(
                "millrace.grpc.arriving.bytes", "Of requests that have not arrived completely", grpc::arrivingBytes);
        metrics.gauge(
                "millrace.grpc.answer.bytes",
                "Of answers that clients have not taken yet, those to fetches aside",
                grpc::answerBytes);
    }

    public static void clocks(Metrics metrics, ShardTimes times) {
        metrics.gauge(
                "millrace.clock.ahead.seconds",
                "This machine's clock against that of a majority of the brokers; negative: it is behind",
                times::aheadSeconds);
    }

    public static void compactions(Metrics metrics, Compactions compactions) {
        metrics.gauge("millrace.compactions", "Partitions that are being compacted here", compactions::busy);
        metrics.counter(
                "millrace.compaction.rounds",
                "Rounds of compaction that have taken records out, since the start",
                compactions::rounds);
        metrics.counter(
                "millrace.compaction.records",
                "Records that compaction has taken out since the start",
                compactions::records);
    }

    public static void copies(Metrics metrics, ReplicaCopies copies, OpenShards shards) {
        metrics.gauge(
                "millrace.copies", "Shards that are being copied from other brokers, or are to be", copies::active);
        metrics.counter(
                "millrace.refills",
                "Damaged replicas that were rebuilt from other brokers since the start",
                shards::refills);
        metrics.counter(
                "millrace.copies.installed",
                "Copies that took the place of a replica here since the start",
                copies::installs);
        metrics.counter(
                "millrace.copies.read.bytes",
                "Bytes that were copied from other brokers since the start",
                copies::readBytes);
    }

    public static void forwarded(Metrics metrics, ForwardedTraffic traffic) {
        metrics.counter(
                "millrace.forwarded.requests",
                "Requests of clients passed on to other brokers since the start",
                traffic::requests);
        metrics.counter("millrace.forwarded.failures", "Those that the other broker did not answer", traffic::failures);
        metrics.counter(
                "millrace.forwarded.bytes", "Bytes of requests passed on and of answers passed back", traffic::bytes);
    }

    public static void members(Metrics metrics, Membership joined, OpenShards shards) {
        metrics.counter(
                "millrace.elections", "Leaders of a new term, of any shard, heard of", joined.leaders()::elections);
        metrics.gauge(
                "millrace.brokers.connected", "Other brokers that this one has a stream to", joined::connectedBrokers);
        metrics.counter(
                "millrace.payload.pushed.bytes",
                "Payload sent to followers as it was appended here, since the start",
                () -> joined.payloads(PeerStats::sentBytes));
        metrics.counter(
                "millrace.payload.pulls",
                "Payloads asked for because they did not come by themselves, since the start",
                () -> joined.payloads(PeerStats::pullsAsked));
        metrics.counter(
                "millrace.payload.pulled.bytes",
                "Payload sent to others who asked for it, since the start",
                () -> joined.payloads(PeerStats::servedBytes));
        shards.ids()
                .forEach(id -> metrics.shardGauge(
                        "millrace.shard.leader",
                        "Broker that leads the shard, as heard here; -1: unknown",
                        id,
                        () -> joined.leaders().broker(id)));
    }
}
