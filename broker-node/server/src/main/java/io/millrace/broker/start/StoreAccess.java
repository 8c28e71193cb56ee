package io.millrace.broker.start;

import io.millrace.error.ErrorCode;
import io.millrace.objects.StoreSettings;
import io.millrace.objects.format.CombinedStore;
import io.millrace.objects.store.ObjectStore;
import io.millrace.protocol.Faults;
import io.millrace.tiered.read.RemoteReadBuffer;
import io.millrace.tiered.read.StoredBlocks;
import io.millrace.tiered.repository.MeteredStore;
import io.millrace.tiered.repository.Repositories;
import org.jspecify.annotations.Nullable;

/** The step that opens the object store, from which the shards read their offloaded blocks. It sends no request. */
public record StoreAccess(Repositories repositories, RemoteReadBuffer buffer) {
    /** Returns null if the broker has no object store. */
    public static @Nullable StoreAccess open(Host host) {
        StoreSettings settings = host.config().backup().store();
        if (settings == null) {
            return null;
        }
        StoreSettings source = host.config().backup().source();
        ObjectStore opened =
                source == null ? open(host, settings) : new CombinedStore(open(host, settings), open(host, source));
        ObjectStore store = host.parts().add("object store", new MeteredStore(opened, host.metrics(), host.nanos()));
        Repositories repositories = new Repositories(store, settings.url(), host.view()::image);
        return new StoreAccess(
                repositories,
                new RemoteReadBuffer(
                        StoredBlocks.of(repositories),
                        host.config().memory().offloadedBlockBytes(),
                        host.parts().pool("remote-reads", RemoteReadBuffer.THREADS),
                        host.nanos()));
    }

    private static ObjectStore open(Host host, StoreSettings settings) {
        try {
            return host.environment().objectStores().apply(settings);
        } catch (IllegalArgumentException e) {
            throw Faults.failed(ErrorCode.INVALID_CONFIG, "object-store.url", String.valueOf(e.getMessage()), e);
        }
    }
}
