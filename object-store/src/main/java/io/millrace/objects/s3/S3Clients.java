package io.millrace.objects.s3;

import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import javax.net.ssl.TrustManager;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Creates and owns the SDK's clients. The region, the credentials and the profile are always given, so the SDK never
 * searches for them: its default chains read the user's files and call a metadata address.
 */
final class S3Clients implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /** Servers close idle connections, some after a few seconds. */
    private static final Duration MAX_IDLE = Duration.ofSeconds(4);

    /** Bounds all attempts of a request that keeps making progress. It is enough for a pack at 0.08 MB/s. */
    private static final Duration MAX_REQUEST = Duration.ofMinutes(8);

    private final S3Settings settings;
    private final Map<String, String> environment;
    private final Deque<SdkAutoCloseable> owned = new ArrayDeque<>();
    private final S3Client s3;

    S3Clients(S3Settings settings, Map<String, String> environment) {
        this.settings = settings;
        this.environment = environment;
        // Many stores other than AWS reject the SDK's default checksums and chunked encoding.
        s3 = own(configured(builderFor(settings.endpoint()), credentials())
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(options ->
                        options.pathStyleAccessEnabled(settings.usesPathStyle()).chunkedEncodingEnabled(false))
                .build());
    }

    private static S3ClientBuilder builderFor(@Nullable URI endpoint) {
        if (endpoint == null || endpoint.getHost() != null) {
            return S3Client.builder().endpointOverride(endpoint);
        }
        // A URI has no host if the name contains an underscore. The builder rejects that, but the SDK's rules do not.
        S3EndpointProvider rules = S3EndpointProvider.defaultProvider();
        return S3Client.builder()
                .endpointOverride(URI.create(endpoint.getScheme() + "://unused.invalid"))
                .endpointProvider(request -> rules.resolveEndpoint(
                        request.toBuilder().endpoint(endpoint.toString()).build()));
    }

    S3Client s3() {
        return s3;
    }

    private AwsCredentialsProvider credentials() {
        return switch (settings.credentials()) {
            case "web-identity" -> webIdentity();
            case "container" -> own(ContainerCredentialsProvider.builder().build());
            case "instance" ->
                own(InstanceProfileCredentialsProvider.builder()
                        .profileFile(noProfile())
                        .build());
            default -> keys();
        };
    }

    private AwsCredentialsProvider keys() {
        String id = required("AWS_ACCESS_KEY_ID");
        String secret = required("AWS_SECRET_ACCESS_KEY");
        String token = environment.getOrDefault("AWS_SESSION_TOKEN", "");
        return StaticCredentialsProvider.create(
                token.isBlank()
                        ? AwsBasicCredentials.create(id, secret)
                        : AwsSessionCredentials.create(id, secret, token));
    }

    private AwsCredentialsProvider webIdentity() {
        String role = required("AWS_ROLE_ARN");
        Path tokenFile = Path.of(required("AWS_WEB_IDENTITY_TOKEN_FILE"));
        String endpoint = environment.get("AWS_ENDPOINT_URL_STS");
        StsClient sts = own(configured(
                        StsClient.builder().endpointOverride(endpoint == null ? null : URI.create(endpoint)),
                        AnonymousCredentialsProvider.create())
                .build());
        return own(StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts)
                .roleArn(role)
                .roleSessionName(environment.getOrDefault("AWS_ROLE_SESSION_NAME", "millrace"))
                .webIdentityTokenFile(tokenFile)
                .build());
    }

    private <B extends AwsClientBuilder<B, ?> & AwsSyncClientBuilder<B, ?>> B configured(
            B builder, AwsCredentialsProvider credentials) {
        return builder.region(Region.of(settings.region()))
                .credentialsProvider(credentials)
                .defaultsMode(DefaultsMode.STANDARD)
                .httpClient(own(httpClient()))
                .overrideConfiguration(options -> options.defaultProfileFile(noProfile())
                        .apiCallTimeout(MAX_REQUEST)
                        .retryStrategy(Retries.strategy()));
    }

    private SdkHttpClient httpClient() {
        Duration interval = settings.timeout().dividedBy(2);
        Apache5HttpClient.Builder client = Apache5HttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .connectionMaxIdleTime(MAX_IDLE)
                .socketTimeout(interval);
        Path authorities = settings.options().authorities();
        if (authorities != null) {
            TrustManager[] managers = Authorities.including(authorities);
            client.tlsTrustManagersProvider(() -> managers);
        }
        // The SDK reads only http.proxyHost and HTTP_PROXY. The JVM's selector also supports https.proxyHost.
        ProxyConfiguration proxy = ProxyConfiguration.builder().build();
        if (proxy.host() == null || proxy.port() <= 0) {
            client.httpRoutePlanner(new SystemDefaultRoutePlanner(ProxySelector.getDefault()));
        }
        return new WriteTimeoutClient(client.build(), interval);
    }

    private static ProfileFile noProfile() {
        return ProfileFile.aggregator().build();
    }

    private String required(String variable) {
        String value = environment.getOrDefault(variable, "");
        if (value.isBlank()) {
            throw new IllegalArgumentException("Cannot log in to bucket " + settings.bucket() + ": the environment"
                    + " variable " + variable + " is not set. Set it, or change object-store.authentication, which is "
                    + settings.credentials());
        }
        return value;
    }

    private <T extends SdkAutoCloseable> T own(T resource) {
        owned.push(resource);
        return resource;
    }

    @Override
    public void close() {
        owned.forEach(SdkAutoCloseable::close);
    }
}
