package io.millrace.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only parses: no store is opened. */
class StoreSettingsTest {
    @ParameterizedTest
    @CsvSource({
        "s3://bucket/, s3://bucket",
        "s3://my_bucket, s3://my_bucket",
        "s3://my.bucket/a_b/env=prod/, s3://my.bucket/a_b/env=prod",
        "/mnt/backups/, /mnt/backups",
        "file:///mnt/x/../backups, /mnt/backups"
    })
    void normalizesTheUrl(String url, String normalized) {
        assertThat(new StoreSettings(url, "", "us-east-1", "keys").url()).isEqualTo(normalized);
    }

    @ParameterizedTest
    @CsvSource({
        "gs://bucket, '', us-east-1, keys, s3://bucket/prefix or the path",
        "s3:/bucket, '', us-east-1, keys, s3://bucket/prefix or the path",
        "https://user:hidden@127.0.0.1/bucket, '', us-east-1, keys, s3://bucket/prefix or the path",
        "s3://key:hidden@bucket, '', us-east-1, keys, lowercase letters",
        "s3://bucket/../other, '', us-east-1, keys, lowercase letters",
        "s3://bucket, 127.0.0.1:9000, us-east-1, keys, object-store.endpoint",
        "s3://bucket, http://user:hidden@127.0.0.1, us-east-1, keys, object-store.endpoint",
        "s3://bucket, http://127.0.0.1:99999, us-east-1, keys, object-store.endpoint",
        "s3://bucket, http://my_store:99999, us-east-1, keys, object-store.endpoint",
        "s3://bucket, '', 'us east', keys, object-store.region",
        "s3://bucket, '', us-east-1, default, object-store.authentication"
    })
    void refusesWithoutRepeatingAPassword(
            String url, String endpoint, String region, String credentials, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new StoreSettings(url, endpoint, region, credentials))
                .withMessageContaining(message)
                .withMessageNotContaining("hidden");
    }
}
