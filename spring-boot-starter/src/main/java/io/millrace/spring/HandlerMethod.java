package io.millrace.spring;

import io.millrace.client.Codec;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.PoisonException;
import io.millrace.client.QueueMessage;
import io.millrace.client.Transaction;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Calls a handler method of the application with the parameters that it declares. Thread safe if the method is. */
final class HandlerMethod {
    private final Object target;
    private final Method method;
    private final boolean isTransactional;
    private final boolean isWhole;
    private final @Nullable Codec<?> keys;
    private final Codec<?> values;

    HandlerMethod(Object target, Method method, @Nullable JsonCodecs json) {
        this.target = target;
        this.method = method;
        Class<?>[] all = method.getParameterTypes();
        this.isTransactional = all.length > 0 && all[0] == Transaction.class;
        Class<?>[] wanted = Arrays.copyOfRange(all, isTransactional ? 1 : 0, all.length);
        if (wanted.length < 1 || wanted.length > 2) {
            throw new IllegalArgumentException(method + " must have either one parameter (value) or two (key, value)");
        }
        this.isWhole = wanted.length == 1 && (wanted[0] == ConsumerRecord.class || wanted[0] == QueueMessage.class);
        this.keys = wanted.length == 2 ? codec(wanted[0], json) : null;
        this.values = isWhole ? Codec.bytes() : codec(wanted[wanted.length - 1], json);
        ReflectionUtils.makeAccessible(method);
    }

    private static Codec<?> codec(Class<?> type, @Nullable JsonCodecs json) {
        if (type == byte[].class) {
            return Codec.bytes();
        }
        if (type == String.class) {
            return Codec.utf8();
        }
        if (json == null) {
            throw new IllegalArgumentException("Jackson is required to deserialize " + type.getName()
                    + " from JSON: add spring-boot-starter-json, or declare the parameter as String, byte[],"
                    + " ConsumerRecord or QueueMessage");
        }
        return json.of(type);
    }

    boolean isTransactional() {
        return isTransactional;
    }

    /**
     * @param transaction null unless the method {@link #isTransactional}
     * @param whole the complete record or message
     */
    void call(@Nullable Transaction transaction, Object whole, byte @Nullable [] key, byte @Nullable [] value)
            throws Exception {
        Object[] arguments = isWhole
                ? new Object[] {whole}
                : keys == null
                        ? new @Nullable Object[] {decode(values, value, "value")}
                        : new @Nullable Object[] {decode(keys, key, "key"), decode(values, value, "value")};
        try {
            method.invoke(
                    target,
                    transaction == null
                            ? arguments
                            : Stream.concat(Stream.of(transaction), Arrays.stream(arguments))
                                    .toArray());
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof Exception cause) {
                throw cause;
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    private static @Nullable Object decode(Codec<?> codec, byte @Nullable [] bytes, String part) {
        if (bytes == null) {
            return null;
        }
        try {
            return codec.decode(bytes);
        } catch (RuntimeException e) {
            throw new PoisonException("the " + part + " cannot be decoded: " + e.getMessage(), e);
        }
    }
}
