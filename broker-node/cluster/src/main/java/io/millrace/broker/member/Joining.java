package io.millrace.broker.member;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.peer.Introduction;
import io.millrace.error.FaultException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The steps by which a starting broker forms, joins or finds its cluster. They use no socket and no file directly, so
 * that a simulation can run them. {@link #run} is called once; {@link #peer} is for any thread.
 */
final class Joining {
    private final BrokerConfig.Peers config;
    private final Introduction own;
    private final MetadataView view;
    private volatile @Nullable PeerBook book;

    /** What the broker keeps in its data directory. */
    interface Storage {
        /** Returns the cluster that the directory belongs to, or null if it belongs to none yet. */
        @Nullable
        Formation formation();

        /** Returns the ID of a cluster that this broker forms. */
        UUID newClusterId();

        /** Returns whether {@code cluster init} has marked the directory, which it can do at any time. */
        boolean hasInitMarker();

        /** Stores durably that the directory belongs to a cluster, and deletes its marker. */
        void join(Formation agreed);

        /** Stores the level of security, and returns it. */
        SecurityLevel secure();
    }

    /** @param own reports this broker as {@link #starting} returned it */
    Joining(BrokerConfig.Peers config, Introduction own, MetadataView view) {
        this.config = config;
        this.own = own;
        this.view = view;
    }

    /** The other seeds must not form a cluster with this broker before it has listened for callers. */
    static Member starting(Member self) {
        return self.formed() == null ? self.withObjection("is starting") : self;
    }

    /** Returns another member, or null if it is unknown so far. */
    @Nullable
    Peer peer(int broker) {
        PeerBook known = book;
        return known == null ? null : known.peer(broker);
    }

    /**
     * Blocks until this broker is a member, and returns the addresses of the others.
     *
     * @throws FaultException as {@link Membership#begin}
     */
    PeerBook run(Seeds seeds, Storage storage) {
        Formation formation = storage.formation();
        boolean wasMember = formation != null;
        if (formation == null) {
            formation = seeds.ask(own, config, storage.newClusterId(), storage::hasInitMarker);
            // The formation is on disk before another broker receives it, and before a Raft group starts.
            storage.join(formation);
        }
        Member self = own.self().formed(formation.requiring(storage.secure()));
        own.introduce(self);
        PeerBook known = new PeerBook(self.peer(), formation, view::image, own.callers()::all);
        book = known;
        if (wasMember || !formation.contains(self.peer())) {
            new AddressSearch(self, known, seeds.peers(), seeds.executor(), seeds.clock()).begin();
        }
        return known;
    }
}
