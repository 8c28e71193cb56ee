package io.millrace.broker.config;

import java.time.Duration;

/**
 * The settings of the object store and of backups.
 *
 * @param url {@code s3://bucket/prefix} or an absolute path; empty: there is no object store
 * @param endpoint empty: Amazon S3
 */
public record BackupConfig(
        String url,
        String endpoint,
        String region,
        Settings.StoreCredentials credentials,
        Duration interval,
        Duration retention) {
    public BackupConfig {
        Settings.BACKUP_INTERVAL.check(interval);
        Settings.BACKUP_RETENTION.check(retention);
        // The URL is stored in the metadata and appears in messages, so it must not contain a secret.
        if (url.contains("://") && !url.matches("s3://[^/@?#:]+(/[^?#]*)?")) {
            throw Settings.OBJECT_STORE_URL.refused("is neither s3://bucket/prefix nor the path of a directory");
        }
    }

    public boolean isOn() {
        return !url.isEmpty();
    }
}
