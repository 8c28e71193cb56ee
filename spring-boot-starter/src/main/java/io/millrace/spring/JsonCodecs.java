package io.millrace.spring;

import io.millrace.client.Codec;
import java.lang.reflect.Type;
import org.springframework.core.ResolvableType;

/** Creates JSON codecs that use the application's Jackson configuration. Thread safe. */
@FunctionalInterface
public interface JsonCodecs {
    <T> Codec<T> of(Class<T> type);

    /** Returns a codec for a type that may be generic, such as {@code List<Order>}. By default it ignores the type arguments. */
    default Codec<?> ofType(Type type) {
        return of(ResolvableType.forType(type).toClass());
    }
}
