package io.millrace.broker.quota;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.quota.QuotaCodec;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReportUsageRequest;
import io.millrace.internal.v1.ReportUsageResponse;
import io.millrace.replication.TopicStatus;
import io.millrace.replication.shard.Shard;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exchanges the use of quotas with the other brokers. Without quotas it sends nothing. One thread calls {@link #round}. */
public final class UsageReports {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(UsageReports.class);
    private static final int ROUNDS_PER_MEASUREMENT = 5;

    /** A report has the rates with the highest demands. */
    private static final int MAX_RATES = 10_000;

    private final int self;
    private final QuotaManager quotas;
    private final Partitions partitions;
    private final Router brokers;

    /** The brokers to which a report is in transit. They are skipped, so reports do not pile up for one that hangs. */
    private final Set<Integer> sending = ConcurrentHashMap.newKeySet();

    private ClusterImage previous = ClusterImage.EMPTY;
    private boolean limitsStorage;
    private long rounds;

    public UsageReports(int self, QuotaManager quotas, Partitions partitions, Router brokers) {
        this.self = self;
        this.quotas = quotas;
        this.partitions = partitions;
        this.brokers = brokers;
    }

    public void register() {
        brokers.handlers().register(PeerServiceGrpc.getReportUsageMethod(), (report, deadline) -> {
            Map<QuotaKey, RateUsage> usage = new HashMap<>();
            report.getRatesList()
                    .forEach(rate -> usage.put(
                            QuotaCodec.decode(rate.getKey()),
                            new RateUsage(rate.getDemand(), rate.getBytesPerSecond(), rate.getThrottled())));
            quotas.rates.reported(report.getBroker(), usage);
            noteSizes(report);
            return ReportUsageResponse.getDefaultInstance();
        });
    }

    private void noteSizes(ReportUsageRequest report) {
        report.getShardsList()
                .forEach(shard -> quotas.stored.reported(shard.getShard(), shard.getTerm(), shard.getStoredBytesMap()));
    }

    /** To be called at each {@link #INTERVAL}. Does not block. */
    public void round() {
        ClusterImage image = partitions.image();
        Set<Integer> others = image.brokers().values().stream()
                .filter(broker -> broker.id() != self && broker.state() != BrokerEntry.State.REMOVED)
                .map(BrokerEntry::id)
                .collect(Collectors.toSet());
        if (!image.quotas().equals(previous.quotas())) {
            limitsStorage =
                    image.quotas().limits().keySet().stream().anyMatch(key -> key.kind() == QuotaKind.STORED_BYTES);
        }
        quotas.rates.expect(others);
        if (image.quotas().isEmpty()) {
            others.forEach(broker -> quotas.rates.reported(broker, Map.of())); // their silence is no failure
        } else {
            ReportUsageRequest report = report(image, limitsStorage && isMeasurementDue(image));
            noteSizes(report);
            others.stream().filter(sending::add).forEach(broker -> send(broker, report));
        }
        quotas.stored.sum(limitsStorage ? image.shards().keySet() : Set.of());
        quotas.stored.forgetRefusals(name -> !image.namespaces().contains(new Namespace(name)));
        previous = image;
        rounds++;
    }

    private boolean isMeasurementDue(ClusterImage image) {
        return rounds % ROUNDS_PER_MEASUREMENT == 0
                || !image.quotas().equals(previous.quotas())
                || !image.layout().equals(previous.layout());
    }

    private ReportUsageRequest report(ClusterImage image, boolean withSizes) {
        ReportUsageRequest.Builder report = ReportUsageRequest.newBuilder().setBroker(self);
        quotas.rates.sample().entrySet().stream()
                .sorted(Comparator.comparingDouble(rate -> -rate.getValue().demand()))
                .limit(MAX_RATES)
                .forEach(rate -> report.addRatesBuilder()
                        .setKey(QuotaCodec.encode(rate.getKey()))
                        .setDemand(rate.getValue().demand())
                        .setBytesPerSecond(rate.getValue().bytesPerSecond())
                        .setThrottled(rate.getValue().throttled()));
        if (withSizes) {
            for (int id : image.servingShards()) {
                Shard shard = partitions.replica(id);
                if (shard != null && shard.leadership().leading()) {
                    report.addShardsBuilder()
                            .setShard(id)
                            .setTerm(shard.leadership().term())
                            .putAllStoredBytes(storedBytes(shard, image));
                }
            }
        }
        return report.build();
    }

    private static Map<String, Long> storedBytes(Shard shard, ClusterImage image) {
        Map<String, Long> bytes = new HashMap<>();
        for (TopicStatus status : shard.table().topics()) {
            Topic topic = status.bytes() == 0 ? null : image.topic(status.topic());
            if (topic != null
                    && image.quotas().limit(QuotaEntity.of(topic.namespace()).key(QuotaKind.STORED_BYTES)) != null) {
                bytes.merge(topic.namespace().name(), status.bytes(), Long::sum);
            }
        }
        return bytes;
    }

    private void send(int broker, ReportUsageRequest report) {
        var _ = brokers.send(
                        brokers.scope(Runnable::run, INTERVAL.multipliedBy(2)),
                        broker,
                        PeerServiceGrpc.getReportUsageMethod(),
                        report)
                .whenComplete((response, failure) -> {
                    sending.remove(broker);
                    if (failure != null) {
                        LOG.debug(
                                "Failed to report the quota usage to broker {}: {}",
                                broker,
                                Waiting.faultOf(failure, ""));
                    }
                });
    }
}
