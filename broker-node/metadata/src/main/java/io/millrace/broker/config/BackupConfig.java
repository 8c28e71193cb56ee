package io.millrace.broker.config;

import io.millrace.objects.StoreSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of backups.
 *
 * @param store null: there is no object store
 */
public record BackupConfig(@Nullable StoreSettings store, Duration interval, Duration retention) {
    public BackupConfig {
        Settings.BACKUP_INTERVAL.check(interval);
        Settings.BACKUP_RETENTION.check(retention);
    }

    public boolean isOn() {
        return store != null;
    }
}
