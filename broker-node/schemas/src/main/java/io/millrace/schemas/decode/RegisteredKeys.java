package io.millrace.schemas.decode;

import io.millrace.broker.clean.DecodedKeys;
import io.millrace.broker.fetch.KeyPattern;
import io.millrace.schemas.registry.SchemaCatalog;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Matches keys as a search does, with one state of the registry. One thread uses it. */
public final class RegisteredKeys implements DecodedKeys {
    private final SchemaCatalog catalog;
    private final KeyPattern text;
    private final RecordDecoder decoder;
    private String problem = "";

    public RegisteredKeys(SchemaCatalog catalog, KeyPattern text) {
        this.catalog = catalog;
        this.text = text;
        this.decoder =
                new RecordDecoder(() -> catalog, () -> CompletableFuture.completedFuture(catalog), null, () -> false);
    }

    @Override
    public boolean matches(byte @Nullable [] key) {
        problem = "";
        return decoder.matchesKey(text, key, failed -> {
            if (catalog.exists(failed.schemaId())) {
                problem = failed.problem();
            }
        });
    }

    @Override
    public String problem() {
        return problem;
    }
}
