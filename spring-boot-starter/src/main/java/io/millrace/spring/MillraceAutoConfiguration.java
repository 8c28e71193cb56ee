package io.millrace.spring;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.client.Codec;
import io.millrace.client.Interceptor;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.json.JsonCodec;
import io.millrace.client.metrics.ClientMetrics;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import tools.jackson.databind.json.JsonMapper;

/** Auto-configuration for Millrace. A bean defined by the application overrides the corresponding default. */
@AutoConfiguration
@EnableConfigurationProperties(MillraceProperties.class)
public class MillraceAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    MillraceClient millraceClient(
            MillraceProperties properties, Environment environment, ObjectProvider<Interceptor> interceptors) {
        return Millrace.connect(
                properties.clientConfig(environment.getProperty("spring.application.name", "")),
                interceptors.orderedStream().toArray(Interceptor[]::new));
    }

    @Bean
    HandlerContainer millraceHandlers(
            ConfigurableApplicationContext context,
            ObjectProvider<MillraceClient> client,
            ObjectProvider<JsonCodecs> json,
            ObjectProvider<SubscriptionWatch> watch) {
        return new HandlerContainer(
                context.getBeanFactory(),
                client::getObject,
                json.getIfAvailable(),
                Optional.ofNullable(watch.getIfAvailable()),
                () -> System.exit(SpringApplication.exit(context)));
    }

    /** Prefers the version that Spring Boot uses for HTTP. */
    @Bean
    @ConditionalOnBean(Jackson.class)
    @ConditionalOnMissingBean
    JsonCodecs millraceJson(List<Jackson> present, Environment environment) {
        boolean prefersJackson2 = SpringBootVersion.getVersion().startsWith("3.")
                || "jackson2".equals(environment.getProperty("spring.http.converters.preferred-json-mapper"))
                || "jackson2".equals(environment.getProperty("spring.http.codecs.preferred-json-mapper"));
        return Jackson.codecs(present, prefersJackson2 ? 2 : 3);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "tools.jackson.databind.json.JsonMapper")
    static class Jackson3 {
        @Bean
        Jackson millraceJackson3(
                ObjectProvider<JsonMapper> json, ObjectProvider<tools.jackson.databind.ObjectMapper> any) {
            return new Jackson(
                    3,
                    () -> Optional.<tools.jackson.databind.ObjectMapper>ofNullable(json.getIfAvailable())
                            .or(() -> Optional.ofNullable(any.getIfUnique()))
                            .filter(mapper ->
                                    "JSON".equals(mapper.tokenStreamFactory().getFormatName()))
                            .map(Jackson3::codecs),
                    () -> codecs(new JsonMapper()));
        }

        private static JsonCodecs codecs(tools.jackson.databind.ObjectMapper found) {
            return new JsonCodecs() {
                @Override
                public <T> Codec<T> of(Class<T> type) {
                    return Codec.of(found::writeValueAsBytes, bytes -> found.readValue(bytes, type));
                }

                @Override
                public Codec<?> ofType(Type type) {
                    var reader = found.readerFor(found.constructType(type));
                    return Codec.<Object>of(found::writeValueAsBytes, reader::readValue);
                }
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "com.fasterxml.jackson.databind.ObjectMapper")
    static class Jackson2 {
        @Bean
        Jackson millraceJackson2(ObjectProvider<ObjectMapper> mapper) {
            return new Jackson(
                    2,
                    () -> Optional.ofNullable(mapper.getIfAvailable()).map(Jackson2::codecs),
                    () -> codecs(new ObjectMapper()));
        }

        private static JsonCodecs codecs(ObjectMapper found) {
            return new JsonCodecs() {
                @Override
                public <T> Codec<T> of(Class<T> type) {
                    return JsonCodec.of(found, type);
                }

                @Override
                public Codec<?> ofType(Type type) {
                    return JsonCodec.of(found, new TypeReference<Object>() {
                        @Override
                        public Type getType() {
                            return type;
                        }
                    });
                }
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static class Metrics {
        @Bean
        @ConditionalOnMissingBean
        ClientMetrics millraceMetrics(ObjectProvider<MeterRegistry> registry) {
            return new ClientMetrics(
                    registry.getIfAvailable(() -> io.micrometer.core.instrument.Metrics.globalRegistry));
        }

        @Bean
        SubscriptionWatch millraceSubscriptionWatch(ClientMetrics metrics) {
            return metrics::watch;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnProperty(name = "management.health.millrace.enabled", matchIfMissing = true)
    static class HealthOfSpringBoot3 {
        @Bean
        @ConditionalOnMissingBean(name = "millraceHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator millraceHealthIndicator(ClusterCheck check) {
            return () -> {
                ClusterCheck.Result result = check.run();
                var health = result.isUp()
                        ? org.springframework.boot.actuate.health.Health.up()
                        : org.springframework.boot.actuate.health.Health.down();
                return health.withDetails(result.details()).build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    @ConditionalOnProperty(name = "management.health.millrace.enabled", matchIfMissing = true)
    static class HealthOfSpringBoot4 {
        @Bean
        @ConditionalOnMissingBean(name = "millraceHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator millraceHealthIndicator(ClusterCheck check) {
            return () -> {
                ClusterCheck.Result result = check.run();
                var health = result.isUp()
                        ? org.springframework.boot.health.contributor.Health.up()
                        : org.springframework.boot.health.contributor.Health.down();
                return health.withDetails(result.details()).build();
            };
        }
    }

    @Bean
    ClusterCheck millraceClusterCheck(
            MillraceProperties properties, ObjectProvider<MillraceClient> clients, HandlerContainer handlers) {
        return new ClusterCheck(
                () -> {
                    MillraceClient client = clients.getIfUnique();
                    return client == null ? properties.clientConfig("") : client.config();
                },
                handlers::problems);
    }
}
