package io.millrace.broker.config;

import io.millrace.objects.StoreSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of backups.
 *
 * @param store null: there is no object store
 * @param source has further repositories to read from; null: there is none
 */
public record BackupConfig(
        @Nullable StoreSettings store,
        @Nullable StoreSettings source,
        Duration interval,
        Duration retention,
        Duration verifyInterval) {
    public BackupConfig {
        Settings.BACKUP_INTERVAL.check(interval);
        Settings.BACKUP_RETENTION.check(retention);
        Settings.BACKUP_VERIFY_INTERVAL.check(verifyInterval);
        if (store == null && source != null) {
            throw Settings.OBJECT_STORE_SOURCE_URL.refused(
                    "it requires object-store.url, where this cluster writes its own backups");
        }
    }

    public boolean isOn() {
        return store != null;
    }
}
